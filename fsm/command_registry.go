package fsm

import (
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/registry"
	"github.com/dapple-catalogue/dapple/command"
)

// errPayload is wrapped where a command's payload does not decode.
var errPayload = errors.New("malformed command payload")

type commandHandler struct {
	number command.Type
	// newMessage returns an empty payload message.
	newMessage func() proto.Message
	run        func(m *Machine, at kv.Stamp, message proto.Message) ([]byte, error)
	// undoable is set for a command that may be refused after it has written to the store, so that its writes must
	// be rolled back.
	undoable bool

	shape *shape         // describes the valid encodings of the payload
	texts *command.Texts // length limits of the message's text fields
	since uint64         // the first feature level at which every member knows the command
}

// ownCommands are the commands that the state machine implements itself, such as registering a sequence. Package
// registry lists the commands that change the catalogue.
var ownCommands = [...]commandHandler{
	ownCommand(command.TypeTermStart, termStart),
	ownCommand(command.TypeRegisterSession, registerSequence),
	ownCommand(command.TypeDigest, requestDigest),
	ownCommand(command.TypeOnce, nestedOnce),
	ownCommand(command.TypeTrimChanges, trimChanges),
}

// buildRegistry returns the handlers of all commands by number, including the extra ones of tests.
func buildRegistry(extra []commandHandler) map[command.Type]*commandHandler {
	rows := slices.Concat(ownCommands[:], extra)
	for _, c := range registry.All {
		rows = append(rows, commandHandler{
			number: c.Number, newMessage: c.New, undoable: c.Undoable,
			run: func(m *Machine, at kv.Stamp, message proto.Message) ([]byte, error) {
				return c.Run(m.overlay, at, message)
			},
		})
	}
	all, known := make(map[command.Type]*commandHandler, len(rows)), newShapes(command.FieldFeatures)
	for i := range rows {
		r := &rows[i]
		message := r.newMessage().ProtoReflect().Descriptor()
		r.shape, r.texts, r.since = known.shapeOf(message), command.TextsOf(message), r.number.Features()
		all[r.number] = r
	}
	return all
}

// decodeAndRun decodes the payload of a command and runs it.
func (r *commandHandler) decodeAndRun(m *Machine, at kv.Stamp, payload []byte) ([]byte, error) {
	message := r.newMessage()
	if err := unmarshalPayload(payload, message); err != nil {
		return nil, err
	}
	return r.run(m, at, message)
}

// mayRefuseLate reports whether the command with this payload may be refused after it has written. A registration
// plans all its writes first, except for those of set_meta.
func (r *commandHandler) mayRefuseLate(payload []byte) bool {
	message := r.newMessage()
	if err := unmarshalPayload(payload, message); err != nil {
		return false
	}
	if err := command.PackMetadata(message); err != nil {
		return false
	}

	setsMeta := func(f *command.NewFile) bool { return len(f.SetMetaRecord) > 0 }
	switch c := message.(type) {
	case *command.AddReplicas:
		return slices.ContainsFunc(c.Files, setsMeta)
	case *command.AddReplicasReporting:
		return slices.ContainsFunc(c.Files, setsMeta)
	}
	return r.undoable
}

// ownCommand returns the registry entry for a command that this package implements, so that its handler gets the Machine.
func ownCommand[M any, P interface {
	*M
	proto.Message
}](number command.Type, handler func(*Machine, kv.Stamp, P) ([]byte, error)) commandHandler {
	return commandHandler{
		number:     number,
		newMessage: func() proto.Message { return P(new(M)) },
		run: func(m *Machine, at kv.Stamp, message proto.Message) ([]byte, error) {
			return handler(m, at, message.(P))
		},
	}
}

// termStart executes the command that a new leader proposes at the start of its term. It does nothing: the entry
// exists only for its timestamp, which advances the log time (the clock that commands see).
func termStart(*Machine, kv.Stamp, *command.TermStart) ([]byte, error) { return nil, nil }

func registerSequence(m *Machine, _ kv.Stamp, c *command.RegisterSession) ([]byte, error) {
	return nil, m.state.sequences.registerSequence(c)
}

// requestDigest executes the Digest command, which asks each node to hash its state at this log entry. It ends the
// current batch of entries, and hashing starts once that batch is committed. Hashing is throttled if the cluster
// itself issued the command, and not an account.
func requestDigest(m *Machine, at kv.Stamp, _ *command.Digest) ([]byte, error) {
	m.digestDue, m.digestGently = true, at.Issuer == ""
	return nil, nil
}
