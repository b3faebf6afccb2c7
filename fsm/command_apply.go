package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"runtime/debug"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// errDirty reports a bug: a command was refused after it had already written to the store. If Config.Strict is set,
// this error stops the state machine.
var errDirty = errors.New("command was refused after it had written")

// applyCommand executes a command, unless the sequence of the node that proposed it is closed, or shows that the
// command has already been answered.
func (m *Machine) applyCommand(index uint64, c *command.Command) (command.Result, error) {
	run, known := m.handlers[c.Type]
	if !known {
		return command.Result{}, errors.New("unknown command")
	}
	if c.Sequence == (command.SequenceID{}) {
		return m.executeCommand(index, run, c)
	}
	s, answer, outcome := m.state.sequences.checkDuplicate(index, c)
	if outcome != "" {
		m.stats.countCommand(c.Type, outcome)
		return answer, nil
	}
	result, err := m.executeCommand(index, run, c)
	if err == nil {
		s.keepResult(c.Seq, result)
		m.state.sequences.markChanged(s)
	}
	return result, err
}

// executeCommand runs a command and returns its result. A refusal is a result. After an error, the
// machine must stop.
func (m *Machine) executeCommand(index uint64, run *commandHandler, c *command.Command) (command.Result, error) {
	if m.state.entry.defers(c) {
		return m.deferCommand(index, c), nil
	}
	if c.Type == command.TypeOnce {
		return m.executeOnce(index, c)
	}
	// At feature level 11, the only account that writes is exempt from its rate limit, so clear the excess work recorded
	// against it, for which it would otherwise be throttled. This applies only if the command's sequence has no
	// earlier command pending, so that the exempt account cannot build a backlog that would delay another account's
	// first write.
	if m.state.lone.Is(c.Issuer) && c.Lowest == c.Seq {
		m.state.debts.Forgive(m.overlay, c.Issuer)
	}
	m.pace.NoteWrite(c.Issuer)
	m.overlay.beginCommand()
	m.overlay.noted.UseLevel(m.state.entry.level)
	at := kv.Stamp{Revision: m.state.revision + 1, Time: m.state.time, Issuer: c.Issuer}
	started := time.Now() // only for metrics and throttling of slow writers; it does not affect the replicated state
	payload, err := m.runWithLimits(index, run, at, c.Payload, started)
	took, work := time.Since(started), m.overlay.cost.totalWork(len(c.Payload))
	m.state.entry.charge(&m.overlay.cost)
	m.chargeInMemory(index, c, work, started)
	m.pace.End(took, work)
	m.stats.observeCommand(c.Type, took)
	m.slow.warnIfSlow(index, c, started.Add(took), took)
	if c.Issuer == "" {
		m.ownWork.Add(int64(took))
	}
	result := command.Result{Index: index}
	var refusal *command.Error
	switch {
	case err == nil:
		result.Payload = bytes.Clone(payload) // it may alias memory that is valid only during the command
		m.stats.countCommand(c.Type, outcomeDone)
	case errors.As(err, &refusal):
		if m.overlay.hasWritten() && m.cfg.Strict && !run.mayRefuseLate(c.Payload) && m.overlay.cost.exceeded == nil {
			return command.Result{}, fmt.Errorf("%w: %w", errDirty, err)
		}
		m.overlay.rollback()
		result.Code, result.Message, result.Payload = refusal.Code, refusal.Message, refusal.Details
		m.stats.countCommand(c.Type, outcomeRefused)
	default:
		return command.Result{}, err
	}
	if err := m.settleShare(c, at, work, &result); err != nil {
		return command.Result{}, err
	}
	m.recordChanges(at, index)
	result.Revision = m.state.revision
	return result, nil
}

// runRecovering converts a command's panic into an error, so that the node shuts down cleanly and names the entry.
func runRecovering(run *commandHandler, m *Machine, at kv.Stamp, payload []byte) (answer []byte, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v\n%s", r, debug.Stack())
		}
	}()
	return run.decodeAndRun(m, at, payload)
}
