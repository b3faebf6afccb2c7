package write

import (
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// The leader checks each command before it appends it, because an entry that apply cannot read stops every member,
// again after each restart. A refusal is a Result without an index, since it comes from no entry.

// checkCommand returns the refusal of a command that the leader must not append to the log, or nil. It refuses a
// command if disks are nearly full, if the leader's clock cannot be trusted, or if the state machine could not
// execute the command.
func (w *Writer) checkCommand(c *command.Command) *command.Result {
	if r := w.watch.Refusal(); r != nil && !c.Frees() {
		w.Metrics.NoSpace.Inc()
		return r
	}
	if datesRecords(c.Type) {
		if err := w.clusterTime.MayDate(); err != nil {
			return &command.Result{Code: err.Code, Message: err.Message}
		}
	}
	if w.Config.Check == nil {
		return nil
	}
	err := w.Config.Check(c)
	if err == nil {
		return nil
	}
	w.Metrics.checkedOut.Inc()
	// Log at most one refusal per second, so that a sender that repeats an invalid command cannot flood the log.
	if now := time.Now().Unix(); w.unfitLogged.Swap(now) != now {
		w.Log.Warn("a command was refused before the log", "command", c.Type, "issuer", c.Issuer, "reason", err)
	}
	if coded, ok := errors.AsType[*command.Error](err); ok {
		return &command.Result{Code: coded.Code, Message: coded.Message}
	}
	return newRefusal(command.CodeFailed, "the command could not be checked: %v", err)
}

// datesRecords reports whether commands of a type store timestamps, and so must be refused while the leader's clock
// cannot be trusted. Three types are exempt. A leader needs TermStart and RegisterSession to serve reads. Genesis,
// which initializes a new cluster, is proposed only once the leader trusts its clock.
func datesRecords(t command.Type) bool {
	return t != command.TypeTermStart && t != command.TypeRegisterSession && t != command.TypeGenesis
}

// checkEarly returns the refusal of a proposed command that must not enter the log, or nil. It checks on the
// caller's goroutine, and only if this node is the leader and has caught up. Otherwise it returns nil, and the
// command is checked later, just before it is appended (dropRefused).
func (w *Writer) checkEarly(p *Proposal) *command.Result {
	if v := w.Leadership.Get(); !v.Leading || !v.Ready {
		return nil
	}
	return p.runCheck(w.checkCommand)
}

// dropRefused validates a batch of proposed commands just before the leader appends them to the log, except those
// that were validated when they were proposed, and checks the logins of all. It delivers the refusal of each command that must not enter the log,
// and returns the others.
func (d *dispatcher) dropRefused(ps []*Proposal, commands []command.Command) ([]*Proposal, []command.Command) {
	kept, keptCommands := ps[:0], commands[:0]
	logins := loginVerdicts{}
	for i, p := range ps {
		r := d.w.checkLogin(p.login, logins)
		if r == nil && !p.checked {
			r = d.w.checkCommand(&commands[i])
		}
		if r != nil {
			d.deliverResult(p, *r)
			continue
		}
		kept, keptCommands = append(kept, p), append(keptCommands, commands[i])
	}
	return kept, keptCommands
}
