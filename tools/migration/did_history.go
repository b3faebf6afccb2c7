package migration

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// The metadata keys with a DID's timestamps and access count, which this package calls its history. Not every
// server that a migration copies to can store all of them.
const (
	keyCreated  = "created_at"
	keyUpdated  = "updated_at"
	keyClosed   = "closed_at"
	keyAccessed = "accessed_at"
	keyAccesses = "access_cnt"
)

// historyOfNewDID returns the history keys (times and access counts) to send when creating a DID. closed_at is set
// later, because a new collection is open.
func (r *run) historyOfNewDID(from fields) map[string]any {
	past := r.compareHistory(from, fields{})
	delete(past, keyClosed)
	return past
}

// compareHistory returns the timestamps and the access count of a DID, by metadata key, that the migration's target
// (to) must set to match its source (from). A later access time or a higher access count at the target is kept.
func (r *run) compareHistory(from, to fields) map[string]any {
	past := map[string]any{}
	for _, key := range [...]string{keyCreated, keyUpdated, keyClosed} {
		switch at, is := from.text(key), to.text(key); {
		case sameTime(at, is):
		case isSafelyPast(at):
			past[key] = at
		// The source's timestamp is so recent that the target could refuse it as a future time. Send a slightly
		// earlier one that is within the comparison's tolerance. Otherwise the target would keep its old timestamp,
		// and a later comparison would report a difference.
		case r.copies && is != "":
			if near := time.Now().Add(-timeTolerance / 2).UTC().Format(timeLayouts[0]); sameTime(at, near) {
				past[key] = near
			}
		}
	}
	if at := from.text(keyAccessed); isSafelyPast(at) && parseTime(at).Sub(parseTime(to.text(keyAccessed))) >= timeTolerance {
		past[keyAccessed] = at
	}
	if n := from.countOf(keyAccesses); n > to.countOf(keyAccesses) {
		past[keyAccesses] = n
	}
	maps.DeleteFunc(past, func(key string, _ any) bool { return !slices.Contains(r.system.historyKeys, key) })
	return past
}

// isSafelyPast reports whether a timestamp is over half a minute old, so that a migration target with a slightly
// slow clock does not refuse it as a future time. A newer timestamp need not be copied: the target then uses its
// current time, which is within the tolerance of later comparisons.
func isSafelyPast(at string) bool { return at != "" && time.Since(parseTime(at)) > timeTolerance/2 }

// countOf returns the integer value of a key, or 0 if there is none.
func (f fields) countOf(key string) (n int64) {
	if json.Unmarshal(f[key], &n) != nil {
		return 0
	}
	return n
}

// compareHistories compares the history keys (times and access counts) of a scope's collections. It runs after all
// other changes to them, because each change sets updated_at, and closing sets closed_at.
func (r *collectionCopier) compareHistories(ctx context.Context, scope string) error {
	list, err := listNames(ctx, r.source, scope, "collection")
	if err != nil {
		return sourceError(err)
	}
	defer list.close()
	return r.eachBatch(ctx, list, scope, batchSize, r.compareHistoryBatch)
}

func (r *collectionCopier) compareHistoryBatch(ctx context.Context, dids []client.DIDName) error {
	there, here, err := fromBoth(ctx, r.run, func(ctx context.Context, api *client.Client) (metadata, error) {
		return r.readMetadata(ctx, api, dids, false)
	})
	if err != nil {
		return err
	}
	var changes []*metadataChange
	for _, did := range dids {
		from, to := there.fixed[did.Name], here.fixed[did.Name]
		if from == nil || to == nil || r.ended.has(did) {
			continue
		}
		past := r.compareHistory(from, to)
		// Do not copy the time of closing if the target has never closed the collection. The source can still have
		// that time, if the collection was closed and reopened there.
		if to.text(keyClosed) == "" {
			delete(past, keyClosed)
		}
		if len(past) > 0 {
			changes = append(changes, newMetadataChange(did, past, nil))
		}
	}
	return targetError(r.setMetadata(ctx, kindCollection, nil, changes))
}

// historyOfFile returns the history keys (times and access counts) to update for an existing file. A new file gets
// them when it is created.
func (r *fileCopier) historyOfFile(from, to fields) map[string]any {
	if to == nil {
		return nil
	}
	return r.compareHistory(from, to)
}

// keepUpdateTime adds the source's updated_at to a metadata change, so that the change does not set it to the current time.
func (r *fileCopier) keepUpdateTime(c *metadataChange, from fields) {
	if at := from.text(keyUpdated); !r.system.rucio && isSafelyPast(at) {
		c.Meta[keyUpdated] = at
	}
}
