package fsm

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
)

// chargeInMemory counts the command that has just run against the limits of its account, from feature level 12 on.
// work includes the command's reads, so it may only delay the requests that this node receives.
func (m *Machine) chargeInMemory(index uint64, c *command.Command, work int, started time.Time) {
	cost := &m.overlay.cost
	if cost.rate == 0 {
		return
	}
	m.state.burst.Charge(index, c.Issuer, cost.totalObjects(c.Type, len(c.Payload)))
	m.pace.Charge(share.Applied{
		Account: c.Issuer, Records: work, Rate: cost.rate, Logged: time.UnixMicro(m.state.time), Started: started, Single: c.Lowest == c.Seq,
	})
}

// dropStoredDebts deletes the debts and the exemption of levels 10 and 11, if the cluster has left these levels.
func (m *Machine) dropStoredDebts() error {
	left, err := kv.Reached(m.overlay, kv.Level12)
	if left {
		m.state.debts.ForgiveAll(m.overlay)
		m.state.lone.Clear(m.overlay)
	}
	return err
}

// settleShare adds the work of a command to the stored debt of its account, at feature levels 10 and 11. A command
// that was refused because the account is already over its limit is not counted.
func (m *Machine) settleShare(c *command.Command, at kv.Stamp, work int, result *command.Result) (err error) {
	if c.Type == command.TypeRaiseFeatures && result.Code == command.CodeOK {
		return m.dropStoredDebts()
	}
	debts, owes := m.state.debts, false
	switch {
	case result.Code != command.CodeOverloaded:
		// Charge the command's work to its account. An account that exceeds its rate limit while no other account
		// writes becomes exempt from the limit, if it sends one command at a time. That can be seen only from the
		// numbers that a node's sequence gives to commands, so a command without a sequence earns no
		// exemption.
		if err = debts.Charge(m.overlay, at, work); err == nil && debts[c.Issuer] > at.Time && c.Sequence != (command.SequenceID{}) {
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
func (m *Machine) runWithLimits(index uint64, run *commandHandler, at kv.Stamp, payload []byte, started time.Time) (answer []byte, err error) {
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
		if err := m.admitLimited(index, at.Issuer); err != nil {
			return nil, err
		}
		m.pace.Begin(at.Issuer, started)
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

// admitLimited selects the limits of the feature level for a command whose issuer has a work limit. From level 12
// on, it refuses the command if the issuer has used its part of the log entry at index.
func (m *Machine) admitLimited(index uint64, issuer string) error {
	level, err := kv.FeatureLevel(m.overlay)
	m.overlay.cost.explains = level >= kv.Level11
	if err != nil || level < kv.Level12 {
		return err
	}
	rate, err := share.Work.In(m.overlay)
	if err != nil {
		return err
	}
	if err := m.state.burst.Admit(index, issuer, rate); err != nil {
		return err
	}
	m.overlay.cost.rate = rate
	return nil
}
