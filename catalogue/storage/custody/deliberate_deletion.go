package custody

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
)

// Hold says why the deliberate deletion of a dataset leaves one of its files unmarked.
type Hold int

// The holds on a file. If several apply, HoldOn returns the first.
const (
	NotHeld Hold = iota
	// HeldByOwner means that the deleting account neither owns nor administers the file.
	HeldByOwner
	HeldByDataset
	HeldByOwnRule
	// HeldByReplica means that a replica is permanent or lies in a catalogued folder, or that the file outlives its rules.
	HeldByReplica
	// HeldByContent means that the file is an archive of other files, or is withdrawn for new content.
	HeldByContent
	// HeldAsCache means that the dataset spares its replicas. HoldOn leaves that question to SparesReplicas.
	HeldAsCache
)

// Deleter is an account that has stated a deliberate deletion.
type Deleter struct {
	id      uint32
	name    string
	isAdmin bool
}

// NewDeleter returns the Deleter for the account with a number.
func NewDeleter(v kv.View, id uint32) (*Deleter, error) {
	name, err := kv.AccountName(v, id)
	if err != nil {
		return nil, err
	}

	isAdmin, err := account.IsAdmin(v, name)
	return &Deleter{id: id, name: name, isAdmin: isAdmin}, err
}

// Administers reports whether the account is an administrator, or owns a file or its scope. owner is the file's account.
func (d *Deleter) Administers(v kv.View, file kv.Ref, owner uint32) (bool, error) {
	if d.isAdmin || owner == d.id {
		return true, nil
	}
	return ownsScope(v, d.name, file.Scope)
}

// HoldOn returns what holds a file of a deleted dataset. isShared says whether the file stays in another dataset.
//
// Locks do not count, because ending rules release them in later commands. A rule that goes on reaches the file only
// through another dataset, or is on the file itself.
func (d *Deleter) HoldOn(v kv.View, ref kv.Ref, file *did.DID, isShared bool) (Hold, error) {
	administers, err := d.Administers(v, ref, file.Account)
	if err != nil {
		return 0, err
	}

	switch {
	case !administers:
		return HeldByOwner, nil
	case isShared:
		return HeldByDataset, nil
	}
	return HoldOfFile(v, file)
}

// HoldOfFile returns what holds a file, whoever deletes its datasets.
func HoldOfFile(v kv.View, file *did.DID) (Hold, error) {
	isCatalogued, err := isInCataloguedFolder(v, file)
	if err != nil {
		return 0, err
	}

	switch {
	case file.Ruled:
		return HeldByOwnRule, nil
	case isCatalogued, file.Lasting, HasPermanentReplica(file):
		return HeldByReplica, nil
	case file.Archive, file.Withdrawn:
		return HeldByContent, nil
	}
	return NotHeld, nil
}

// SparesReplicas reports whether a collection has the metadata purge_replicas=false, which asks that its deletion leaves
// the replicas of its files.
func SparesReplicas(v kv.View, ref kv.Ref, collection *did.DID) (bool, error) {
	meta, err := did.LoadMetadata(v, ref, collection)
	purges, _ := did.FindMetadata(meta, "purge_replicas")
	return purges == "false", err
}

// HasPermanentReplica reports whether any replica of a file is permanent.
func HasPermanentReplica(d *did.DID) bool {
	return slices.ContainsFunc(d.Replicas, func(r did.Replica) bool { return IsPermanent(&r) })
}

func isInCataloguedFolder(v kv.View, d *did.DID) (bool, error) {
	for i := range d.Replicas {
		element, err := rse.SharedByID(v, d.Replicas[i].RSE)
		if err != nil {
			return false, err
		}
		if inPlace, _ := element.Attribute(rseattr.InPlace); inPlace == "true" {
			return true, nil
		}
	}
	return false, nil
}
