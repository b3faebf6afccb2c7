package migration

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// never is the expiry time of a rule or DID without a lifetime.
var never = time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC)

func endOf(expires string) time.Time {
	if expires == "" {
		return never
	}
	return parseTime(expires)
}

func earlierTime(a, b time.Time) time.Time {
	return slices.MinFunc([]time.Time{a, b}, time.Time.Compare)
}

func laterTime(a, b time.Time) time.Time {
	return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare)
}

// ruleEnds finds out when the replication rules of one server will stop protecting files from deletion, assuming
// that no user changes those rules. It caches the server's responses, and is not safe for concurrent use.
type ruleEnds struct {
	api *client.Client
	// names has the current names of RSEs by id, because Rucio's lock listings may show a renamed RSE's old name.
	// It is nil for the migration's source.
	names   map[string]string
	locks   map[string]map[client.DIDName][]string
	parents map[client.DIDName][]client.DIDName
	ends    map[client.DIDName]time.Time
	// paths caches, for a collection and one of its ancestors, the time until which the collection stays below that
	// ancestor, given the lifetimes of the collections between them.
	paths map[attachmentLink]time.Time
	// endless are the replicas that a rule is known to lock forever. listed are the pairs of dataset and rule
	// already searched for such replicas. Both are nil for the server that the migration writes to, where few
	// replicas are looked up.
	endless map[replicaID]bool
	listed  map[ruledSet]bool
}

// ruledSet pairs a dataset with the id of a replication rule on that dataset or on a container above it.
type ruledSet struct {
	dataset client.DIDName
	rule    string
}

// newSourceEnds returns a ruleEnds, which finds out when rules release files, for the Dapple that a migration
// copies from. To save requests, it looks up a rule that cannot expire for one file per dataset, not for each file.
func newSourceEnds(api *client.Client) *ruleEnds {
	e := newRuleEnds(api, nil)
	e.endless, e.listed = map[replicaID]bool{}, map[ruledSet]bool{}
	return e
}

func newRuleEnds(api *client.Client, names map[string]string) *ruleEnds {
	return &ruleEnds{
		api: api, names: names, locks: map[string]map[client.DIDName][]string{},
		parents: map[client.DIDName][]client.DIDName{}, ends: map[client.DIDName]time.Time{}, paths: map[attachmentLink]time.Time{},
	}
}

// lockEndsOfFile returns the time until which each replica of a file is locked, by RSE, and the time when the
// file's last rule ends. unmet are rules that cover the file but may hold no lock on it yet. They count too.
func (e *ruleEnds) lockEndsOfFile(ctx context.Context, file client.DIDName, unmet []*client.Rule) (locked map[string]time.Time, last time.Time, err error) {
	rules, ends, err := e.releaseTimes(ctx, file, unmet)
	if err != nil {
		return nil, last, err
	}
	// A rule with a child rule cannot end until the child has a copy of the file, so extend its end to the child's.
	// Children can form a chain, so repeat the pass once per rule.
	for range rules {
		for _, one := range rules {
			ends[one.ID] = laterTime(ends[one.ID], ends[stringOrEmpty(one.ChildID)])
		}
	}
	locked = map[string]time.Time{}
	for id, end := range ends {
		rses, err := e.lockedAt(ctx, id, file)
		if err != nil {
			return nil, last, err
		}
		for _, rse := range rses {
			locked[rse] = laterTime(locked[rse], end)
		}
		last = laterTime(last, end)
	}
	return locked, last, nil
}

// lockEndOfReplica returns the time until which rules lock a replica. A rule with a child rule cannot end until the
// child is satisfied. lockEndOfReplica assumes that this happens at once, so no child extends a lock.
func (e *ruleEnds) lockEndOfReplica(ctx context.Context, at replicaID) (last time.Time, err error) {
	if e.endless[at] {
		return never, nil
	}
	_, ends, err := e.releaseTimes(ctx, at.file, nil)
	if err != nil {
		return last, err
	}
	for id, end := range ends {
		rses, err := e.lockedAt(ctx, id, at.file)
		if err != nil {
			return last, err
		}
		if slices.Contains(rses, at.rse) {
			last = laterTime(last, end)
		}
	}
	return last, nil
}

