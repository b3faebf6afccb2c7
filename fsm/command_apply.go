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

// applyCommand executes a command, unless its session answers it.
func (m *Machine) applyCommand(index uint64, c *command.Command) (command.Result, error) {
	run, known := m.rows[c.Type]
	if !known {
		return command.Result{}, errors.New("unknown command")
	}
	if c.Session == (command.SessionID{}) {
		return m.execute(index, run, c)
	}
	s, answer, outcome := m.state.sessions.answer(index, c)
	if outcome != "" {
		m.stats.command(c.Type, outcome)
		return answer, nil
	}
	result, err := m.execute(index, run, c)
	if err == nil {
		s.keep(c.Seq, result)
		m.state.sessions.touch(s)
	}
	return result, err
}

// execute runs a command and returns its result. Refusals are results; after an error the machine must stop.
func (m *Machine) execute(index uint64, run *row, c *command.Command) (command.Result, error) {
	if c.Type == command.TypeOnce {
		return m.once(index, c)
	}
	m.overlay.begin()
	at := kv.Stamp{Revision: m.state.revision + 1, Time: m.state.time, Issuer: c.Issuer}
	started := time.Now() // for metrics and pacing: nothing of the state comes from it
	payload, err := m.bounded(run, at, c.Payload, started)
	took, work := time.Since(started), m.overlay.cost.total(len(c.Payload))
	m.pace.End(took, work)
	m.stats.applied(c.Type, took)
	m.slow.note(index, c, started.Add(took), took)
	if c.Issuer == "" {
		m.ownWork.Add(int64(took))
	}
	result := command.Result{Index: index}
	var refusal *command.Error
	switch {
	case err == nil:
		result.Payload = bytes.Clone(payload) // it may alias what is only valid for the command
		m.stats.command(c.Type, outcomeDone)
	case errors.As(err, &refusal):
		if m.overlay.wrote() && m.cfg.Strict && !run.undoable && m.overlay.cost.exceeded == nil {
			return command.Result{}, fmt.Errorf("%w: %w", errDirty, err)
		}
		m.overlay.rollback()
		result.Code, result.Message, result.Payload = refusal.Code, refusal.Message, refusal.Details
		m.stats.command(c.Type, outcomeRefused)
	default:
		return command.Result{}, err
	}
	if result.Code != command.CodeOverloaded {
		if err := m.state.debts.Charge(m.overlay, at, work); err != nil {
			return command.Result{}, err
		}
	} else if m.state.timeStands {
		m.state.debts.Forgive(m.overlay, at.Issuer)
	}
	m.keepChanges(at, index)
	result.Revision = m.state.revision
	return result, nil
}

// bounded runs a command within the ceilings that hold for all since kv.Level9.
func (m *Machine) bounded(run *row, at kv.Stamp, payload []byte, started time.Time) (answer []byte, err error) {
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
	}
	if cost.limited = m.state.bounded; cost.limited {
		if err := run.texts.Check(payload); err != nil {
			return nil, err
		}
	}
	if err := cost.decode(run.shape, payload); err != nil {
		cost.settle(0)
		return nil, err
	}
	answer, err = guarded(run, m, at, payload)
	if cost.settle(len(answer)); cost.exceeded != nil {
		return nil, cost.exceeded
	}
	return answer, err
}

// guarded returns a panic of a command as an error, so that the node stops in order and names the entry.
func guarded(run *row, m *Machine, at kv.Stamp, payload []byte) (answer []byte, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic: %v\n%s", r, debug.Stack())
		}
	}()
	return run.execute(m, at, payload)
}

const (
	// slowCommand is the apply time above which a command is logged, because all writes wait for it. On a
	// busy machine even a small one may take 200 ms.
	slowCommand = 500 * time.Millisecond
	// slowPause is the time for which further slow commands are not logged after one was.
	slowPause = 10 * time.Second
)

// slowLog warns of commands that take long, once in slowPause. Apply alone uses it.
type slowLog struct {
	log     *slog.Logger
	last    time.Time
	unnamed int // slow commands since then
}

func (s *slowLog) note(index uint64, c *command.Command, now time.Time, took time.Duration) {
	if took < slowCommand {
		return
	}
	if !s.last.IsZero() && now.Sub(s.last) < slowPause {
		s.unnamed++
		return
	}
	s.log.Warn("a command took long to apply", "command", c.Type.String(), "index", index, "bytes", len(c.Payload),
		"issuer", c.Issuer, "seconds", took.Seconds(), "others", s.unnamed)
	s.last, s.unnamed = now, 0
}
