package catalogue

import (
	"math"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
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
// archive that contains it.
func (k *deletionConditions) checkCopiesRemain(f doomedFile) error {
	wanted := int(k.c.KeepCopies)
	if wanted == 0 {
		return nil
	}
	// This search gives the verdicts of did.VerdictOn. The limits on the command's cost bound its reads.
	search := did.CopySearch{View: k.v, Now: k.at.Time, Trusts: did.Unsuspected, Looks: math.MaxInt, Adopted: true}
	var good []uint32
	count := func(ref kv.Ref, d *did.DID) error {
		for i := 0; i < len(d.Replicas) && len(good) < wanted && !d.Withdrawn; i++ {
			r := &d.Replicas[i]
			if slices.Contains(good, r.RSE) || r.RSE == k.element.ID && (ref == f.ref || k.isNamed(ref.Name)) {
				continue
			}
			isGood, err := search.IsGood(ref, r)
			if err != nil {
				return err
			}
			if isGood {
				good = append(good, r.RSE)
			}
		}
		return nil
	}
	err := count(f.ref, f.d)
	if err == nil && f.d.Constituent && len(good) < wanted {
		err = did.ScanArchiveRefs(k.v, f.ref, func(ref kv.Ref) (bool, error) {
			search.Looks--
			archive, err := did.MustLoad(k.v, ref)
			if err == nil {
				err = count(ref, archive)
			}
			return len(good) < wanted, err
		})
	}
	if err != nil {
		return err
	}
	kv.CountObjects(k.v, math.MaxInt-search.Looks)
	if len(good) < wanted {
		return command.Errorf(command.CodeTooFewCopies, "Replica %s:%s on RSE %s is not deleted: keep_copies is %d, and the good copies that would remain are %d",
			f.item.Scope, f.item.Name, k.element.Name, wanted, len(good))
	}
	return nil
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
