package migration

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// readDamage reads which replicas of the source are declared bad or, for a copy into Rucio, suspicious.
func (r *run) readDamage(ctx context.Context) error {
	queries := []client.DeclarationQuery{{State: stateBad[:1]}}
	if r.system.rucio {
		queries = append(queries, client.DeclarationQuery{State: stateSuspicious[:1], Since: time.Now().Add(-suspicionTime)})
	}
	r.declared = map[spot]string{}
	for _, query := range queries {
		for d, err := range r.source.ListDeclarations(ctx, query) {
			if err != nil {
				return sourceError(err)
			}
			if r.declared[spotOf(d)] != stateBad {
				r.declared[spotOf(d)] = d.State
			}
		}
	}
	return nil
}

// isGood reports whether movers rely on a replica of the source, and Rucio can do so too. Rucio gets the declarations of
// more days than movers heed.
func (r *run) isGood(at spot, one replica) bool {
	rse := r.owners.storages[at.rse]
	return one.state == stateAvailable && !one.distrusted && rse.Readable && !rse.Volatile && r.declared[at] != stateSuspicious
}

// interpret completes what the source tells of replicas. One that is being replaced still has its bad stored file.
func (r *run) interpret(files []client.DIDName, all replicasByFile) {
	for _, file := range files {
		for rse, one := range all[file.Name] {
			if one.state == stateCopying && r.declared[spot{file, rse}] == stateBad {
				one.state = stateBad
				all[file.Name][rse] = one
			}
		}
		if r.system.rucio {
			r.spareLast(file, all[file.Name])
		}
	}
}

// spareLast marks the replicas of a file that movers would not delete, whatever their tombstones say, because the file has no good
// copy that stays. Rucio's reaper has no such rule.
func (r *run) spareLast(file client.DIDName, replicas map[string]replica) {
	wanted, stored := r.guard != nil && len(r.guard.unmet[file]) > 0, 0
	var lastGood, lastOther time.Time // the latest tombstones that are still to come
	for rse, one := range replicas {
		kept, good := one.tombstone == "", r.isGood(spot{file, rse}, one)
		switch {
		case !one.detailed || kept && good:
			return
		case good:
			lastGood = later(lastGood, one.keptUntil())
		default:
			lastOther = later(lastOther, one.keptUntil())
		}
		if wanted = wanted || kept; one.isThere() {
			stored++
		}
	}
	wanted = wanted || stored > 1 && lastOther.After(lastGood)
	for rse, one := range replicas {
		mayBeGood := one.state == stateBad || one.state == stateUnavailable && one.tombstone == ""
		if one.isThere() && wanted && one.tombstone != "" || mayBeGood && stored == 0 {
			one.last, one.tombstone = true, ""
			replicas[rse] = one
		}
	}
}
