package migration

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// The keys that tell the past of a DID. Not every target can store all of them.
const (
	keyCreated  = "created_at"
	keyUpdated  = "updated_at"
	keyClosed   = "closed_at"
	keyAccessed = "accessed_at"
	keyAccesses = "access_cnt"
)

// history returns the past of a new DID. closed_at is set later, because a collection is open at first.
func (r *run) history(from fields) map[string]any {
	past := r.compareHistory(from, fields{})
	delete(past, keyClosed)
	return past
}

// compareHistory returns what the past of a DID at the source has that the target lacks. If the target has
// seen a later access, that stays.
func (r *run) compareHistory(from, to fields) map[string]any {
	past := map[string]any{}
	for _, key := range [...]string{keyCreated, keyUpdated, keyClosed} {
		switch at, is := from.text(key), to.text(key); {
		case sameTime(at, is):
		case isPast(at):
			past[key] = at
		case r.copies && is != "": // a later comparison would find the old time
			if near := time.Now().Add(-tolerance / 2).UTC().Format(timeLayouts[0]); sameTime(at, near) {
				past[key] = near
			}
		}
	}
	if at := from.text(keyAccessed); isPast(at) && parseTime(at).Sub(parseTime(to.text(keyAccessed))) >= tolerance {
		past[keyAccessed] = at
	}
	if n := from.count(keyAccesses); n > to.count(keyAccesses) {
		past[keyAccesses] = n
	}
	maps.DeleteFunc(past, func(key string, _ any) bool { return !slices.Contains(r.system.past, key) })
	return past
}

// isPast reports whether a time is over half a minute ago: a clock that is a little slow does not take it for the
// future, which the target refuses. New items get the current time instead, which counts as equal even if the request is slow.
func isPast(at string) bool { return at != "" && time.Since(parseTime(at)) > tolerance/2 }

// count returns a number of a DID, 0 if it has none.
func (f fields) count(key string) (n int64) {
	if json.Unmarshal(f[key], &n) != nil {
		return 0
	}
	return n
}

// compareHistories compares the past of the collections of a scope. It comes after everything that changes
// them, because each change sets updated_at, and closing one sets closed_at.
func (r *run) compareHistories(ctx context.Context, scope string) error {
	list, err := listNames(ctx, r.source, scope, "collection")
	if err != nil {
		return sourceError(err)
	}
	defer list.close()
	return r.eachBatch(ctx, list, scope, batchSize, r.compareHistoryBatch)
}

func (r *run) compareHistoryBatch(ctx context.Context, dids []client.DIDName) error {
	there, here, err := fromBoth(ctx, r, func(ctx context.Context, api *client.Client) (metadata, error) {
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
		if to.text(keyClosed) == "" { // it was opened again at the source, and has never been closed here
			delete(past, keyClosed)
		}
		if len(past) > 0 {
			changes = append(changes, newMetadataChange(did, past, nil))
		}
	}
	return targetError(r.setMetadata(ctx, kindCollection, nil, changes))
}

// pastOfFile returns the past that a file at the target lacks. A new file comes with it.
func (r *run) pastOfFile(from, to fields) map[string]any {
	if to == nil {
		return nil
	}
	return r.compareHistory(from, to)
}

// keepUpdated lets a change of a file's metadata leave the time of the last change as it is at the source.
func (r *run) keepUpdated(c *metadataChange, from fields) {
	if at := from.text(keyUpdated); r.system.keepsTimes() && isPast(at) {
		c.Meta[keyUpdated] = at
	}
}
