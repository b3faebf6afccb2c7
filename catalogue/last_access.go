package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// accessPrecision is the minimum age of the stored access time, in microseconds, before a newer one replaces it.
	accessPrecision = 60 * 1_000_000
	// datasetsPerAccess is the maximum number of datasets that are marked as read when one of their files is read.
	datasetsPerAccess = 10
)

// NoteAccess executes command.NoteAccess: it stores when replicas and datasets were last read. Reading a file
// also marks its datasets as read. Unknown DIDs and replicas are skipped, because clients' access reports are
// not validated beforehand.
func NoteAccess(tx changes.Tx, at kv.Stamp, c *command.NoteAccess) ([]byte, error) {
	if at.Issuer != "" {
		return nil, command.Errorf(command.CodeAccessDenied, "the cluster itself notes accesses, not %s", at.Issuer)
	}
	for _, a := range c.Accesses {
		if err := noteAccess(tx, at, a); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func noteAccess(tx changes.Tx, at kv.Stamp, a *command.Access) error {
	ref, d, err := did.Find(tx, a.Scope, a.Name)
	switch {
	case command.CodeOf(err) == command.CodeDIDNotFound:
		return nil
	case err != nil:
		return err
	case d.Type != command.TypeFile:
		noteCollectionAccess(tx, at, ref, d)
		return nil
	}
	element, err := rse.GetShared(tx, a.Rse)
	if command.CodeOf(err) == command.CodeRSENotFound {
		return nil
	}
	if err != nil {
		return err
	}
	i, found := d.Replica(element.ID)
	if !found || !isAccessOutdated(d.Replicas[i].Accessed, at) {
		return nil
	}
	d.Replicas[i].Accessed = at.Time
	did.Put(tx, ref, d)
	datasets, err := did.FirstParents(tx, ref, d, kv.Ref{}, datasetsPerAccess)
	if err != nil {
		return err
	}
	for _, dataset := range datasets {
		record, err := did.MustLoad(tx, dataset)
		if err != nil {
			return err
		}
		noteCollectionAccess(tx, at, dataset, record)
	}
	return nil
}

func noteCollectionAccess(tx changes.Tx, at kv.Stamp, ref kv.Ref, d *did.DID) {
	if isAccessOutdated(d.Accessed, at) {
		d.Accessed = at.Time
		did.Put(tx, ref, d)
	}
}

func isAccessOutdated(last int64, at kv.Stamp) bool {
	return last == 0 || at.Time-last >= accessPrecision
}
