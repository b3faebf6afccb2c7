package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/share"
)

// errDirty is the failure of a command that was refused after it had written, if Config.Strict is set.
var errDirty = errors.New("command was refused after it had written")

// applyCommand executes a command, unless its session shows that it is a duplicate or stale.
func (m *Machine) applyCommand(index uint64, c *command.Command) (command.Result, error) {
	run, known := m.handlers[c.Type]
	if !known {
		return command.Result{}, errors.New("unknown command")
	}
	if c.Session == (command.SessionID{}) {
		return m.executeCommand(index, run, c)
	}
	s, answer, outcome := m.state.sessions.checkDuplicate(index, c)
	if outcome != "" {
		m.stats.countCommand(c.Type, outcome)
		return answer, nil
	}
	result, err := m.executeCommand(index, run, c)
	if err == nil {
		s.keepResult(c.Seq, result)
		m.state.sessions.markChanged(s)
	}
	return result, err
}

// executeCommand runs a command and returns its result. A refusal is a result. After an error, the
// machine must stop.
func (m *Machine) executeCommand(index uint64, run *commandHandler, c *command.Command) (command.Result, error) {
	if c.Type == command.TypeOnce {
		return m.executeOnce(index, c)
	}
	// Forgive the work debt of an account that is the only one writing, but only if the command's session has no
	// earlier command pending. So another account that starts to write finds no backlog in front of it.
	if m.state.lone.Is(c.Issuer) && c.Lowest == c.Seq {
		m.state.debts.Forgive(m.overlay, c.Issuer)
	}
	m.pace.NoteWrite(c.Issuer)
	m.overlay.beginCommand()
	at := kv.Stamp{Revision: m.state.revision + 1, Time: m.state.time, Issuer: c.Issuer}
	started := time.Now() // only for metrics and pacing; it does not affect the state
	payload, err := m.runWithLimits(run, at, c.Payload, started)
	took, work := time.Since(started), m.overlay.cost.totalWork(len(c.Payload))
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
		if m.overlay.hasWritten() && m.cfg.Strict && !run.undoable && m.overlay.cost.exceeded == nil {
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

// settleShare charges the work of a command against the rate limit (share) of the account that issued it, unless
// the command was refused because that account is already over its limit.
func (m *Machine) settleShare(c *command.Command, at kv.Stamp, work int, result *command.Result) (err error) {
	debts, owes := m.state.debts, false
	switch {
	case result.Code != command.CodeOverloaded:
		// Only commands in a session can make their issuer the exempt lone writer, because only a session shows whether
		// a node sends one command at a time.
		if err = debts.Charge(m.overlay, at, work); err == nil && debts[c.Issuer] > at.Time && c.Session != (command.SessionID{}) {
			owes, err = kv.Reached(m.overlay, kv.Level11)
		}
	case m.state.lone.Is(c.Issuer):
		result.Payload = nil // the node need not wait before it sends the command again, alone
	case m.state.timeStands: // the debt would never shrink; the node still waits for the time that the refusal names
		debts.Forgive(m.overlay, c.Issuer)
	}
	m.state.lone.NoteCommand(m.overlay, c.Issuer, owes)
	return err
}

// runWithLimits runs a command within the work limit of the account that issued it, and within the limits that
// apply to all commands from feature level 9 on.
func (m *Machine) runWithLimits(run *commandHandler, at kv.Stamp, payload []byte, started time.Time) (answer []byte, err error) {
	if !m.state.bounded {
		if m.state.bounded, err = kv.Reached(m.overlay, kv.Level9); err != nil {
			return nil, err
		}
	}
	if err := m.state.debts.Admit(m.overlay, at); err != nil {
		return nil, err
	}
	cost := &m.overlay.cost
	if cost.most, err = share.MostWork(m.overlay, at.Issuer); err != nil {
		return nil, err
	}
	if cost.most > 0 {
		m.pace.Begin(at.Issuer, started)
		if cost.explains, err = kv.Reached(m.overlay, kv.Level11); err != nil {
			return nil, err
		}
	}
	if cost.limited = m.state.bounded; cost.limited {
		if err := run.texts.Check(payload); err != nil {
			return nil, err
		}
	}
	if err := cost.chargeDecode(run.shape, payload); err != nil {
		cost.chargeResult(0)
		return nil, err
	}
	answer, err = runRecovering(run, m, at, payload)
	if cost.chargeResult(len(answer)); cost.exceeded != nil {
		return nil, cost.exceeded
	}
	return answer, err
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

const (
	// slowCommand is the apply time above which a command is logged, because all writes wait for it. On a
	// busy machine even a small one may take 200 ms.
	slowCommand = 500 * time.Millisecond
	// slowPause is the minimum time between two warnings about slow commands.
	slowPause = 10 * time.Second
)

// slowLog warns of slow commands, at most once per slowPause. Only apply uses it.
type slowLog struct {
	log        *slog.Logger
	last       time.Time
	suppressed int // slow commands since the last warning
}

func (s *slowLog) warnIfSlow(index uint64, c *command.Command, now time.Time, took time.Duration) {
	if took < slowCommand {
		return
	}
	if !s.last.IsZero() && now.Sub(s.last) < slowPause {
		s.suppressed++
		return
	}
	s.log.Warn("a command took long to apply", "command", c.Type.String(), "index", index, "bytes", len(c.Payload),
		"issuer", c.Issuer, "seconds", took.Seconds(), "others", s.suppressed)
	s.last, s.suppressed = now, 0
}
