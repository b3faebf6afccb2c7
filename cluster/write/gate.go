package write

import (
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// The leader checks each command before it appends it, because an entry that apply cannot read stops every member,
// again after each restart. A refusal is a Result without an index, since it comes from no entry.

// check asks the state machine for a command; nil if it can be appended.
func (w *Writer) check(c *command.Command) *command.Result {
	if r := w.watch.Refusal(); r != nil && !c.Frees() {
		w.Metrics.NoSpace.Inc()
		return r
	}
	if w.MayDate != nil && datesRecords(c.Type) {
		if err := w.MayDate(); err != nil {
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
	if now := time.Now().Unix(); w.unfitLogged.Swap(now) != now { // a sender that repeats it must not fill the log
		w.Log.Warn("a command was refused before the log", "command", c.Type, "issuer", c.Issuer, "reason", err)
	}
	var coded *command.Error
	if errors.As(err, &coded) {
		return &command.Result{Code: coded.Code, Message: coded.Message}
	}
	return refusal(command.CodeFailed, "the command could not be checked: %v", err)
}

// datesRecords reports whether a command must wait while the time is in doubt. A leader needs the others to serve
// reads, and itself holds back Genesis until it has a trusted time.
func datesRecords(t command.Type) bool {
	return t != command.TypeTermStart && t != command.TypeRegisterSession && t != command.TypeGenesis
}

// checkEarly checks a command on the goroutine of its caller if this node leads and has caught up. Otherwise passGate
// checks it before it is appended.
func (w *Writer) checkEarly(p *Proposal) *command.Result {
	if v := w.Leadership.Get(); !v.Leading || !v.Ready {
		return nil
	}
	return p.check(w.check)
}

// passGate takes the proposals out of a group that must not be appended, and answers them.
func (d *dispatcher) passGate(ps []*Proposal, commands []command.Command) ([]*Proposal, []command.Command) {
	kept, keptCommands := ps[:0], commands[:0]
	for i, p := range ps {
		if !p.checked {
			if r := d.w.check(&commands[i]); r != nil {
				d.settle(p, *r)
				continue
			}
		}
		kept, keptCommands = append(kept, p), append(keptCommands, commands[i])
	}
	return kept, keptCommands
}
