package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Storage is one that is to be asked for its free space.
type Storage struct {
	RSE string
	// PFNs are the folder with all its files, by each protocol for deletions, the preferred one first.
	PFNs []string
	// Stored is the number of bytes at the storage according to the catalogue.
	Stored uint64
}

// maxStorages is the maximum number of storages returned at once.
const maxStorages = 1000

// DueStorages returns the storages of an expression, all if it is empty, whose free space decides what is deleted, and that
// no mover has asked lately.
func DueStorages(v kv.View, expression string) ([]Storage, error) {
	elements, err := jobRSEs(v, kv.Stamp{}, expression)
	if err != nil {
		return nil, err
	}
	return dueAmong(v, elements)
}

func dueAmong(v kv.View, elements []*rse.RSE) ([]Storage, error) {
	_, now, err := kv.Clock(v)
	if err != nil {
		return nil, err
	}
	due := []Storage{}
	for _, element := range elements {
		space, err := rse.SpaceOf(v, element.ID, now)
		if err != nil {
			return nil, err
		}
		if !space.IsDue(now) || len(due) == maxStorages {
			continue
		}
		s := Storage{RSE: element.Name, PFNs: []string{}}
		for _, p := range element.ProtocolsFor(rse.OperationDelete, rse.DomainAll) {
			s.PFNs = append(s.PFNs, p.PFN(""))
		}
		if s.Stored, err = rse.StoredBytes(v, element.ID); err != nil {
			return nil, err
		}
		due = append(due, s)
	}
	return due, nil
}

// DueStoragesOf is DueStorages for an account. The mover of some RSEs gets only their storages, since it cannot report about others.
func DueStoragesOf(v kv.View, account, expression string) ([]Storage, error) {
	own, limited, err := rse.OfMover(v, account, "report free space", expression)
	if err == nil && limited {
		return dueAmong(v, own)
	}
	if err != nil && command.CodeOf(err) != command.CodeAccessDenied {
		return nil, err
	}
	return DueStorages(v, expression)
}
