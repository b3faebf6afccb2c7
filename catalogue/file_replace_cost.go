package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
)

// A replacement writes a trash entry, with the file's metadata, for each outdated copy. A bulk command can so exceed the
// limits on its cost after seconds of work, during which all other writes wait. Since feature level 14, it foresees
// that cost from the files' records, and is refused before it writes.

// The least cost of writing a replaced file, of writing one trash entry apart from its texts and metadata, and of planning
// for one replica. TestForeseenCostIsALowerBound in package fsm compares these figures with the real cost. They decide
// refusals, so they can change only with a feature level.
const (
	fileRecords, fileObjects               = 4, 1
	entryRecords, entryObjects, entryBytes = 14, 10, 160
	planningRecords, planningObjects       = 2, 1
)

// foreseeReplacements refuses a command that registers all files or none, if its replacements would cost too much. It reads only
// records and metadata, which is much faster than planning.
func (c *planCheck) foreseeReplacements(named []namedFile) error {
	if c.report != nil {
		return nil
	}
	for _, n := range named {
		if n.file.IfVersion == 0 {
			continue
		}
		err := c.foresee(func() error {
			d, found, err := did.Load(c.v, n.ref)
			if err != nil {
				return err
			}
			if !found || d.Withdrawn || isPresentContent(n.file, d) || c.checkVersion(d, n.file) != nil {
				return nil
			}
			copies, err := c.countEntries(n.ref, d, n.file)
			c.foreseen.Records += (copies + 1) * planningRecords
			c.foreseen.Objects += (copies + 1) * planningObjects
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// foreseePlanned is foreseeReplacements for a command that skips refused files. Only planning shows which files these are, so
// it counts each file once that file is planned.
func (c *planCheck) foreseePlanned(p *plannedFile, f *command.NewFile) error {
	if c.report == nil || !p.replaces {
		return nil
	}
	return c.foresee(func() error {
		_, err := c.countEntries(p.ref, p.former, f)
		return err
	})
}

// foresee calls count, which adds to c.foreseen, and refuses the command if that cost would exceed its limits.
func (c *planCheck) foresee(count func() error) error {
	level14, err := kv.Reached(c.v, kv.Level14)
	if err != nil {
		return err
	}
	if !level14 {
		return nil
	}
	return share.Foresee(c.v, func() (share.Cost, error) {
		failure := count()
		return c.foreseen, failure
	})
}

// countEntries adds the cost of the trash entries that a replacement of the file d certainly writes to c.foreseen, and
// returns their number.
func (c *planCheck) countEntries(ref kv.Ref, d *did.DID, f *command.NewFile) (copies int, err error) {
	for i := range d.Replicas {
		r := &d.Replicas[i]
		if r.RSE == c.plan.rse.ID || r.Claimant != 0 || !r.IsPresent() {
			continue
		}
		element, err := rse.SharedByID(c.v, r.RSE)
		if err != nil {
			return 0, err
		}
		copies++
		path := storedPathOf(element, f.Scope, f.Name, r.Path)
		c.foreseen.Bytes += 2*len(path) + len(names.PlainPath(path)) + len(r.Path)
	}
	each := share.Cost{
		Records: entryRecords, Objects: entryObjects,
		Bytes: entryBytes + 3*len(f.Name) + len(d.Adler32) + len(d.MD5) + len(d.SHA256),
	}
	if copies > 0 && d.HasMetadata {
		meta, _, err := c.v.Get(did.MetadataKey(ref))
		if err != nil {
			return 0, err
		}
		each.Records++
		each.Bytes += len(meta)
	}
	if len(d.Home) > 0 {
		each.Objects++
	}
	c.foreseen.Records += fileRecords + copies*each.Records
	c.foreseen.Objects += fileObjects + copies*each.Objects
	c.foreseen.Bytes += copies * each.Bytes
	return copies, nil
}
