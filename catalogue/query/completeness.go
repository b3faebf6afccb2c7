package query

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Completeness counts the files below a DID. In a container, a file counts once for each of its datasets.
type Completeness struct {
	// Missing counts the Files that have no available replica and are in no archive that has one.
	Files, Missing uint64
	// Partial is set if not all files were examined.
	Partial bool
}

// CountMissing examines the files of a DID. It follows at most so many attachments, of files, collections and archives.
func CountMissing(v kv.View, of did.FullName, most int) (Completeness, error) {
	ref, d, err := did.Find(v, of.Scope, of.Name)
	if err != nil {
		return Completeness{}, err
	}
	c := missingCount{v: v, left: most}
	if d.Type == command.TypeFile {
		err = c.addFile(ref)
		return c.Completeness, err
	}
	seen := map[kv.Ref]bool{ref: true}
	for open := []kv.Ref{ref}; len(open) > 0 && err == nil && !c.Partial; open = open[1:] {
		err = did.ScanChildRefs(v, open[0], func(child kv.Ref, t command.DIDType) (bool, error) {
			switch {
			case !c.step():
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
}

// step reports whether one more attachment may be followed.
func (c *missingCount) step() bool {
	c.left--
	c.Partial = c.left < 0
	return !c.Partial
}

func (c *missingCount) addFile(file kv.Ref) error {
	available, err := c.isAvailable(file)
	if err == nil && !available && c.d.Constituent {
		err = did.ScanArchiveRefs(c.v, file, func(archive kv.Ref) (more bool, err error) {
			if !c.step() {
				return false, nil
			}
			available, err = c.isAvailable(archive)
			return !available, err
		})
	}
	if c.Partial {
		return err
	}
	if c.Files++; !available {
		c.Missing++
	}
	return err
}

func (c *missingCount) isAvailable(file kv.Ref) (bool, error) {
	found, err := did.LoadInto(c.v, file, &c.d)
	return found && slices.ContainsFunc(c.d.Replicas, func(r did.Replica) bool { return r.State == command.StateAvailable }), err
}
