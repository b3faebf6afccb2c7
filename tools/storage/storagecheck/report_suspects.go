package storagecheck

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
)

// suspectReason is the reason of a check's reports. Its prefix makes a report last until the copy is verified, and
// makes no mover declare the copy bad.
const suspectReason = command.ReasonNotFound + " (storage check)"

// refuse returns err, which ends the check. With Config.Suspect, it keeps err for the end of the check instead.
func (c *check) refuse(err error) error {
	if !c.Suspect {
		return err
	}
	c.refusal = cmp.Or(c.refusal, err)
	return nil
}

// reportSuspects reports lost files as suspicious, with Config.Suspect. It leaves out those that are known to be
// missing, because repeated reports can make a replica bad. After a failure, the check goes on without reports.
func (c *check) reportSuspects(lost []client.DIDName) {
	if !c.Suspect || len(lost) == 0 {
		return
	}
	err := c.loadSuspected()
	lost = slices.DeleteFunc(lost, func(file client.DIDName) bool { return c.suspected[file] })
	if err == nil && len(lost) > 0 {
		_, err = c.Client.DeclareSuspiciousAt(c.ctx, c.RSE, lost, suspectReason)
	}
	if err != nil {
		c.Suspect, c.summary.Unreported = false, err
	}
}

func (c *check) loadSuspected() error {
	if c.suspected != nil {
		return nil
	}
	c.suspected = map[client.DIDName]bool{}
	for d, err := range c.Client.ListDeclarations(c.ctx, client.DeclarationQuery{State: "S", RSE: c.RSE, Open: true, Details: true}) {
		if err != nil {
			return err
		}
		if d.Reason != nil && command.IsFindingReason(*d.Reason) {
			c.suspected[client.DIDName{Scope: d.Scope, Name: d.Name}] = true
		}
	}
	return nil
}
