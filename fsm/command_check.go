package fsm

import (
	"errors"
	"math"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// errNestedUnknown refuses a command with unknown protobuf fields in a nested message. Only the leader checks
// this, before it appends the command to the log. A command that is already in the log is applied despite such
// fields.
var errNestedUnknown = errors.New("unknown fields in a message of it")

// Check returns nil if a command is safe to append to the log. It returns a *command.Error if some member could
// not apply the command and would halt, or if a text field exceeds its limit. Any other error is a failure of this
// node's state machine. The leader calls Check before it appends.
func (m *Machine) Check(c *command.Command) error {
	if len(c.Issuer) > command.MaxIssuer {
		return command.Errorf(command.CodeInvalidValue, "%s: the name of its issuer has %d bytes, %d are allowed", c.Type, len(c.Issuer), command.MaxIssuer)
	}
	if err := m.checkBody(c.Type, c.Payload); err != nil || c.Type != command.TypeOnce {
		return err
	}
	once := &command.Once{}
	if err := unmarshalPayload(c.Payload, once); err != nil {
		return command.Errorf(command.CodeInvalidValue, "%s: %v", c.Type, err)
	}
	if once.Type < uint32(firstCatalogue) || once.Type > math.MaxUint16 {
		// A command.Once wraps another command to make it idempotent, and may wrap only catalogue commands. This one
		// wraps another type, but is still safe to append to the log: every member refuses it, and none halts.
		return nil
	}
	return m.checkBody(command.Type(once.Type), once.Payload)
}

func (m *Machine) checkBody(number command.Type, payload []byte) error {
	run := m.handlers[number]
	if run == nil {
		return command.Errorf(command.CodeUnknownMethod, "%s: the leader runs a version that does not know this command", number)
	}
	if err := m.checkLevel(run, run.since); err != nil {
		return err
	}
	if m.level.Load() < run.shape.since {
		if err := m.checkLevel(run, run.shape.neededLevel(payload, 0)); err != nil {
			return err
		}
	}
	if err := run.texts.Check(payload); err != nil {
		return err
	}
	if run.shape.isWellFormed(payload, 0) {
		return nil
	}
	message := run.newMessage()
	err := unmarshalPayload(payload, message)
	if err == nil && hasUnknown(message.ProtoReflect()) {
		err = errors.Join(errPayload, errNestedUnknown)
	}
	if err != nil {
		return command.Errorf(command.CodeInvalidValue, "%s: the leader cannot read it: %v", number, err)
	}
	return nil
}

// checkLevel refuses a command if the cluster's feature level is lower than the parameter since, because some
// members may not know the command or its fields. The level only rises, so it is cached.
func (m *Machine) checkLevel(run *commandHandler, since uint64) error {
	if m.level.Load() >= since {
		return nil
	}
	v, err := m.View()
	if err != nil {
		return err
	}
	level, err := kv.FeatureLevel(v)
	if closing := v.Close(); err == nil {
		err = closing
	}
	if err != nil {
		return err
	}
	m.level.Store(level)
	if level < since {
		return command.Errorf(command.CodeNotReady, "%s needs feature level %d, and the cluster has %d until every member runs a version that knows it",
			run.number, since, level)
	}
	return nil
}

// hasUnknown reports whether a message, or one inside of it, has fields that this program does not know.
func hasUnknown(m protoreflect.Message) bool {
	if len(m.GetUnknown()) > 0 {
		return true
	}
	found := false
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.IsMap() || field.Kind() != protoreflect.MessageKind: // no command has a map whose values are messages
		case field.IsList():
			for i := range value.List().Len() {
				found = found || hasUnknown(value.List().Get(i).Message())
			}
		default:
			found = hasUnknown(value.Message())
		}
		return !found
	})
	return found
}
