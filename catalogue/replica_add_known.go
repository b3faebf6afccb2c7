package catalogue

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// A registration of a file that the catalogue has already must agree with the file's record. It adds a replica if the
// file has none at the RSE. Otherwise that replica is kept, unless it is only the claim of an untrusted account.

// knownFile is the part of a plannedFile that only a known file has.
type knownFile struct {
	// filled holds the missing checksums that the registration adds to the file.
	filled did.Checksums
	// isKept is set if the file already has a replica at the RSE, and the registration keeps it.
	isKept bool
	// pathKept is set if that replica keeps its path although the request gives another.
	pathKept bool

	trustChange
}

// planKnownFile adds a file to the plan whose stored record is in p.d.
func (c *planCheck) planKnownFile(p *plannedFile, f *command.NewFile, given givenPath) error {
	if err := c.planContent(p, f, given.path); err != nil {
		return err
	}
	if err := c.planTrust(p, f); err != nil {
		return err
	}

	_, isThere := p.d.Replica(c.plan.rse.ID)
	p.isKept = isThere && p.claim == nil
	// All three checks run, because their reads count as work even after a refusal.
	if err := cmp.Or(c.checkLost(p, f), checkNotOutdated(f, p.d, !p.isKept), checkNamesContent(p, f)); err != nil {
		return err
	}

	var err error
	if p.isKept {
		err = c.planKeptReplica(p, f, given.path)
	} else {
		err = c.planFurtherReplica(p, f, given)
	}
	if err != nil {
		return err
	}

	// A command that registers replicas may add missing checksums to a known file, if the account is trusted for
	// that file. A command that attaches the file to a collection must not change it.
	if p.vouches && c.attached == nil {
		if err := c.fillChecksums(p, f); err != nil {
			return err
		}
	}

	c.plan.freed += c.freedBy(p)
	c.plan.files = append(c.plan.files, *p)
	return c.foreseePlanned(&c.plan.files[len(c.plan.files)-1], f)
}

// planContent refuses f unless it has the size and the checksums of the file, or may give the file new content.
func (c *planCheck) planContent(p *plannedFile, f *command.NewFile, path string) error {
	if p.d.Type != command.TypeFile {
		return command.Errorf(command.CodeDIDExists, "Data identifier '%s:%s' already exists as a %s", f.Scope, f.Name, p.d.Type)
	}

	if err := c.planWithdrawnFile(p, f); err != nil {
		return err
	}
	if err := c.planNewContent(p, f, path); err != nil {
		return err
	}

	err := checkKnown(f, p.d, c.attached.lacksSize(p.item))
	if err != nil && p.d.Lost && len(p.d.Replicas) == 0 {
		return kv.WithAdvice(c.v, err, ". It is lost: to free its name, set its metadata 'lifetime' to 0, or run `dapple did delete`")
	}
	return err
}

// planKeptReplica compares f with the replica that the file keeps at the RSE.
func (c *planCheck) planKeptReplica(p *plannedFile, f *command.NewFile, path string) error {
	if stored := c.plan.replicaOf(p).Path; stored != path {
		if err := c.keepPath(p, f, stored, path); err != nil {
			return err
		}
	}
	if err := c.checkAgrees(p, f); err != nil {
		return err
	}
	return c.planOverwrittenTrash(p, f, path)
}

// planFurtherReplica gives the file a replica at the RSE. Without a PFN, the replica takes the path of the claim that
// it replaces.
func (c *planCheck) planFurtherReplica(p *plannedFile, f *command.NewFile, given givenPath) error {
	path := given.path
	if p.claim != nil && f.Pfn == "" {
		path = p.claim.Path
	} else if err := c.checkPathIsFree(p, f, given); err != nil {
		return err
	}

	if err := c.planOverwrittenTrash(p, f, path); err != nil {
		return err
	}
	if err := c.planReplica(p, f, path); err != nil {
		return err
	}

	p.inheritOriginal(c.plan.replicaOf(p), f)
	return nil
}

// fillChecksums handles a file that is registered again: it takes from the request f the checksums that the
// catalogue lacks for the file, if the registering account may add them.
func (c *planCheck) fillChecksums(p *plannedFile, f *command.NewFile) error {
	missing := did.ChecksumsIn(f).Missing(p.d)
	if missing == (did.Checksums{}) {
		return nil
	}

	fills, err := c.plan.witness.MayAddChecksum(p.ref, p.d)
	if err != nil {
		return err
	}
	if !fills {
		return nil
	}

	if err := names.CheckChecksums(f); err != nil {
		return err
	}
	p.filled = missing
	missing.Fill(p.d)
	return nil
}

// writeKnownFile stores what a registration changes in a known file.
func (w *planWriter) writeKnownFile(p *plannedFile) error {
	if err := p.unmark(w.tx); err != nil {
		return err
	}
	p.filled.Note(w.tx, w.at, p.ref, p.d)
	if err := dropTrashEntries(w.tx, p.overwritten); err != nil {
		return err
	}

	if p.isKept {
		p.writeKept(w.tx, w.plan.rse.ID, w.plan.account)
		return nil
	}

	if p.former != nil {
		if err := p.writeNewContent(w.tx, w.at, w.plan.account); err != nil {
			return err
		}
	}
	if err := followCopies(w.tx, w.at, p.ref, p.d, false); err != nil {
		return err
	}

	if p.claim == nil {
		return w.writeReplica(p, &did.Replica{})
	}
	if err := p.replaceClaim(w.tx, w.at, w.plan.replicaOf(p), &w.counters); err != nil {
		return err
	}
	return w.writeReplica(p, p.claim)
}
