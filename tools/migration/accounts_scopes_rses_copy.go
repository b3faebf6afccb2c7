package migration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// request is an HTTP request that changes the server that the migration copies to. path holds the segments of the
// URL path.
type request struct {
	method string
	path   []string
	body   any
}

// reference is an item of reference data: an account, scope or RSE, or something that belongs to one, such as a limit.
type reference struct {
	name string
	// value is the item's content as text, and ends is its expiry time, or "" for never. The migration compares
	// both between source and target, and tolerates a small difference in the time.
	value, ends string
	// add, update and remove change the target. Without update, the item is removed and added again. Without
	// remove, it is never removed.
	add, update, remove request
	// finish is a second request, sent after add, for an item that cannot be created completely in one request.
	finish request
	// owner names an account that must be active, not suspended, at the migration's target while this item is added
	// or updated there. It is "" if the item needs no such account.
	owner string
	// secret is set on an identity that cannot be copied, because its password or key cannot be read.
	secret bool
	// leftOut is the reason that the item is not copied, and altered the reason that it is not copied exactly.
	// noEffect explains the parts that have no effect in Dapple.
	leftOut, altered string
	noEffect         []string
	// fixed holds the item's properties that can be set only when it is created. implied is set if the server
	// creates the item by itself, together with the account or RSE that it belongs to.
	fixed   string
	implied bool
	// unknown is set if the server does not report the value. sensitive is set if the value may be a password, and
	// must not be printed.
	unknown, sensitive bool
	// partial is set if the item's value is a JSON object, and an update must send only the keys that have changed.
	// That is needed for an RSE, because Rucio turns each key that it receives into an RSE attribute.
	partial bool
	// protection rates how well the value guards stored files. The target keeps a value with a higher rating.
	protection float64
}

// String returns the value, followed by the expiry time if there is one.
func (r *reference) String() string {
	if r.ends == "" {
		return r.value
	}
	return r.value + " until " + r.ends
}

// referenceKind describes how to list one kind of reference data.
type referenceKind struct {
	kind string
	// list returns the items of one owner, which is an account or RSE, or all items if the kind has no owners.
	list func(ctx context.Context, r *run, api *client.Client, owner string) ([]reference, error)
	// owners returns the accounts or RSEs that can have such items. It is nil if the kind has no owners.
	owners func(*owners) []string
	// optional is set if a server may not support this kind of item, or may not let the migration's account list
	// it.
	optional bool
}

// referenceCopier compares and copies reference data, such as accounts, scopes and RSEs.
type referenceCopier struct{ *run }

// compareReferences compares items such as accounts, scopes and RSEs with all that belongs to them.
func (r *referenceCopier) compareReferences(ctx context.Context, kinds []referenceKind) error {
	for _, kind := range kinds {
		owners := []string{""}
		if kind.owners != nil {
			owners = kind.owners(&r.owners)
		}
		g, working := errgroup.WithContext(ctx)
		g.SetLimit(r.cfg.Clients)
		for _, owner := range owners {
			g.Go(func() error { return r.compareOwner(working, kind, owner) })
		}
		if err := g.Wait(); err != nil {
			return fmt.Errorf("%s: %w", kind.kind, err)
		}
	}
	return nil
}

func (r *referenceCopier) compareOwner(ctx context.Context, kind referenceKind, owner string) error {
	there, err := kind.list(ctx, r.run, r.source, owner)
	switch {
	case r.owners.status[owner] == accountSuspended && isUnknown(err):
		r.noteInexact(kindAccount, owner, "suspended, so the source does not tell each "+kind.kind+" of it")
		return nil
	case kind.optional && isItemRefused(err):
		r.noteUnreadable(fmt.Sprintf("%ss: %v", kind.kind, err))
		return nil
	case err != nil:
		return sourceError(err)
	}
	here, err := r.listTarget(ctx, kind, owner, len(there))
	switch {
	case errors.Is(err, errHidden):
		r.countRecords(kind.kind, int64(len(there)), 0, "", "")
		r.noteInexact(kindAccount, owner, "suspended, so the target does not tell each "+kind.kind+" of it: they are not compared")
		return nil
	case err != nil:
		return targetError(err)
	}
	r.countCompared(kind.kind, 0)
	byName, kept := map[string]*reference{}, map[string]bool{}
	for i := range here {
		byName[here[i].name] = &here[i]
	}
	for i := range there {
		kept[there[i].name] = there[i].leftOut == ""
		if err := r.compareReference(ctx, kind.kind, &there[i], byName[there[i].name]); err != nil {
			return targetError(err)
		}
	}
	for _, is := range here {
		if is.remove.method != "" && is.leftOut == "" && !kept[is.name] {
			r.queueRemoval(rankReference, removal{kind: kind.kind, item: is.name, do: func(ctx context.Context) error {
				return r.target.Call(ctx, is.remove.method, is.remove.path, is.remove.body, nil)
			}})
		}
	}
	return nil
}

