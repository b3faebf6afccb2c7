package migration

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// readSourceDeclarations reads which replicas have been declared bad in the migration's source catalogue. If the
// target is Rucio, it also reads those recently declared suspicious.
func (r *run) readSourceDeclarations(ctx context.Context) error {
	queries := []client.DeclarationQuery{{State: stateBad[:1]}}
	if r.system.rucio {
		queries = append(queries, client.DeclarationQuery{State: stateSuspicious[:1], Since: time.Now().Add(-suspicionTime)})
	}
	r.declared = map[replicaID]string{}
	for _, query := range queries {
		for d, err := range r.source.ListDeclarations(ctx, query) {
			if err != nil {
				return sourceError(err)
			}
			if r.declared[replicaOf(d)] != stateBad {
				r.declared[replicaOf(d)] = d.State
			}
		}
	}
	return nil
}

// isGoodCopy reports whether a replica in the source catalogue is available, trusted, not declared suspicious, and
// at a readable RSE that is not volatile. Dapple's movers ignore old declarations of suspicion, but here even
// those count, because the migration copies them to Rucio.
func (r *run) isGoodCopy(at replicaID, one replica) bool {
	rse := r.owners.storages[at.rse]
	return one.state == stateAvailable && !one.distrusted && rse.Readable && !rse.Volatile && r.declared[at] != stateSuspicious
}

// annotateReplicas adjusts the replicas that were read from the source catalogue. A replica that was declared bad
// and is being repaired gets the state BAD instead of COPYING, because its stored file is still bad. In a
// migration to Rucio, annotateReplicas also marks the replicas that must be kept because they are a file's last
// copies.
func (r *run) annotateReplicas(files []client.DIDName, all replicasByFile) {
	for _, file := range files {
		for rse, one := range all[file.Name] {
			if one.state == stateCopying && r.declared[replicaID{file, rse}] == stateBad {
				one.state = stateBad
				all[file.Name][rse] = one
			}
		}
		if r.system.rucio {
			r.markLastCopies(file, all[file.Name])
		}
	}
}

// markLastCopies marks the replicas that movers would keep despite their tombstones, because no good copy of
// the file would remain. Rucio's reaper has no such protection.
func (r *run) markLastCopies(file client.DIDName, replicas map[string]replica) {
	wanted, stored := r.guard != nil && len(r.guard.unmet[file]) > 0, 0
	// A tombstone is the time from which a replica may be deleted. lastGood is the latest future tombstone among
	// the file's good copies, and lastOther the latest among its other replicas.
	var lastGood, lastOther time.Time
	for rse, one := range replicas {
		kept, good := one.tombstone == "", r.isGoodCopy(replicaID{file, rse}, one)
		switch {
		case !one.detailed || kept && good:
			return
		case good:
			lastGood = laterTime(lastGood, one.keptUntil())
		default:
			lastOther = laterTime(lastOther, one.keptUntil())
		}
		if wanted = wanted || kept; one.isStored() {
			stored++
		}
	}
	wanted = wanted || stored > 1 && lastOther.After(lastGood)
	for rse, one := range replicas {
		mayBeGood := one.state == stateBad || one.state == stateUnavailable && one.tombstone == ""
		if one.isStored() && wanted && one.tombstone != "" || mayBeGood && stored == 0 {
			one.last, one.tombstone = true, ""
			replicas[rse] = one
		}
	}
}
