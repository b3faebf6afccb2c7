package migration

import (
	"context"
	"errors"
	"net/url"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

const whyEnded = "the lifetime of the collection has ended, and the source is about to remove it"

// noteIfExpired remembers a collection in the migration's source catalogue if its expiry time, end, has passed. The
// collection is overdue if a locked rule prevents its removal, and has otherwise ended.
func (r *collectionCopier) noteIfExpired(ctx context.Context, did client.DIDName, end string) error {
	if !hasEnded(end) {
		return nil
	}
	kept, err := hasLockedRule(ctx, r.source, did)
	if kept {
		r.overdue.put(did, end)
	} else if err == nil {
		r.ended.put(did, true)
	}
	return sourceError(err)
}

func hasLockedRule(ctx context.Context, api *client.Client, did client.DIDName) (bool, error) {
	rules, err := client.Collect(client.Lines[rule](ctx, api, []string{"rules"}, url.Values{"scope": {did.Scope}, "name": {did.Name}}, nil))
	return slices.ContainsFunc(rules, func(one rule) bool { return one.Locked && one.Name == did.Name }), err
}

// suspendExpiry handles a collection that has expired in the migration's source, but is kept by a locked rule. It
// clears the collection's lifetime in the target catalogue before the migration changes its rules. Otherwise the
// target would remove the collection as soon as no rule is locked. compareOverdue restores the lifetime later.
func (r *run) suspendExpiry(ctx context.Context, did client.DIDName) error {
	if !r.overdue.has(did) {
		return nil
	}
	if err := r.target.SetLifetime(ctx, did, nil); !errors.Is(err, client.ErrNotFound) {
		return err
	}
	return nil
}

// compareOverdue copies to the target the expiry times of collections that have expired, but still exist because a
// locked rule prevents their removal. It must run after the rules are copied.
func (r *collectionCopier) compareOverdue(ctx context.Context) error {
	for did, end := range r.overdue.snapshot() {
		here, err := r.readMetadata(ctx, r.target, []client.DIDName{did}, false)
		if err != nil {
			return targetError(err)
		}
		if to := here.fixed[did.Name]; to == nil || sameTime(end, to.text(keyExpired)) {
			continue
		}
		kept, err := hasLockedRule(ctx, r.target, did)
		// Set the expiry time only if a locked rule keeps the collection at the target too. If that rule is
		// missing, the comparison of rules reports it.
		if err == nil && kept {
			err = r.setMetadata(ctx, kindCollection, nil, []*metadataChange{newMetadataChange(did, map[string]any{"lifetime": secondsUntil(end)}, nil)})
		}
		if err != nil {
			return targetError(err)
		}
	}
	return nil
}
