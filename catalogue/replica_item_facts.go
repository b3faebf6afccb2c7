package catalogue

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// An item of a write to replicas can state facts that the write does not store, such as the size of a file to delete.
// Since feature level 14, a fact that contradicts the catalogue refuses the item, and the answer names the facts that
// were neither compared nor stored.

// ignoredKeys lists the keys of the REST API that had no effect in at least one item.
type ignoredKeys []string

func (k *ignoredKeys) add(key string, ignored bool) {
	if ignored && !slices.Contains(*k, key) {
		*k = append(*k, key)
	}
}

// addUncompared adds the checksums in f of the kinds that the file d lacks.
func (k *ignoredKeys) addUncompared(f *command.NewFile, d *did.DID) {
	missing := did.ChecksumsIn(f).Missing(d)
	k.add("adler32", missing.Adler32 != "")
	k.add("md5", missing.MD5 != "")
	k.add("sha256", missing.SHA256 != "")
}

// encode returns the answer of a command that has nothing else to report.
func (k ignoredKeys) encode(v kv.View) ([]byte, error) {
	if len(k) == 0 {
		return nil, nil
	}
	level14, err := kv.Reached(v, kv.Level14)
	if err != nil {
		return nil, err
	}
	if !level14 {
		return nil, nil
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(&command.AddReport{Ignored: k})
}

// ignoredBy returns the keys of files that a planned registration does not store.
func ignoredBy(plan *replicaPlan, files []*command.NewFile) (ignored ignoredKeys) {
	for i := range plan.files {
		p := &plan.files[i]
		f := files[p.item]
		if p.isNew && f.Tombstone == 0 {
			continue
		}
		j, _ := p.d.Replica(plan.rse.ID)
		r := &p.d.Replicas[j]
		ignored.add("tombstone", f.Tombstone != 0 && f.Tombstone != lastingTombstone(r))
		ignored.add("state", f.State != 0 && command.ReplicaState(f.State) != r.State)
		ignored.add("pfn", p.pathKept)
		ignored.add("meta", !p.isNew && len(f.MetaRecord) > 0)
		ignored.addUncompared(f, p.d)
	}
	return ignored
}

// compareChange refuses a change of a replica that asks for a later tombstone, or that makes the replica available and
// contradicts the catalogue. It leaves all other refusals to changeState.
func compareChange(edits *ReplicaEdits, element *rse.RSE, f *command.ReplicaChange, ignored *ignoredKeys) error {
	r, found, err := edits.Find(element, f.Scope, f.Name)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}
	if err := checkNotPostponed(edits, r, f); err != nil {
		return err
	}
	if f.Path != "" && element.Deterministic {
		isCompared, err := kv.Reached(edits.v, kv.Level20)
		if err != nil {
			return err
		}
		ignored.add("path", !isCompared)
	}
	if command.ReplicaState(f.State) != command.StateAvailable {
		return nil
	}
	given := &command.NewFile{Scope: f.Scope, Name: f.Name, Bytes: f.GetBytes(), Adler32: f.Adler32, Md5: f.Md5, Sha256: f.Sha256, Pfn: f.Pfn}
	ignored.addUncompared(given, r.File())
	if err := cmp.Or(names.CheckChecksums(given), checkKnown(given, r.File(), f.Bytes == nil)); err != nil {
		return err
	}
	if f.Path == "" {
		return checkURL(edits.v, element, given, r.Replica.Path)
	}
	return checkURL(edits.v, element, given, r.Replica.Path, "/"+strings.TrimLeft(f.Path, "/"))
}

// checkNotPostponed refuses a change whose tombstone is later than the one that the replica will have.
func checkNotPostponed(edits *ReplicaEdits, r EditedReplica, f *command.ReplicaChange) error {
	if f.Tombstone == 0 {
		return nil
	}
	after := *r.Replica
	switch command.ReplicaState(f.State) {
	case command.StateAvailable:
		if err := clearTombstone(edits.v, &after); err != nil {
			return err
		}
	case command.StateBeingDeleted:
		after.Tombstone = cmp.Or(after.Tombstone, edits.at.Time)
	}
	if isLater(f.Tombstone, lastingTombstone(&after)) {
		return command.Errorf(command.CodeLaterTombstone, "Replica %s:%s on RSE %s would keep an earlier tombstone", f.Scope, f.Name, r.rse.Name)
	}
	return nil
}

// checkURL returns CodeFileMismatch if f has a PFN that leads to none of the paths. The first path is the one in the
// replica's record. The PFN is read as in a registration, but may also have a protocol that only reads. Since
// feature level 15, it may be any URL that the API gives out for the replica.
func checkURL(v kv.View, element *rse.RSE, f *command.NewFile, paths ...string) error {
	if f.Pfn == "" {
		return nil
	}
	schema, err := names.SchemaOf(v)
	if err != nil {
		return err
	}
	given, err := (&pathCheck{rse: element, schema: schema}).storedPath(v, f)
	switch {
	case command.CodeOf(err) == command.CodeInternal:
		return err
	case element.Deterministic && err == nil:
		return nil
	case element.Deterministic:
		given, _ = element.ReaderFor(schema).WholePathOfPFN(rse.CleanPFN(f.Pfn))
	}
	for _, path := range paths {
		if given != "" && names.PlainPath(given) == names.PlainPath(storedPathOf(element, f.Scope, f.Name, path)) {
			return nil
		}
	}
	level15, err := kv.Reached(v, kv.Level15)
	if err != nil {
		return err
	}
	for _, path := range paths {
		if level15 && element.ReaderFor(schema).HasURL(storedPathOf(element, f.Scope, f.Name, path), f.Pfn) {
			return nil
		}
	}
	return command.Errorf(command.CodeFileMismatch, "Replica %s:%s on RSE %s has the path %.512s, and not the URL %.512s",
		f.Scope, f.Name, element.Name, storedPathOf(element, f.Scope, f.Name, paths[0]), f.Pfn)
}
