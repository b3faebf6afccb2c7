package migration

import (
	"context"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

const kindCollection = "collection"

// collectionCopier compares and copies datasets and containers with their metadata and contents.
type collectionCopier struct {
	*run
	// closing holds the containers that are closed at the source but still open at the target. They are closed
	// once all contents are copied.
	closing syncMap[client.DIDName, *contentDiff]
}

// compareCollections compares the datasets and containers of a scope with their metadata. Their contents are
// compared later, when every DID that they may hold exists.
func (r *collectionCopier) compareCollections(ctx context.Context, scope string) error {
	return r.compareDIDs(ctx, scope, "collection", r.compareCollectionBatch, r.removeCollections)
}

func (r *collectionCopier) compareCollectionBatch(ctx context.Context, dids []client.DIDName) error {
	there, here, err := fromBoth(ctx, r.run, func(ctx context.Context, api *client.Client) (metadata, error) {
		return r.readMetadata(ctx, api, dids, true)
	})
	if err != nil {
		return err
	}
	var (
		missing []client.NewDID
		changes []*metadataChange
		added   = map[string]bool{}
		left    = map[string]string{}
	)
	for _, did := range dids {
		from, to := there.fixed[did.Name], here.fixed[did.Name]
		if err := r.noteIfExpired(ctx, did, from.text(keyExpired)); err != nil {
			return err
		}
		switch {
		case from == nil:
			r.leaveOut(kindCollection, nameOf(did), whyDeleted)
			continue
		case r.ended.has(did): // the collection has expired, but Rucio lists it until a daemon removes it
			r.leaveOut(kindCollection, nameOf(did), whyEnded)
			if left[did.Name] = whyEnded; to != nil {
				r.removeCollection(did)
			}
			continue
		case to == nil:
			added[did.Name] = true
			r.reportDifference(Difference{Kind: kindCollection, Item: nameOf(did), Change: Add})
			missing = append(missing, r.newCollection(did, from))
			if !r.copies {
				left[did.Name] = whyMissing
			}
		}
		r.noteUnchangeable(kindCollection, did, from, to)
		if change := r.compareMetadata(did, there, here, nil); change != nil {
			changes = append(changes, change)
		}
	}
	r.countCompared(kindCollection, len(dids))
	if r.copies {
		if err := r.addCollections(ctx, missing, left); err != nil {
			return targetError(err)
		}
	}
	for _, did := range dids {
		r.countUserMetadata(did, there, left[did.Name])
	}
	changes = slices.DeleteFunc(changes, func(c *metadataChange) bool { return left[c.Name] != "" })
	return targetError(r.setMetadata(ctx, kindCollection, added, changes))
}

func (r *collectionCopier) newCollection(did client.DIDName, from fields) client.NewDID {
	meta := r.historyOfNewDID(from)
	// Clear is_new, so that Rucio's subscriptions skip the collection. The source's subscriptions have already
	// created their rules, and the run copies those rules.
	if r.system.rucio {
		meta["is_new"] = nil
	}
	return client.NewDID{
		Scope: did.Scope, Name: did.Name, Type: from.text("did_type"), Monotonic: from.isTrue("monotonic"), Account: from.text("account"), Meta: meta,
	}
}

// addCollections adds collections to the target. It stores the reason for each refused one in the map left, by name.
func (r *collectionCopier) addCollections(ctx context.Context, missing []client.NewDID, left map[string]string) error {
	return sendBisecting(missing, func(some []client.NewDID) error {
		add := func() error { return r.target.AddDIDs(ctx, some) }
		err := add()
		if len(some) == 1 && isItemRefused(err) && r.owners.status[some[0].Account] == accountSuspended {
			err = r.whileActive(ctx, some[0].Account, add)
		}
		if len(some) == 1 && isItemRefused(err) {
			// The target has refused the collection, perhaps because its owner's account no longer exists. Retry
			// without an owner.
			some[0].Account = ""
			err = add()
		}
		return err
	}, func(did client.NewDID, err error) {
		left[did.Name] = whyRefused
		r.reportRefusedAdd(kindCollection, did.Scope+":"+did.Name, err)
	})
}

func (r *collectionCopier) removeCollections(ctx context.Context, gone []client.DIDName) error {
	here, err := r.readMetadata(ctx, r.target, gone, false)
	for _, did := range gone {
		if !hasEnded(here.fixed[did.Name].text(keyExpired)) {
			r.removeCollection(did)
		} else if r.guard != nil {
			// The source no longer has this collection, and it has already expired at the target, a Rucio server.
			// Rucio removes it once its rules are unlocked, which may delete files. So queue it like any other
			// removal, for the migration's check against unintended deletions.
			r.queueWithRemovals(rankCollection, r.collectionRemoval(did))
		}
	}
	return targetError(err)
}

func (r *collectionCopier) removeCollection(did client.DIDName) {
	r.queueRemoval(rankCollection, r.collectionRemoval(did))
}

func (r *collectionCopier) collectionRemoval(did client.DIDName) removal {
	return removal{
		kind: kindCollection, item: nameOf(did), did: did,
		do: func(ctx context.Context) error {
			// Clear the DID's purge_replicas key, so that its replicas are not deleted at once. Rucio's
			// undertaker, the daemon that removes expired DIDs, uses that key instead of the setting of the DID's
			// rules.
			if r.guard.keepsCache(nameOf(did)) || r.origin.isRucioAPI() {
				if err := r.target.SetMetadata(ctx, did, map[string]any{"purge_replicas": false}); err != nil {
					return err
				}
			}
			return r.target.SetLifetime(ctx, did, new(-time.Second))
		},
		keep: func(ctx context.Context) error { return r.target.SetLifetime(ctx, did, nil) },
	}
}
