package job

import (
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// AwaitsResumption reports whether the copy of a file to an RSE must wait, because deletions are paused and the
// catalogue expects a stored file at its destination. That file may be newer than the catalogue knows.
func AwaitsResumption(v kv.View, element *rse.RSE, file kv.Ref) (bool, error) {
	paused, err := kv.DeletionsPaused(v)
	if err != nil {
		return false, err
	}
	if !paused {
		return false, nil
	}

	d, err := did.MustLoad(v, file)
	if err != nil {
		return false, err
	}
	i, found := d.Replica(element.ID)
	if !found {
		return false, nil
	}
	if d.Replicas[i].Claimant != 0 { // a stranger says that its file is there
		return true, nil
	}

	isRepair, err := hasBadFile(v, element.ID, file)
	if err != nil {
		return false, err
	}
	if isRepair {
		return true, nil
	}

	path := d.Replicas[i].Path
	if element.Deterministic {
		name, err := did.NameOf(v, kv.ScopeNames{}, file)
		if err != nil {
			return false, err
		}
		path = element.Path(name.Scope, name.Name)
	}
	return trash.LiesAt(v, element.ID, path)
}

// hasBadFile reports whether a replica is declared bad, unless a storage check has declared it because its file is missing.
func hasBadFile(v kv.View, element uint32, file kv.Ref) (bool, error) {
	keys, err := did.DeclarationKeys(v, command.BadStateBad, element, file)
	if err != nil {
		return false, err
	}
	if len(keys) == 0 {
		return false, nil
	}

	latest, err := did.MustLoadBadReplica(v, keys[len(keys)-1])
	if err != nil {
		return false, err
	}
	finding, _, _ := strings.Cut(latest.Reason, ":")
	return finding != command.ReasonMissing, nil
}

// isWithheld is AwaitsResumption for a lease. Below feature level 20, the copy is leased, and the node omits it from its
// response.
func (l *copyLease) isWithheld(element *rse.RSE, file kv.Ref) (bool, error) {
	if !l.withholds {
		return false, nil
	}
	return AwaitsResumption(l.tx, element, file)
}

// withholdsCopies reports whether leases must skip the copies that would replace a file.
func withholdsCopies(v kv.View) (bool, error) {
	level20, err := kv.Reached(v, kv.Level20)
	if err != nil {
		return false, err
	}
	if !level20 {
		return false, nil
	}
	return kv.DeletionsPaused(v)
}
