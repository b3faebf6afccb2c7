package custody

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// Inherit makes another good replica of a file permanent after its permanent replica, the parameter bad, has turned
// out bad. A replica is permanent if it has no tombstone (time from which it may be deleted). No account has asked
// to delete the file, so Inherit removes the other replica's tombstone. If that replica is locked, it gets no
// tombstone when its locks end. The caller must store the file's record d.
func Inherit(tx kv.Writer, counters *rse.CounterChanges, ref kv.Ref, d *did.DID, bad *did.Replica) error {
	if bad.Tombstone != 0 || bad.Claimant != 0 || bad.Adopted {
		return nil
	}
	marks, err := kv.Reached(tx, kv.Level15)
	if err != nil {
		return err
	}
	heir := chooseSubstitute(d, marks)
	if heir == nil {
		return nil
	}
	was := *heir
	heir.Substitute = marks
	if err := inheritRegistrant(tx, bad, heir); err != nil {
		return err
	}
	if len(heir.Locks) > 0 {
		heir.Borrowed, heir.Returns = true, 0
	} else {
		heir.Tombstone, heir.Release = 0, did.Release{}
	}
	Track(tx, counters, ref, d.Bytes, &was, heir)
	return did.IndexObsolete(tx, ref, &was, heir)
}

// chooseSubstitute returns the replica of a file that is to become permanent, or nil if one is permanent already. If
// substitutes are marked, a borrowed replica needs the mark too, because the end of a rule may give it up.
func chooseSubstitute(d *did.DID, marks bool) *did.Replica {
	var heir, borrowed *did.Replica
	for i := range d.Replicas {
		r := &d.Replicas[i]
		switch {
		case !r.IsSource() || r.Adopted || r.Changed:
		case len(r.Locks) == 0 && r.Tombstone == 0:
			return nil
		case r.Borrowed && r.Returns == 0:
			if !marks || r.Substitute {
				return nil
			}
			borrowed = r
		case heir == nil, r.IsProven() && !heir.IsProven():
			heir = r
		}
	}
	return cmp.Or(borrowed, heir)
}

// inheritRegistrant makes heir an application's original in the place of a bad one, since feature level 14. It does
// nothing unless heir is at an RSE of that application.
func inheritRegistrant(v kv.View, bad, heir *did.Replica) error {
	switch reached, err := kv.Reached(v, kv.Level14); {
	case err != nil:
		return err
	case !reached, heir.Registrant != 0:
		return nil
	}
	switch original, err := IsOriginal(v, bad); {
	case err != nil:
		return err
	case !original:
		return nil
	}
	listed, err := isApplicationAt(v, bad.Registrant, heir.RSE)
	if listed {
		heir.Registrant = bad.Registrant
	}
	return err
}
