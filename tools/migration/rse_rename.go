package migration

import (
	"context"
	"net/http"
	"slices"
)

// renameRSEs renames the RSEs at the migration's target that were renamed at its source. Otherwise the migration
// would add an RSE with the new name and remove the replicas of the old one, although both hold the same stored
// files.
func (r *referenceCopier) renameRSEs(ctx context.Context) error {
	var old []string
	for rse, err := range r.target.ListRSEs(ctx, "") {
		if err != nil {
			return err
		}
		if !slices.Contains(r.owners.rses, rse.RSE) {
			old = append(old, rse.RSE)
		}
	}
	if len(old) == 0 {
		return nil
	}
	here, err := readStorages(ctx, r.target)
	if err != nil {
		return err
	}
	for _, was := range old {
		names := rsesAtSameStorage(here[was], r.owners.storages, here)
		if len(names) != 1 || len(rsesAtSameStorage(r.owners.storages[names[0]], here, r.owners.storages)) != 1 {
			continue
		}
		r.reportDifference(Difference{Kind: kindRSE, Item: names[0], Change: Update, Detail: "named " + was})
		changes := []request{{http.MethodPut, []string{"rses", was}, map[string]string{"name": names[0]}}}
		if r.system.rucio {
			// Rules may still select the RSE by its old name, and Rucio cannot change a rule whose expression
			// selects nothing. So add the old name as an attribute of the RSE, which such expressions match. The
			// migration removes the attribute after it has removed those rules.
			changes = append(changes, request{http.MethodPost, []string{"rses", names[0], "attr", was}, map[string]any{"value": true}})
		}
		if _, err := r.sendChanges(ctx, kindRSE, names[0], changes...); err != nil {
			return err
		}
	}
	return nil
}

// rsesAtSameStorage finds the RSEs that may be rse under another name. side holds the RSEs of one catalogue of the
// migration, and other those of the other catalogue. It returns the RSEs in side that store files at the same
// location as rse, and whose names are not in other.
func rsesAtSameStorage(rse storage, side, other storages) (names []string) {
	for name, s := range side {
		if _, both := other[name]; !both && s.Deterministic == rse.Deterministic && s.hasSameFolder(rse) {
			names = append(names, name)
		}
	}
	return names
}
