package catalogue

import (
	"cmp"
	"errors"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// kv.Level9 refused two registrations of bad and lost files that kv.Level8 had accepted. kv.Level10 accepts them again.

// badCopyError refuses to register a file where its replica is bad.
type badCopyError struct{ error }

// Unwrap returns the refusal, which has the code.
func (e badCopyError) Unwrap() error { return e.error }

// skipBad leaves out a file whose replica is bad, so that it does not stop the other files of the command. The
// replica stays bad. If no other file is left, the command is refused.
func (c *planCheck) skipBad(refusal error) error {
	if refusal == nil {
		return nil
	}
	var bad badCopyError
	if !errors.As(refusal, &bad) {
		return refusal
	}
	if skips, err := kv.Reached(c.v, kv.Level10); err != nil || !skips || c.reports || c.attached != nil {
		return cmp.Or(err, bad.error)
	}
	c.skipped = cmp.Or(c.skipped, bad.error)
	return nil
}

// loadUnlessReplaced is load, but reports a lost file as missing if the registration replaces it. That needs other
// content, no replica left, and an account that may vouch for the lost file.
func (c *planCheck) loadUnlessReplaced(p *plannedFile, f *command.NewFile) (bool, error) {
	found, err := c.load(p)
	d := p.d
	if !found || !d.Lost || len(d.Replicas) > 0 || d.Constituent || d.Archive || c.attached != nil || checkKnown(f, d, false) == nil {
		return found, err
	}
	if replaces, err := kv.Reached(c.v, kv.Level10); err != nil || !replaces {
		return true, err
	}
	if _, leaving, err := LoadFileStep(c.v, p.ref); err != nil || leaving { // it is still in datasets
		return true, err
	}
	if vouches, err := c.plan.witness.Vouches(p.ref, d); err != nil || !vouches {
		return true, err
	}
	p.replaced = new(*d)
	return false, nil
}

// begin notes a new file, after it has deleted the lost file that had the name.
func (p *plannedFile) begin(tx changes.Tx, at kv.Stamp) error {
	if p.replaced != nil {
		if err := did.DeleteFile(tx, at, p.ref, p.replaced); err != nil {
			return err
		}
	}
	if p.isNew {
		tx.Note(at, did.Added(p.ref, p.d))
	}
	return nil
}
