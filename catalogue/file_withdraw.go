package catalogue

import (
	"maps"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/internal/custody"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/attrname"
	"github.com/dapple-catalogue/dapple/internal/catalogue/trash"
)

// Since feature level 11, the content of a file can be replaced. An administrator first withdraws the file: rules release it,
// so that its copies can go to the trash. Then one registration or restore replaces the content. The file keeps its
// metadata and datasets throughout.

// takeAvailability handles an administrator's change of the metadata key "availability". WITHDRAWN releases the file
// from its rules, so that its content can be replaced, and AVAILABLE undoes that. It returns the other keys.
func (c *didChanges) takeAvailability(d *changedDID, set map[string]string) (rest map[string]string, err error) {
	if set["availability"] == "" || d.did.Type != command.TypeFile {
		return set, nil
	}
	if reached, err := kv.Reached(c.v, kv.Level11); err != nil || !reached {
		return set, err
	}
	if admin, err := account.IsAdmin(c.v, c.at.Issuer); err != nil || !admin {
		return set, err
	}
	value, _ := did.TextOf(set["availability"])
	if value != did.Withdrawn && value != "AVAILABLE" {
		return nil, command.Errorf(command.CodeInvalidMetadata, "the metadata key 'availability' must be %s or AVAILABLE", did.Withdrawn)
	}
	withdraws := value == did.Withdrawn
	if withdraws {
		if err := c.checkWithdrawable(d); err != nil {
			return nil, err
		}
	}
	if d.did.Withdrawn != withdraws {
		d.did.Withdrawn, d.rejoins = withdraws, true
		c.markChanged(d)
	}
	rest = maps.Clone(set)
	delete(rest, "availability")
	return rest, nil
}

// checkWithdrawable returns an error if the content of a file must not change.
func (c *didChanges) checkWithdrawable(d *changedDID) error {
	fixed := d.did.Lost || d.did.Ruled || d.did.Archive || d.did.Constituent
	parents, err := c.parentsOf(d)
	for i := 0; i < len(parents) && err == nil; i++ {
		var parent *changedDID
		parent, err = c.mustLoadDID(parents[i])
		fixed = fixed || err == nil && (parent.did.Monotonic || !parent.did.Open)
	}
	if err == nil && fixed {
		err = command.Errorf(command.CodeUnsupportedOperation, "'%s' cannot be withdrawn: it is lost, is an archive or in one, "+
			"has a rule of its own, or is in a closed or monotonic dataset", d.ref.Name)
	}
	return err
}

// IsReplaceable reports whether a file's content may be replaced now. An administrator must have withdrawn the
// file, which releases it from its rules. Its only replicas must be unlocked ones at RSEs with the attribute
// in_place: existing folders whose files were registered without being copied. Such replicas are dropped without
// moving a file to the trash.
func IsReplaceable(v kv.View, d *did.DID) (bool, error) {
	if !d.Withdrawn || d.Availability() != did.Withdrawn {
		return false, nil
	}
	for i := range d.Replicas {
		r := &d.Replicas[i]
		element, err := rse.SharedByID(v, r.RSE)
		if err != nil {
			return false, err
		}
		if inPlace, _ := element.Attribute(attrname.InPlace); inPlace != "true" || len(r.Locks) > 0 || r.Leased {
			return false, nil
		}
	}
	return true, nil
}

// planWithdrawnFile plans to replace a file's size and checksums with those in f. An administrator must first have
// withdrawn the file (released it from its rules), and now register it again at an RSE that has it. IsReplaceable
// must also be true for the file.
func (c *planCheck) planWithdrawnFile(p *plannedFile, f *command.NewFile) error {
	if _, there := p.d.Replica(c.plan.rse.ID); !p.d.Withdrawn || !there || c.attached != nil {
		return nil
	}
	may, err := IsReplaceable(c.v, p.d)
	if may {
		may, err = account.IsAdmin(c.v, c.at.Issuer)
	}
	if err != nil || !may {
		return err
	}
	p.former = new(*p.d)
	p.d.Bytes, p.d.Adler32, p.d.MD5, p.d.SHA256, p.d.Replicas, p.d.Withdrawn = f.Bytes, f.Adler32, f.Md5, f.Sha256, nil, false
	return names.CheckChecksums(f)
}

// withdrawnLooks is the number of a file's trash entries that supersedeWithdrawnCopies examines.
const withdrawnLooks = 1000

// supersedeWithdrawnCopies marks the trashed copies of a withdrawn file's former content, once a registration gives the
// file the content of d, since feature level 14. Where last copies are kept, only a marked copy expires beside other
// content. A restore marks none, because the content that it displaces may be the newer one.
func supersedeWithdrawnCopies(tx kv.Writer, ref kv.Ref, former, d *did.DID) error {
	level14, err := kv.Reached(tx, kv.Level14)
	if err != nil {
		return err
	}
	if !level14 || hasSameContent(former, d) {
		return nil
	}
	var unmarked []*trash.Entry
	looks := withdrawnLooks
	for e, err := range trash.Named(tx, ref, 0) {
		if err != nil {
			return err
		}
		if looks--; looks < 0 {
			break
		}
		if e.IsReplica() && e.SupersededCopyOf == 0 {
			unmarked = append(unmarked, e)
		}
	}
	for _, e := range unmarked {
		was, err := trash.LoadSnapshot(tx, e.ID)
		if err != nil {
			return err
		}
		if !was.DID.Withdrawn || was.DID.Created != former.Created || !hasSameContent(was.DID, former) {
			continue
		}
		e.SupersededCopyOf = former.Created
		if err := trash.Put(tx, e); err != nil {
			return err
		}
	}
	return nil
}

// hasSameContent reports whether two records of a file have one size, and no checksums that differ.
func hasSameContent(a, b *did.DID) bool {
	return a.Bytes == b.Bytes && !custody.ChecksumsOf(a).Contradict(b)
}

// ReplaceContent removes a file's old replicas when an administrator replaces the file's content. former is the
// file's old record, which lists these replicas. d is the record with the new content, which the caller stores.
func ReplaceContent(tx changes.Tx, at kv.Stamp, ref kv.Ref, former, d *did.DID) error {
	var dropped droppedReplicas
	for _, r := range slices.Clone(former.Replicas) {
		element, err := rse.SharedByID(tx, r.RSE)
		if err == nil {
			err = dropped.drop(tx, at, element, ref, former)
		}
		if err != nil {
			return err
		}
	}
	d.Revision = tx.Note(at, changes.Change{Kind: changes.DIDChanged, Ref: ref, Key: "bytes", Value: strconv.FormatUint(d.Bytes, 10)})
	custody.ChecksumsOf(d).Note(tx, at, ref, d)
	if err := custody.ChecksumsOf(former).NoteDropped(tx, at, ref, d); err != nil {
		return err
	}
	if err := dropped.write(tx, at); err != nil {
		return err
	}
	return did.Rejoin(tx, at, ref, d, former.Bytes)
}
