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
	// paths has the results of below for collections, by the collection and the DID above it.
	paths map[link]time.Time
	// endless are replicas that a rule is known to lock forever. listed are the datasets and rules that it covers.
	// Both are nil for the target, of which few replicas are asked for.
	endless map[spot]bool
	listed  map[ruledSet]bool
}

// ruledSet is a dataset with the id of a rule on or above it.
type ruledSet struct {
	dataset client.DIDName
	rule    string
}

// newSourceEnds is for a Dapple. Where a rule cannot expire, it asks for one file of a dataset, and not for each.
func newSourceEnds(api *client.Client) *ruleEnds {
	e := newRuleEnds(api, nil)
	e.endless, e.listed = map[spot]bool{}, map[ruledSet]bool{}
	return e
}

func newRuleEnds(api *client.Client, names map[string]string) *ruleEnds {
	return &ruleEnds{
		api: api, names: names, locks: map[string]map[client.DIDName][]string{},
		parents: map[client.DIDName][]client.DIDName{}, ends: map[client.DIDName]time.Time{}, paths: map[link]time.Time{},
	}
}

// of returns until when the replicas of a file are locked, by RSE, and when the last rule of the file ends. unmet are further rules of
// the file, which may have no lock on it.
func (e *ruleEnds) of(ctx context.Context, file client.DIDName, unmet []*client.Rule) (locked map[string]time.Time, last time.Time, err error) {
	rules, ends, err := e.ofRules(ctx, file, unmet)
	if err != nil {
		return nil, last, err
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

// ofReplica returns until when a replica is locked, if the children of its rules get their copies at once.
func (e *ruleEnds) ofReplica(ctx context.Context, at spot) (last time.Time, err error) {
	if e.endless[at] {
		return never, nil
	}
	_, ends, err := e.ofRules(ctx, at.file, nil)
	if err != nil {
		return last, err
	}
	for id, end := range ends {
		rses, err := e.lockedAt(ctx, id, at.file)
		if err != nil {
			return last, err
		}
		if slices.Contains(rses, at.rse) {
			last = later(last, end)
		}
	}
	return last, nil
}

// ofRules returns the rules of a file followed by unmet, and by id when each releases the file.
func (e *ruleEnds) ofRules(ctx context.Context, file client.DIDName, unmet []*client.Rule) (rules []*client.Rule, ends map[string]time.Time, err error) {
	locking, err := collect(e.api.RulesOfFile(ctx, file))
	if err != nil && !errors.Is(err, client.ErrNotFound) {
		return nil, nil, err
	}
	for i := range locking {
		rules = append(rules, &locking[i])
	}
	rules, ends = append(rules, unmet...), map[string]time.Time{}
	for _, one := range rules {
		if ends[one.ID], err = e.ofRule(ctx, one, file); err != nil {
			return nil, nil, err
		}
		if e.endless != nil && ends[one.ID].Equal(never) {
			if err := e.noteEndless(ctx, one, e.parents[file]); err != nil {
				return nil, nil, err
			}
		}
	}
	return rules, ends, nil
}

// noteEndless notes the replicas that a rule locks forever through some datasets.
func (e *ruleEnds) noteEndless(ctx context.Context, one *client.Rule, datasets []client.DIDName) error {
	for _, dataset := range datasets {
		if e.listed[ruledSet{dataset, one.ID}] {
			continue
		}
		e.listed[ruledSet{dataset, one.ID}] = true
		end, err := e.ofRule(ctx, one, dataset)
		if err == nil && end.Equal(never) {
			end, err = e.ofCollection(ctx, dataset)
		}
		var files didSet
		if err == nil && end.Equal(never) {
			files, err = filesBelow(ctx, e.api, dataset)
		}
		if err != nil {
			return err
		}
		for file := range files {
			rses, err := e.lockedAt(ctx, one.ID, file)
			if err != nil {
				return err
			}
			for _, rse := range rses {
				e.endless[spot{file, rse}] = true
			}
		}
	}
	return nil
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
		above, known := e.paths[link{parent, top}]
		if !known {
			if above, err = e.below(ctx, parent, top); err != nil {
				return end, err
			}
			e.paths[link{parent, top}] = above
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
