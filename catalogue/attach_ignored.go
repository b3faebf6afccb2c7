package catalogue

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/unicode15"
	"github.com/dapple-catalogue/dapple/command"
)

// finish checks and stores all changes. Since feature level 15, the result is a command.AddReport that names the keys
// of the children which had no effect, or nil if there are none.
func (a *attacher) finish(tx changes.Tx) ([]byte, error) {
	if err := a.checkResult(); err != nil {
		return nil, err
	}
	reports, err := kv.Reached(tx, kv.Level15)
	if err != nil {
		return nil, err
	}
	if !reports {
		return nil, a.write(tx)
	}
	for i, plan := range a.plans {
		if err := a.noteKept(plan, a.rses[i].files); err != nil {
			return nil, err
		}
	}
	payload, err := a.ignored.encode(tx)
	if err != nil {
		return nil, err
	}
	return payload, a.write(tx)
}

// noteKept adds the keys for which a registered file keeps another value. A repeated request adds none.
func (a *attacher) noteKept(plan *replicaPlan, files []*command.NewFile) error {
	for _, key := range ignoredBy(plan, files) {
		a.ignored.add(key, key != "meta")
	}
	for i := range plan.files {
		p := &plan.files[i]
		if p.isNew || slices.Contains(a.ignored, "meta") {
			continue
		}
		same, err := did.HasMetadataValues(a.v, a.at, p.ref, p.d, files[p.item].MetaRecord)
		if err != nil {
			return err
		}
		a.ignored.add("meta", !same)
	}
	return nil
}

// noteUnregistered adds the keys that only a registration stores, if an attachment registers nothing.
func (a *attacher) noteUnregistered(r *command.Attachment, parent command.DIDType) {
	if r.Rse != "" && parent == command.TypeDataset {
		return
	}
	a.ignored.add("rse", r.Rse != "")
	for _, child := range r.Children {
		f := child.GetFile()
		a.ignored.add("pfn", f.GetPfn() != "")
		a.ignored.add("state", f.GetState() != 0)
		a.ignored.add("meta", len(f.GetMetaRecord()) > 0 && parent != command.TypeFile) // an archive creates its files
	}
}

// ReportSkipped returns the result of a command that skips the files which exist: since feature level 15, a
// command.AddReport with the keys for which such a file keeps another value.
func ReportSkipped(v kv.View, at kv.Stamp, registrations []*command.AddReplicas) ([]byte, error) {
	reports, err := kv.Reached(v, kv.Level15)
	if !reports {
		return nil, err
	}
	var ignored ignoredKeys
	for _, r := range registrations {
		element, err := rse.GetShared(v, r.Rse)
		if err != nil {
			return nil, err
		}
		for _, f := range r.Files {
			if err := ignored.addSkipped(v, at, element, f); err != nil {
				return nil, err
			}
		}
	}
	return ignored.encode(v)
}

func (k *ignoredKeys) addSkipped(v kv.View, at kv.Stamp, element *rse.RSE, f *command.NewFile) error {
	ref, d, err := did.Find(v, f.Scope, f.Name)
	if command.CodeOf(err) == command.CodeDIDNotFound {
		return nil
	}
	if err != nil {
		return err
	}
	i, there := d.Replica(element.ID)
	k.add("rse", !there)
	k.add("bytes", f.Bytes != d.Bytes)
	k.add("adler32", f.Adler32 != "" && !unicode15.EqualFold(f.Adler32, d.Adler32))
	k.add("pfn", !there && f.Pfn != "")
	if there {
		mismatch := checkURL(v, element, f, d.Replicas[i].Path)
		if command.CodeOf(mismatch) == command.CodeInternal {
			return mismatch
		}
		if err := checkSkipped(v, element, f, &d.Replicas[i], mismatch != nil); err != nil {
			return err
		}
		k.add("pfn", mismatch != nil)
	}
	same, err := did.HasMetadataValues(v, at, ref, d, f.MetaRecord)
	k.add("meta", !same)
	return err
}
