package migration

import (
	"context"
	"net/http"
	"slices"
)

// renameRSEs gives RSEs of the target the names that they have got at the source. Otherwise one RSE would be added and
// another one emptied, though both are the same stored files.
func (r *run) renameRSEs(ctx context.Context) error {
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
		names := twins(here[was], r.owners.storages, here)
		if len(names) != 1 || len(twins(r.owners.storages[names[0]], here, r.owners.storages)) != 1 {
			continue
		}
		r.differ(Difference{Kind: kindRSE, Item: names[0], Change: Update, Detail: "named " + was})
		changes := []request{{http.MethodPut, []string{"rses", was}, map[string]string{"name": names[0]}}}
		if r.system.rucio {
			// It changes no rule whose expression selects nothing. The attribute is removed after the rules that name it.
			changes = append(changes, request{http.MethodPost, []string{"rses", names[0], "attr", was}, map[string]any{"value": true}})
		}
		if _, err := r.send(ctx, kindRSE, names[0], changes...); err != nil {
			return err
		}
	}
	return nil
}

// twins returns the RSEs of one side that keep files where an RSE does, and whose names the other side lacks.
func twins(rse storage, side, other storages) (names []string) {
	for name, s := range side {
		if _, both := other[name]; !both && s.Deterministic == rse.Deterministic && s.sameFile("x", rse, "x") {
			names = append(names, name)
		}
	}
	return names
}
