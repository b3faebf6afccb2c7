package catalogue

import (
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storedpath"
	"github.com/dapple-catalogue/dapple/command"
)

// deletionConditions makes the checks of a client's deletion that a mover's report does not need.
type deletionConditions struct {
	v       kv.View
	at      kv.Stamp
	element *rse.RSE
	c       *command.DeleteReplicas
	ignored ignoredKeys
	// named has the names of the command's files, once isNamed has been called.
	named map[string]bool
}

// check refuses to delete a replica that a mover is deleting, that contradicts its item, or whose file would keep too
// few good copies.
func (k *deletionConditions) check(f doomedFile) error {
	i, _ := f.d.Replica(k.element.ID)
	r, item := &f.d.Replicas[i], f.item
	if err := r.CheckNoReaper(k.at.Time, did.FullName{Scope: item.Scope, Name: item.Name}, k.element.Name); err != nil {
		return err
	}
	given := &command.NewFile{
		Scope: item.Scope, Name: item.Name, Bytes: item.GetBytes(), Adler32: item.Adler32, Md5: item.Md5, Sha256: item.Sha256, Pfn: item.Pfn,
	}
	if err := names.CheckChecksums(given); err != nil {
		return err
	}
	if err := checkKnown(given, f.d, item.Bytes == nil); err != nil {
		return err
	}
	if err := checkURL(k.v, k.element, given, r.Path); err != nil {
		return err
	}
	k.ignored.addUncompared(given, f.d)
	return k.checkCopiesRemain(f)
}

// checkCopiesRemain returns CodeTooFewCopies unless KeepCopies RSEs will still have a good copy of the file, or of an
// archive that contains it. Since feature level 15, each needs a stored file of its own. Since level 21, no copy
// counts that a mover may destroy without regard to the others.
func (k *deletionConditions) checkCopiesRemain(f doomedFile) error {
	wanted := int(k.c.KeepCopies)
	if wanted == 0 {
		return nil
	}
	distinct, err := kv.Reached(k.v, kv.Level15)
	if err != nil {
		return err
	}
	onlyLasting, err := kv.Reached(k.v, kv.Level21)
	if err != nil {
		return err
	}

	// This search gives the verdicts of did.VerdictOn. The limits on the command's cost bound its reads.
	search := did.CopySearch{View: k.v, Now: k.at.Time, Trusts: did.Unsuspected, Looks: math.MaxInt, Adopted: true}
	left := remainingCopies{search: search, wanted: wanted, deletedAt: k.element.ID, onlyLasting: onlyLasting}
	if distinct {
		left.stored = storedpath.Set{}
	}
	err = left.count(f.ref, f.d, true)
	if err == nil && f.d.Constituent && len(left.rses) < wanted {
		err = did.ScanArchiveRefs(k.v, f.ref, func(ref kv.Ref) (bool, error) {
			left.search.Looks--
			archive, err := did.MustLoad(k.v, ref)
			if err == nil {
				err = left.count(ref, archive, k.isNamed(ref.Name))
			}
			return len(left.rses) < wanted, err
		})
	}
	if err != nil {
		return err
	}
	kv.CountObjects(k.v, math.MaxInt-left.search.Looks)
	if len(left.rses) >= wanted {
		return nil
	}
	hint := ""
	if left.shared {
		hint = "; replicas with the same URL are one stored file"
	}
	if left.hasDisposable {
		hint += "; a copy with a tombstone does not count at an RSE that keeps no last copies"
	}
	return command.Errorf(command.CodeTooFewCopies, "Replica %s:%s on RSE %s is not deleted: keep_copies is %d, and the good copies that would remain are %d%s",
		f.item.Scope, f.item.Name, k.element.Name, wanted, len(left.rses), hint)
}

// isNamed reports whether the command may delete the replica of an archive with this name too.
func (k *deletionConditions) isNamed(name string) bool {
	if k.named == nil {
		k.named = make(map[string]bool, len(k.c.Files))
		for _, f := range k.c.Files {
			k.named[f.Name] = true
		}
	}
	return k.named[name]
}

// remainingCopies finds up to wanted RSEs that have a good copy after a deletion at the RSE deletedAt.
type remainingCopies struct {
	search    did.CopySearch
	wanted    int
	deletedAt uint32
	rses      []uint32
	// stored has the files that are deleted or counted. It is nil below feature level 15.
	stored storedpath.Set
	// shared is set if a replica has had one of these files.
	shared bool
	// onlyLasting leaves out the copies that are disposable, and hasDisposable is set if there was one.
	onlyLasting, hasDisposable bool
}

// count adds the good copies of a file or archive. deleted says whether its replica at deletedAt goes.
func (c *remainingCopies) count(ref kv.Ref, d *did.DID, deleted bool) error {
	if i, found := d.Replica(c.deletedAt); found && deleted {
		if _, err := c.addStoredFile(ref, &d.Replicas[i]); err != nil {
			return err
		}
	}
	for i := 0; i < len(d.Replicas) && len(c.rses) < c.wanted && !d.Withdrawn; i++ {
		r := &d.Replicas[i]
		if slices.Contains(c.rses, r.RSE) || r.RSE == c.deletedAt && deleted {
			continue
		}
		counts, err := c.search.IsGood(ref, r)
		if counts {
			counts, err = c.lasts(r)
		}
		if counts {
			counts, err = c.addStoredFile(ref, r)
		}
		if err != nil {
			return err
		}
		if counts {
			c.rses = append(c.rses, r.RSE)
		}
	}
	return nil
}

// lasts returns false for a disposable copy: one with a tombstone, at an RSE that keeps no last copies.
func (c *remainingCopies) lasts(r *did.Replica) (bool, error) {
	if !c.onlyLasting || r.Tombstone == 0 {
		return true, nil
	}

	element, err := rse.SharedByID(c.search.View, r.RSE)
	if err != nil {
		return false, err
	}
	keeps, err := element.KeepsLastCopies(c.search.View)
	if err != nil {
		return false, err
	}

	c.hasDisposable = c.hasDisposable || !keeps
	return keeps, nil
}

// addStoredFile records the stored file of a replica, and reports whether no earlier replica has had it.
func (c *remainingCopies) addStoredFile(ref kv.Ref, r *did.Replica) (bool, error) {
	if c.stored == nil {
		return true, nil
	}
	element, err := rse.SharedByID(c.search.View, r.RSE)
	if err != nil {
		return false, err
	}
	path := r.Path
	if element.Deterministic {
		scope, err := kv.ScopeName(c.search.View, ref.Scope)
		if err != nil {
			return false, err
		}
		path = element.Path(scope, ref.Name)
	}
	c.search.Looks -= len(element.Protocols)
	isNew := c.stored.Add(element, path)
	c.shared = c.shared || !isNew
	return isNew, nil
}