// releaseTimes returns the rules that lock a file, followed by those in unmet, which cover the file but may hold no
// lock on it yet. ends has the time at which each of these rules stops protecting the file, by rule id.
func (e *ruleEnds) releaseTimes(ctx context.Context, file client.DIDName, unmet []*client.Rule) (rules []*client.Rule, ends map[string]time.Time, err error) {
	locking, err := client.Collect(e.api.RulesOfFile(ctx, file))
	if err != nil && !errors.Is(err, client.ErrNotFound) {
		return nil, nil, err
	}
	for i := range locking {
		rules = append(rules, &locking[i])
	}
	rules, ends = append(rules, unmet...), map[string]time.Time{}
	for _, one := range rules {
		if ends[one.ID], err = e.releaseTime(ctx, one, file); err != nil {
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

// noteEndless finds the replicas of the given datasets' files that the rule locks forever, and caches them in
// e.endless.
func (e *ruleEnds) noteEndless(ctx context.Context, one *client.Rule, datasets []client.DIDName) error {
	for _, dataset := range datasets {
		if e.listed[ruledSet{dataset, one.ID}] {
			continue
		}
		e.listed[ruledSet{dataset, one.ID}] = true
		end, err := e.releaseTime(ctx, one, dataset)
		if err == nil && end.Equal(never) {
			end, err = e.collectionExpiry(ctx, dataset)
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
				e.endless[replicaID{file, rse}] = true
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

// releaseTime returns the time when a rule stops protecting a file from deletion. It ignores the file's own
// lifetime, which ends all its rules alike.
func (e *ruleEnds) releaseTime(ctx context.Context, one *client.Rule, file client.DIDName) (time.Time, error) {
	top := keyOf(one).did
	end, err := e.connectedUntil(ctx, file, top)
	// A locked rule never expires, and also keeps its DID from expiring. Treat a pin, a rule that the migration
	// added to protect a replica from deletion, in the same way.
	if err != nil || one.Locked || stringOrEmpty(one.Comment) == pinComment {
		return end, err
	}
	if end = earlierTime(end, endOf(stringOrEmpty(one.ExpiresAt))); top == file {
		return end, nil
	}
	own, err := e.collectionExpiry(ctx, top)
	return earlierTime(end, own), err
}

// connectedUntil returns the time until which did stays a descendant of top, given the lifetimes of the collections
// between them. It returns the zero time if did is not below top.
func (e *ruleEnds) connectedUntil(ctx context.Context, did, top client.DIDName) (end time.Time, err error) {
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
		above, known := e.paths[attachmentLink{parent, top}]
		if !known {
			if above, err = e.connectedUntil(ctx, parent, top); err != nil {
				return end, err
			}
			e.paths[attachmentLink{parent, top}] = above
		}
		own, err := e.collectionExpiry(ctx, parent)
		if err != nil {
			return end, err
		}
		end = laterTime(end, earlierTime(above, own))
	}
	return end, nil
}

// collectionExpiry returns the expiry time of a collection, or the zero time if the collection does not exist.
func (e *ruleEnds) collectionExpiry(ctx context.Context, did client.DIDName) (time.Time, error) {
	end, known := e.ends[did]
	if known {
		return end, nil
	}
	found, err := metadataByName(e.api.MetadataOfMany(ctx, []client.DIDName{did}, client.FixedMetadata))
	if err != nil && !isUnknown(err) {
		return end, err
	}
	if one := found[did.Name]; one != nil {
		end = endOf(one.text(keyExpired))
	}
	e.ends[did] = end
	return end, nil
}
