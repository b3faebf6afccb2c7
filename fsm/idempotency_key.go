package fsm

import (
	"bytes"
	"errors"
	"math"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// errCarried is the error for a command.Once, the wrapper that adds an idempotency key, if the wrapped command
// does not operate on the catalogue.
var errCarried = errors.New("a command to be done once may only carry one of the catalogue")

// firstCatalogue is the lowest command type that operates on the catalogue. Lower types manage the cluster itself.
const firstCatalogue = command.TypeAddAccount

// nestedOnce is the placeholder in the table of command handlers for Once, the command that adds an idempotency
// key to another command. It only returns an error. executeCommand bypasses the table and calls executeOnce,
// because the result must be stored even if the wrapped command is refused.
func nestedOnce(*Machine, kv.Stamp, *command.Once) ([]byte, error) { return nil, errCarried }

// executeOnce executes the command that c wraps, unless the issuer's idempotency key already has a stored result.
func (m *Machine) executeOnce(index uint64, c *command.Command) (command.Result, error) {
	carried := &command.Once{}
	if err := unmarshalPayload(c.Payload, carried); err != nil {
		return command.Result{}, err
	}
	kept, found, err := account.FindAnswer(m.overlay, c.Issuer, carried.Key, m.state.time)
	switch {
	case err != nil:
		return command.Result{}, err
	case found && !bytes.Equal(kept.Fingerprint, carried.Fingerprint):
		m.stats.countCommand(c.Type, outcomeRefused)
		return command.Result{Code: command.CodeKeyReused, Index: index, Message: "the key was used for another request"}, nil
	case found:
		m.stats.countCommand(c.Type, outcomeRepeated)
		m.state.entry.written += len(kept.Result)
		result, _, err := command.ParseResult(kept.Result)
		result.Repeated = true
		return result, err
	}
	result, err := m.executeWrapped(index, c, carried)
	switch {
	case err != nil:
		return result, err
	case !isFinal(result.Code):
		m.stats.countCommand(c.Type, outcomeRefused)
		return result, nil
	}
	m.stats.countCommand(c.Type, outcomeDone)
	return result, m.storeResult(c.Issuer, carried, result)
}

// isFinal reports whether a result with this code should be stored under the request's idempotency key. Results
// that ask the client to retry are not stored, so that the retry executes the command again.
func isFinal(code command.Code) bool {
	return code != command.CodeRSEBlocked && code != command.CodeUnknownMethod && code != command.CodeOverloaded
}

func (m *Machine) executeWrapped(index uint64, c *command.Command, carried *command.Once) (command.Result, error) {
	inner := *c
	if carried.Type < uint32(firstCatalogue) || carried.Type > math.MaxUint16 {
		// Return the refusal as a result. A Go error from applying a command stops every node, and a client must
		// not be able to cause that.
		return command.Result{Code: command.CodeUnknownMethod, Index: index, Message: errCarried.Error()}, nil
	}
	inner.Type, inner.Payload = command.Type(carried.Type), carried.Payload
	run, known := m.handlers[inner.Type]
	if !known {
		return command.Result{}, errors.New("unknown command carried")
	}
	return m.executeCommand(index, run, &inner)
}

// storeResult stores a command's result under its idempotency key until the key expires, and deletes some expired results.
func (m *Machine) storeResult(accountName string, carried *command.Once, result command.Result) error {
	now := m.state.time
	window := min(max(carried.Window, 1), math.MaxInt64-now)
	err := account.PutAnswer(m.overlay, accountName, carried.Key, account.Answer{
		Fingerprint: carried.Fingerprint, Expires: now + window, Result: command.AppendResult(nil, result),
	})
	if err != nil {
		return err
	}
	m.onceFrom = min(m.onceFrom, now+window)
	m.onceFrom, err = account.ForgetAnswers(m.overlay, m.onceFrom, now)
	return err
}

// unmarshalPayload decodes a payload. It returns an error for a field that this program does not know, because
// ignoring the field could make the nodes' states differ.
func unmarshalPayload(payload []byte, into proto.Message) error {
	if err := proto.Unmarshal(payload, into); err != nil {
		return errors.Join(errPayload, err)
	}
	if len(into.ProtoReflect().GetUnknown()) > 0 {
		return errors.Join(errPayload, errors.New("unknown fields"))
	}
	return nil
}
