package query

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Completeness counts the files below a DID. In a container, a file counts once for each of its datasets.
type Completeness struct {
	// Missing counts the Files that have no available replica and are in no archive that has one.
	Files, Missing uint64
	// SuspectReplicas counts the available replicas that are suspicious or changed, and Suspect the Files that have no others.
	Suspect, SuspectReplicas uint64
	// Partial is set if not all files were examined.
	Partial bool
}

// CountMissing counts the files below a DID, and those that lack a sound replica. It follows at most most
// attachments, and sets Partial if there are more.
func CountMissing(v kv.View, of did.FullName, most int) (Completeness, error) {
	ref, d, err := did.Find(v, of.Scope, of.Name)
	if err != nil {
		return Completeness{}, err
	}
	c := missingCount{v: v, left: most, reported: map[uint32]bool{}}
	if d.Type == command.TypeFile {
		err = c.addFile(ref)
		return c.Completeness, err
	}
	seen := map[kv.Ref]bool{ref: true}
	for open := []kv.Ref{ref}; len(open) > 0 && err == nil && !c.Partial; open = open[1:] {
		err = did.ScanChildRefs(v, open[0], func(child kv.Ref, t command.DIDType) (bool, error) {
			switch {
			case !c.spendStep():
				return false, nil
			case t == command.TypeFile:
				return true, c.addFile(child)
			case !seen[child]:
				seen[child], open = true, append(open, child)
			}
			return true, nil
		})
	}
	return c.Completeness, err
}

type missingCount struct {
	Completeness
	v    kv.View
	left int
	d    did.DID
	// reported caches whether an RSE has any suspicious replica.
	reported map[uint32]bool
}

// spendStep counts one attachment against the limit, and reports whether it may be followed.
func (c *missingCount) spendStep() bool {
	c.left--
	c.Partial = c.left < 0
	return !c.Partial
}

// soundness is the state of a file's best replica.
type soundness int

const (
	fileMissing soundness = iota
	fileSuspect
	fileSound
)

func (c *missingCount) addFile(file kv.Ref) error {
	best, suspects, err := c.examineFile(file)
	if err == nil && best != fileSound && c.d.Constituent {
		err = did.ScanArchiveRefs(c.v, file, func(archive kv.Ref) (bool, error) {
			if !c.spendStep() {
				return false, nil
			}
			other, _, failure := c.examineFile(archive)
			best = max(best, other)
			return best != fileSound, failure
		})
	}
	if c.Partial {
		return err
	}
	c.Files++
	c.SuspectReplicas += suspects
	switch best {
	case fileMissing:
		c.Missing++
	case fileSuspect:
		c.Suspect++
	case fileSound:
	}
	return err
}

func (c *missingCount) examineFile(file kv.Ref) (best soundness, suspects uint64, err error) {
	found, err := did.LoadInto(c.v, file, &c.d)
	for i := 0; found && err == nil && i < len(c.d.Replicas); i++ {
		r := &c.d.Replicas[i]
		if r.State != command.StateAvailable {
			continue
		}
		var suspect bool
		if suspect, err = c.isSuspect(file, r); suspect {
			best, suspects = max(best, fileSuspect), suspects+1
		} else {
			best = fileSound
		}
	}
	return best, suspects, err
}

// isSuspect reports whether a replica was found changed or reported as suspicious, and was not verified since.
// Reports of any age count, because waiting does not repair a file.
func (c *missingCount) isSuspect(file kv.Ref, r *did.Replica) (suspect bool, err error) {
	if r.Changed || r.Verified != 0 {
		return r.Changed, nil
	}
	if _, known := c.reported[r.RSE]; !known {
		c.reported[r.RSE], err = kv.HasPrefix(c.v, did.BadStatePrefix(byte(command.BadStateSuspicious), r.RSE))
	}
	if err != nil || !c.reported[r.RSE] {
		return false, err
	}
	looks := 100 // a replica with more declarations than that is suspect
	suspicion, err := did.SuspicionOf(c.v, file, r, 0, &looks)
	return looks <= 0 || !did.Unsuspected(&suspicion), err
}
