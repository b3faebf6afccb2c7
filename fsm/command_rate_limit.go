package fsm

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/share"
)

// settleShare counts the work of a command against the rate limit of the account that issued it. A command that
// was refused because the account is already over its limit is not counted.
func (m *Machine) settleShare(c *command.Command, at kv.Stamp, work int, result *command.Result) (err error) {
	debts, owes := m.state.debts, false
	switch {
	case result.Code != command.CodeOverloaded:
		// Charge the command's work to its account. An account that exceeds its rate limit while no other account
		// writes becomes exempt from the limit, if it sends one command at a time. That can be seen only from the
		// sequence numbers that a node's session gives to commands, so a command without a session earns no
		// exemption.
		if err = debts.Charge(m.overlay, at, work); err == nil && debts[c.Issuer] > at.Time && c.Session != (command.SessionID{}) {
			owes, err = kv.Reached(m.overlay, kv.Level11)
		}
	case m.state.lone.Is(c.Issuer):
		// The command was refused by the rate limit, but its account is the only writer. Remove the retry delay (the
		// payload) from the refusal, so that the node may resend the command at once if it has no other command
		// pending.
		result.Payload = nil
	// An account's excess work is paid off as log time passes. The log time is not advancing, so the account would
	// stay over its rate limit forever: forgive the excess. The node that sent the command still waits for the retry
	// delay in this refusal.
	case m.state.timeStands:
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
