package migration

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

const kindTombstone = "tombstone"

// tombstoneCopier compares and copies the tombstones of replicas.
type tombstoneCopier struct{ *run }

// newTombstone is an item of a request that sets tombstones. Tombstone is nil for none.
type newTombstone struct {
	Scope     string  `json:"scope"`
	Name      string  `json:"name"`
	RSE       string  `json:"rse"`
	Tombstone *string `json:"tombstone"`
}

func (n newTombstone) String() string { return n.Scope + ":" + n.Name + " at " + n.RSE }

// compareTombstones compares the tombstones of a scope's replicas. It runs after the rules are copied, because
// the target sets and clears tombstones when rules are removed and added.
func (r *tombstoneCopier) compareTombstones(ctx context.Context, scope string) error {
	if r.origin.isRucioAPI() && r.system.rucio {
		return nil
	}
	list, err := listNames(ctx, r.source, scope, "file")
	if err != nil {
		return sourceError(err)
	}
	defer list.close()
	return r.eachBatch(ctx, list, scope, batchSize, r.compareTombstoneBatch)
}

func (r *tombstoneCopier) compareTombstoneBatch(ctx context.Context, files []client.DIDName) error {
	there, here, err := fromBoth(ctx, r.run, func(ctx context.Context, api *client.Client) (replicasByFile, error) {
		if api == r.source && r.origin.isRucioAPI() || api != r.source && r.system.rucio {
			return nil, nil
		}
		return readDetails(ctx, api, files)
	})
	r.annotateReplicas(files, there)
	switch {
	case err != nil:
		return err
	case r.system.rucio:
		r.tombstonesToRucio(files, there)
		return nil
	}
	var changes []newTombstone
	for _, file := range files {
		for rse, is := range here[file.Name] {
			at := replicaID{file, rse}
			want, found := there[file.Name][rse]
			if there == nil {
				want, found = r.guessTombstone(at, is)
			} else if found {
				found = r.tombstoneDiffers(at, want, is)
			}
			if found {
				changes = append(changes, newTombstone{file.Scope, file.Name, rse, textOrNil(want.tombstone)})
			}
		}
	}
	if !r.copies {
		return nil
	}
	return targetError(sendBisecting(changes, func(some []newTombstone) error {
		return r.target.Call(ctx, http.MethodPut, []string{"replicas", "tombstone"}, map[string]any{"replicas": some}, nil)
	}, func(one newTombstone, err error) { r.reportRefusal(kindTombstone, one.String(), err) }))
}

// guessTombstone returns the tombstone (the mark that allows deletion) that a replica should have at the target,
// and whether to change it, for a source that does not report tombstones. The target sets tombstones by itself when
// a rule ends or a file is detached, although Rucio may keep that replica. To be safe, the replica therefore gets
// no tombstone, unless Config.UnlockedAsCache allows unlocked replicas to be evicted.
func (r *tombstoneCopier) guessTombstone(at replicaID, is replica) (want replica, changes bool) {
	want.state = is.state
	cache := r.cfg.UnlockedAsCache && is.state == stateAvailable
	// Make no replica deletable while the target may lack a rule of the source: that rule might have locked it.
	if cache && !r.lacksProtection() {
		want.tombstone = time.Now().UTC().Format(tombstoneLayout)
	}
	switch {
	case is.locked || !is.isStored():
		return want, false
	case is.tombstone == "" || is.tombstone == obsoleteTombstone:
		return want, r.tombstoneDiffers(at, want, is)
	case !cache:
		r.noteInexact(kindTombstone, at.String(), "Rucio's API does not tell whether it has this tombstone, so a copy removes it")
	}
	return want, !cache
}

// lacksProtection reports whether the migration's target catalogue may lack a rule, collection or attachment of the
// source, so that replicas which are locked at the source may be unprotected from deletion at the target.
func (t *tally) lacksProtection() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.report.Counts, func(c Count) bool {
		return (c.Kind == kindRule || c.Kind == kindAttachment || c.Kind == kindCollection) && (c.Refused > 0 || t.compares && c.Added > 0)
	})
}

const tombstoneLayout = "2006-01-02T15:04:05.000000"

// tombstoneDiffers reports whether a replica's tombstone (earliest deletion time) at the migration's target must be
// changed to match the source, and records the difference. It ignores bad replicas, which the target handles
// itself.
func (r *tombstoneCopier) tombstoneDiffers(at replicaID, want, is replica) bool {
	if want.locked && !is.locked && is.isStored() {
		r.noteInexact(kindReplica, at.String(), "locked at the source by a rule that has ended or is not copied: it has no tombstone until Rucio's cleaner has run and you copy again")
	}
	if want.tombstone == "" && is.tombstone == "" || want.state == stateBad {
		return false
	}
	r.countCompared(kindTombstone, 1)
	switch {
	case want.tombstone == is.tombstone || is.state == stateBeingDeleted:
		return false
	case is.locked:
		r.noteInexact(kindTombstone, at.String(), "a rule at the target locks the replica, so it has no tombstone")
		return false
	}
	r.reportDifference(Difference{Kind: kindTombstone, Item: at.String(), Change: Update, Detail: cmp.Or(is.tombstone, "none") + " instead of " + cmp.Or(want.tombstone, "none")})
	return true
}

// tombstonesToRucio queues requests that mark replicas at a Rucio target for immediate deletion, if they have that
// mark at the source. Rucio's API can set no other kind of tombstone, and can read none.
func (r *tombstoneCopier) tombstonesToRucio(files []client.DIDName, there replicasByFile) {
	for _, file := range files {
		if r.isMigratingBack() {
			r.guard.noteBorrowed(file, there[file.Name])
			r.guard.noteSources(file, there[file.Name])
		}
		for rse, want := range there[file.Name] {
			at := replicaID{file, rse}
			switch {
			case want.last && want.isStored():
				r.noteInexact(kindTombstone, at.String(), "left out, because the source spares the replica as the last good copy")
				r.pinRequests.add(at)
			case want.tombstone == "" || want.state == stateBeingDeleted || want.state == stateCopying:
			case want.tombstone != obsoleteTombstone:
				r.noteInexact(kindTombstone, at.String(), "Rucio's API cannot make a replica a cache: it stays, unless Rucio has or sets a tombstone itself")
			default:
				r.queueWithRemovals(rankReplica, removal{kind: kindTombstone, item: at.String(), did: file, rses: []string{rse}, do: func(ctx context.Context) error {
					err := r.setTombstone(ctx, at)
					if hasClass(err, "ReplicaIsLocked") {
						r.noteInexact(kindTombstone, at.String(), "Rucio still locks the replica; "+adviceDaemons)
						return nil
					}
					return err
				}})
			}
		}
	}
}

func textOrNil(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}
