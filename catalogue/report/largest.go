package report

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Dataset is a dataset with its owner, size and times.
type Dataset struct {
	did.FullName
	Account      string
	Files, Bytes uint64
	// Created and Accessed are log times in microseconds. Accessed is 0 if it was never read.
	Created, Accessed int64

	ref     kv.Ref
	account uint32
}

// Largest returns up to limit datasets, the largest first. It considers only the datasets that p selects by scope,
// start cursor and count, so a report on a large catalogue takes several calls.
func Largest(v kv.View, p Part, limit int) ([]Dataset, Read, error) {
	var largest []Dataset
	trim := func() {
		slices.SortStableFunc(largest, func(a, b Dataset) int { return cmp.Compare(b.Bytes, a.Bytes) })
		largest = largest[:min(limit, len(largest))]
	}
	read, err := p.visitDatasets(v, func(ref kv.Ref, d *did.DID) (bool, error) {
		largest = append(largest, Dataset{
			Files: d.Length, Bytes: d.Size, Created: d.Created, Accessed: d.Accessed, ref: ref, account: d.Account,
		})
		if len(largest) >= 2*limit {
			trim()
		}
		return true, nil
	})
	if err != nil {
		return nil, read, err
	}
	trim()
	scopes := kv.ScopeNames{}
	for i := range largest {
		d := &largest[i]
		if d.FullName, err = did.NameOf(v, scopes, d.ref); err != nil {
			return nil, read, err
		}
		if d.Account, err = kv.AccountName(v, d.account); err != nil {
			return nil, read, err
		}
	}
	return largest, read, nil
}
