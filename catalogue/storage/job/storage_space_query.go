package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// Storage is an RSE's storage whose free space a mover should query.
type Storage struct {
	RSE string
	// PFNs are the URLs of the RSE's root folder, one per protocol that can delete, the preferred one
	// first.
	PFNs []string
	// Stored is the number of bytes at the storage according to the catalogue.
	Stored uint64
}

// maxStorages is the maximum number of storages returned at once.
const maxStorages = 1000

// DueStorages returns the storages that are due for a free space query, among the RSEs of an expression
// or, if it is empty, all RSEs. Only RSEs with a minimum free space, or that may keep unlocked last copies, are ever due.
func DueStorages(v kv.View, expression string) ([]Storage, error) {
	elements, err := jobRSEs(v, kv.Stamp{}, expression)
	if err != nil {
		return nil, err
	}
	return dueStoragesAmong(v, elements)
}

func dueStoragesAmong(v kv.View, elements []*rse.RSE) ([]Storage, error) {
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
		keeping, err := isDueForAlarm(v, element, now)
		if err != nil {
			return nil, err
		}
		if !space.IsDue(now) && !keeping || len(due) == maxStorages {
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

// DueStoragesOf is like DueStorages, but returns only the storages of RSEs at which the account is the mover. The
// account cannot report about the others.
func DueStoragesOf(v kv.View, account, expression string) ([]Storage, error) {
	own, limited, err := rse.OfMover(v, account, "report free space", expression)
	if err == nil && limited {
		return dueStoragesAmong(v, own)
	}
	if err != nil && command.CodeOf(err) != command.CodeAccessDenied {
		return nil, err
	}
	return DueStorages(v, expression)
}
