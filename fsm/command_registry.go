package fsm

import (
	"errors"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/registry"
	"github.com/dapple-catalogue/dapple/command"
)

// errPayload is wrapped where a command's payload does not decode.
var errPayload = errors.New("malformed command payload")

type row struct {
	number command.Type
	// message makes an empty payload message.
	message func() proto.Message
	run     func(m *Machine, at kv.Stamp, message proto.Message) ([]byte, error)
	// undoable is set for a command that may be refused after it has written.
	undoable bool

	shape *shape         // of the message
	texts *command.Texts // how long those of the message may be
	since uint64         // the feature level from which on every member knows the command
	later []laterField   // fields that it got after its release
}

// laterField is a field of a command that members may not know below a feature level.
type laterField struct {
	number protowire.Number
	since  uint64
}

func laterFields(message protoreflect.MessageDescriptor) (later []laterField) {
	fields := message.Fields()
	for i := range fields.Len() {
		if since := command.FieldFeatures(fields.Get(i).FullName()); since > 0 {
			later = append(later, laterField{fields.Get(i).Number(), since})
		}
	}
	return later
}

// ownCommands are the commands of the machine itself. Package registry has the others.
var ownCommands = [...]row{
	own(command.TypeTermStart, termStart),
	own(command.TypeRegisterSession, registerSession),
	own(command.TypeDigest, digest),
	own(command.TypeOnce, nestedOnce),
	own(command.TypeTrimChanges, trimChanges),
}

// registered finds rows by number.
func registered(extra []row) map[command.Type]*row {
	rows := slices.Concat(ownCommands[:], extra)
	for _, c := range registry.All {
		rows = append(rows, row{
			number: c.Number, message: c.New, undoable: c.Undoable,
			run: func(m *Machine, at kv.Stamp, message proto.Message) ([]byte, error) {
				return c.Run(m.overlay, at, message)
			},
		})
	}
	all, known := make(map[command.Type]*row, len(rows)), shapes{}
	for i := range rows {
		r := &rows[i]
		message := r.message().ProtoReflect().Descriptor()
		r.shape, r.texts, r.since = known.of(message), command.TextsOf(message), r.number.Features()
		r.later = laterFields(message)
		all[r.number] = r
	}
	return all
}

// execute decodes the payload of a command and runs it.
func (r *row) execute(m *Machine, at kv.Stamp, payload []byte) ([]byte, error) {
	message := r.message()
	if err := unmarshal(payload, message); err != nil {
		return nil, err
	}
	return r.run(m, at, message)
}

// own makes the row of a command of the machine itself.
func own[M any, P interface {
	*M
	proto.Message
}](number command.Type, handler func(*Machine, kv.Stamp, P) ([]byte, error)) row {
	return row{
		number:  number,
		message: func() proto.Message { return P(new(M)) },
		run: func(m *Machine, at kv.Stamp, message proto.Message) ([]byte, error) {
			return handler(m, at, message.(P))
		},
	}
}

// termStart changes nothing: the log time, which every entry moves, is all that it is for.
func termStart(*Machine, kv.Stamp, *command.TermStart) ([]byte, error) { return nil, nil }

func registerSession(m *Machine, _ kv.Stamp, c *command.RegisterSession) ([]byte, error) {
	return nil, m.state.sessions.register(c)
}

// digest ends the batch with this entry; commit then digests what has been committed, gently where
// the cluster itself asks.
func digest(m *Machine, at kv.Stamp, _ *command.Digest) ([]byte, error) {
	m.digestDue, m.digestGently = true, at.Issuer == ""
	return nil, nil
}