// errHidden means that the target has an account, but does not list its items because the account is suspended.
var errHidden = errors.New("the account is suspended")

// listTarget lists the items of one kind that an account or RSE (owner) has at the migration's target. n is the
// number of such items at the source. The list is empty if the target lacks that account or RSE.
func (r *referenceCopier) listTarget(ctx context.Context, kind referenceKind, owner string, n int) (here []reference, err error) {
	list := func() (err error) {
		here, err = kind.list(ctx, r.run, r.target, owner)
		return err
	}
	if err = list(); r.owners.status[owner] == accountSuspended && isUnknown(err) && n > 0 {
		if r.copies {
			err = r.whileActive(ctx, owner, list)
		} else if _, missing := r.target.GetAccount(ctx, owner); missing == nil {
			return nil, errHidden
		}
	}
	if owner != "" && isUnknown(err) || kind.optional && isItemRefused(err) {
		return nil, nil
	}
	return here, err
}

// compareReference compares an item, such as an account or RSE, at the migration's source (want) with that at its
// target (is, or nil if missing). Unless the migration only compares, it also adds or updates the target's item.
func (r *referenceCopier) compareReference(ctx context.Context, kind string, want, is *reference) error {
	switch {
	case want.leftOut != "":
		r.countSkipped(kind, want.name, want.leftOut)
		return nil
	case want.implied:
		r.countCopied(kind)
		return nil
	}
	r.countCompared(kind, 1)
	r.noteReference(kind, want, is)
	changes := []request{want.add, want.finish}
	switch {
	case is == nil && want.secret:
		r.noteMissingLogin(want.name)
		r.leaveOut(kind, want.name, "passwords cannot be read")
		return nil
	case is == nil:
		r.reportDifference(Difference{Kind: kind, Item: want.name, Change: Add})
	case is.unknown || want.unknown || is.value == want.value && sameTime(is.ends, want.ends):
		return nil
	case is.protection > want.protection:
		r.noteInexact(kind, want.name+": "+is.value+" instead of "+want.value, "the target's value protects stored files better, and stays")
		return nil
	default:
		detail := is.String() + " instead of " + want.String()
		if want.sensitive {
			detail = "value"
		}
		r.reportDifference(Difference{Kind: kind, Item: want.name, Change: Update, Detail: detail})
		if want.partial {
			want.update.body = changedKeys(want.value, is.value)
		}
		if changes = []request{want.update}; want.update.method == "" {
			changes = []request{want.remove, want.add, want.finish}
		}
	}
	return r.whileActive(ctx, want.owner, func() error {
		refused, err := r.sendChanges(ctx, kind, want.name, changes...)
		if refused && is == nil {
			r.leaveOut(kind, want.name, whyRefused)
		}
		return err
	})
}

// changedKeys compares two JSON objects, and returns the members of the first whose values differ in the second.
func changedKeys(want, is string) (changed fields) {
	var old fields
	// The errors are ignored, because this package has encoded both texts as JSON.
	_, _ = json.Unmarshal([]byte(want), &changed), json.Unmarshal([]byte(is), &old)
	maps.DeleteFunc(changed, func(key string, _ json.RawMessage) bool { return changed.value(key) == old.value(key) })
	return changed
}

// noteReference records in the migration report the parts of an account, scope, RSE or related item that cannot be
// copied exactly, or that have no effect at the target.
func (r *referenceCopier) noteReference(kind string, want, is *reference) {
	if want.altered != "" {
		r.noteInexact(kind, want.name, want.altered)
	}
	if is != nil && is.fixed != want.fixed {
		r.noteInexact(kind, want.name+": "+is.fixed+" instead of "+want.fixed, "no request changes this")
	}
	if !r.system.rucio {
		for _, why := range want.noEffect {
			r.noteNoEffect(kind, want.name, why)
		}
	}
}

// sendChanges sends requests to the migration's target in order. It stops at the first refusal, and reports it. It
// sends nothing if the migration only compares source and target.
func (r *run) sendChanges(ctx context.Context, kind, name string, changes ...request) (refused bool, err error) {
	for _, change := range changes {
		if !r.copies || change.method == "" {
			continue
		}
		err := r.target.Call(ctx, change.method, change.path, change.body, nil)
		if isItemRefused(err) {
			r.reportRefusal(kind, name, err)
			return true, nil
		}
		if err != nil {
			return false, err
		}
	}
	return false, nil
}
