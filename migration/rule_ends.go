package migration

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// never is the end of a rule or DID without a lifetime.
var never = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

func endOf(expires string) time.Time {
	if expires == "" {
		return never
	}
	return parseTime(expires)
}

func earlier(a, b time.Time) time.Time {
	return slices.MinFunc([]time.Time{a, b}, time.Time.Compare)
}

func later(a, b time.Time) time.Time {
	return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare)
}

// ruleEnds finds out when the rules of one server release files, unless users change them. It caches the server's responses, and is
// not safe for concurrent use.
type ruleEnds struct {
	api *client.Client
	// names has the names of RSEs by id, or is nil.
	names   map[string]string
	locks   map[string]map[client.DIDName][]string
	parents map[client.DIDName][]client.DIDName
	ends    map[client.DIDName]time.Time
}

func newRuleEnds(api *client.Client, names map[string]string) *ruleEnds {
	return &ruleEnds{
		api: api, names: names, locks: map[string]map[client.DIDName][]string{},
		parents: map[client.DIDName][]client.DIDName{}, ends: map[client.DIDName]time.Time{},
	}
}

// of returns until when the replicas of a file are locked, by RSE, and when the last rule of the file ends. unmet are further rules of
// the file, which may have no lock on it.
func (e *ruleEnds) of(ctx context.Context, file client.DIDName, unmet []client.Rule) (locked map[string]time.Time, last time.Time, err error) {
	rules, err := collect(e.api.RulesOfFile(ctx, file))
	if err != nil && !errors.Is(err, client.ErrNotFound) {
		return nil, last, err
	}
	rules = append(rules, unmet...)
	ends := map[string]time.Time{}
	for i := range rules {
		if ends[rules[i].ID], err = e.ofRule(ctx, &rules[i], file); err != nil {
			return nil, last, err
		}
	}
	for range rules { // a rule stays until its child has the file, and that child may have a child
		for _, one := range rules {
			ends[one.ID] = later(ends[one.ID], ends[text(one.ChildID)])
		}
	}
	locked = map[string]time.Time{}
	for id, end := range ends {
		rses, err := e.lockedAt(ctx, id, file)
		if err != nil {
			return nil, last, err
		}
		for _, rse := range rses {
			locked[rse] = later(locked[rse], end)
		}
		last = later(last, end)
	}
	return locked, last, nil
}

// lockedAt returns the RSEs at which a rule locks a file.
func (e *ruleEnds) lockedAt(ctx context.Context, id string, file client.DIDName) ([]string, error) {
	if e.locks[id] == nil {
		locks, err := locksOf(ctx, e.api, id, e.names)
		if err != nil {
			return nil, err
		}
		e.locks[id] = map[client.DIDName][]string{}
		for at := range locks {
			e.locks[id][at.file] = append(e.locks[id][at.file], at.rse)
		}
	}
	return e.locks[id][file], nil
}

// ofRule returns when a rule releases a file. The lifetime of the file itself does not count, because it ends all rules alike.
func (e *ruleEnds) ofRule(ctx context.Context, one *client.Rule, file client.DIDName) (time.Time, error) {
	top := keyOf(one).did
	end, err := e.below(ctx, file, top)
	if err != nil || one.Locked || text(one.Comment) == pinComment { // a locked rule keeps its DID too
		return end, err
	}
	if end = earlier(end, endOf(text(one.ExpiresAt))); top == file {
		return end, nil
	}
	own, err := e.ofCollection(ctx, top)
	return earlier(end, own), err
}

// below returns until when the collections between a DID and another one connect them, or the zero time if none do.
func (e *ruleEnds) below(ctx context.Context, did, top client.DIDName) (end time.Time, err error) {
	if did == top {
		return never, nil
	}
	parents, known := e.parents[did]
	if !known {
		if parents, err = parentsOf(ctx, e.api, did); err != nil {
			return end, err
		}
		e.parents[did] = parents
	}
	if slices.Contains(parents, top) {
		return never, nil
	}
	for _, parent := range parents {
		above, err := e.below(ctx, parent, top)
		if err != nil {
			return end, err
		}
		own, err := e.ofCollection(ctx, parent)
		if err != nil {
			return end, err
		}
		end = later(end, earlier(above, own))
	}
	return end, nil
}

// ofCollection returns when a collection expires, or the zero time if it is gone.
func (e *ruleEnds) ofCollection(ctx context.Context, did client.DIDName) (time.Time, error) {
	end, known := e.ends[did]
	if known {
		return end, nil
	}
	found, err := byName(e.api.MetadataOfMany(ctx, []client.DIDName{did}, client.FixedMetadata))
	if err != nil && !isUnknown(err) {
		return end, err
	}
	if one := found[did.Name]; one != nil {
		end = endOf(one.text(keyExpired))
	}
	e.ends[did] = end
	return end, nil
}
