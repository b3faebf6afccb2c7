package query

import (
	"cmp"
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Unvouched is a replica that an untrusted account has registered, and that no mover, trusted account or owner has confirmed.
type Unvouched struct {
	did.FullName
	RSE, Claimant string
	State         command.ReplicaState
	Version       uint64
}

// UnvouchedReplicas returns the unconfirmed replicas that untrusted accounts have registered at an RSE, or at all RSEs
// if name is "".
func UnvouchedReplicas(v kv.View, name string) iter.Seq2[Unvouched, error] {
	return kv.Rows(func(yield func(Unvouched) bool) error {
		low := []byte{kv.TableClaimed}
		if name != "" {
			element, err := rse.GetShared(v, name)
			if err != nil {
				return err
			}
			low = kv.IDKey(kv.TableClaimed, element.ID)
		}
		scopes := kv.ScopeNames{}
		return v.Scan(low, kv.PrefixEnd(low), func(key, _ []byte) (bool, error) {
			u, err := unvouchedAt(v, scopes, key)
			return err == nil && yield(u), err
		})
	})
}

func unvouchedAt(v kv.View, scopes kv.ScopeNames, key []byte) (u Unvouched, err error) {
	id, rest, err := kv.ParseID(key[1:])
	if err != nil {
		return u, err
	}
	ref, err := kv.ParseRef(rest)
	if err != nil {
		return u, err
	}
	d, err := did.MustLoad(v, ref)
	if err != nil {
		return u, err
	}
	element, err := rse.SharedByID(v, id)
	i, found := d.Replica(id)
	if err != nil || !found {
		return u, cmp.Or(err, kv.ErrRecord)
	}
	r := &d.Replicas[i]
	u.RSE, u.State, u.Version = element.Name, r.State, r.Revision
	if u.Claimant, err = kv.AccountName(v, r.Claimant); err != nil {
		return u, err
	}
	u.FullName, err = did.NameOf(v, scopes, ref)
	return u, err
}

// Verification counts the replicas that are present at an RSE, by whether a trusted account has confirmed them and a
// mover has verified them.
type Verification struct {
	RSE          *rse.RSE
	Files, Bytes uint64
	// Unvouched, Verified, WithoutChecksum and Changed count the replicas that no trusted account has confirmed, that a
	// mover has verified, whose file has no checksum, and whose file was modified after it arrived.
	Unvouched, Verified, WithoutChecksum, Changed uint64
	// Oldest and Latest are the log times of the first and last verification among the verified ones, or 0.
	Oldest, Latest int64
}

func (s *Verification) add(d *did.DID, r *did.Replica) {
	s.Files++
	s.Bytes += d.Bytes
	if r.Claimant != 0 {
		s.Unvouched++
	}
	if !d.HasChecksum() {
		s.WithoutChecksum++
	}
	if r.Changed {
		s.Changed++
	}
	if r.Verified != 0 {
		s.Verified++
		s.Oldest, s.Latest = min(cmp.Or(s.Oldest, r.Verified), r.Verified), max(s.Latest, r.Verified)
	}
}

// verifications collects a Verification per RSE number. If only is not 0, no other RSE is counted.
type verifications struct {
	only uint32
	sums map[uint32]*Verification
}

func (all *verifications) add(d *did.DID) {
	for i := range d.Replicas {
		r := &d.Replicas[i]
		if !r.IsPresent() || all.only != 0 && r.RSE != all.only {
			continue
		}
		if all.sums[r.RSE] == nil {
			all.sums[r.RSE] = &Verification{}
		}
		all.sums[r.RSE].add(d, r)
	}
}

// Verifications returns the totals for each RSE that has replicas of a file or dataset, ordered by RSE name. If
// of is empty, it counts all files. If element is not "", it counts only that RSE.
func Verifications(v kv.View, element string, of did.FullName) ([]*Verification, error) {
	all := verifications{sums: map[uint32]*Verification{}}
	if element != "" {
		only, err := rse.GetShared(v, element)
		if err != nil {
			return nil, err
		}
		all.only = only.ID
	}
	err := eachRecord(v, of, all.only, all.add)
	if err != nil {
		return nil, err
	}
	rows := make([]*Verification, 0, len(all.sums))
	for id, sum := range all.sums {
		if sum.RSE, err = rse.SharedByID(v, id); err != nil {
			return nil, err
		}
		rows = append(rows, sum)
	}
	slices.SortFunc(rows, func(a, b *Verification) int { return cmp.Compare(a.RSE.Name, b.RSE.Name) })
	return rows, nil
}

// eachRecord visits the DID records of one file, or of the files in one dataset, as named by the parameter of.
// If of is empty, it visits all records. In that case, if only is not 0, it may skip files without a replica at
// that RSE.
func eachRecord(v kv.View, of did.FullName, only uint32, visit func(*did.DID)) error {
	if of == (did.FullName{}) {
		records := recordsFrom(v, kv.View.Scan)
		if only != 0 {
			records = recordsAt(v, only)
		}
		for d, err := range records {
			if err != nil {
				return err
			}
			visit(d.DID)
		}
		return nil
	}
	ref, d, err := did.Find(v, of.Scope, of.Name)
	switch {
	case err != nil:
		return err
	case d.Type == command.TypeFile:
		visit(d)
		return nil
	case d.Type == command.TypeContainer:
		return command.Errorf(command.CodeInvalidValue, "%s is a container: name a file or a dataset", of)
	}
	var file did.DID
	return did.ScanChildRefs(v, ref, func(child kv.Ref, _ command.DIDType) (bool, error) {
		found, err := did.LoadInto(v, child, &file)
		if found {
			visit(&file)
		}
		return true, err
	})
}
