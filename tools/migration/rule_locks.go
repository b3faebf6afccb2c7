package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// A rule keeps the RSEs that it has chosen, even if attributes, quotas or availability change later. If the
// target chose RSEs again, it could choose others and move data. So a Dapple target gets each rule together with
// the locks that the rule has at the source. A Rucio target does not, because Rucio's API cannot set locks.

// chosenRSEs names the RSEs at which a rule locks one file or dataset. It is an item of the API request that sets
// the rule's locks at the migration's target.
type chosenRSEs struct {
	client.DIDName
	RSEs []string `json:"rses"`
	// Stuck is the subset of RSEs at which the source's lock is STUCK, so no transfer to them is in progress.
	Stuck []string `json:"stuck,omitempty"`
}

// lockStates has the states of a rule's locks, by DID and RSE.
type lockStates map[client.DIDName]map[string]string

// readLocks returns the locks in list that belong to the rule id, and that are at an RSE which the migration
// includes.
func (r *ruleCopier) readLocks(id string, list iter.Seq2[client.Lock, error]) (lockStates, error) {
	locks := lockStates{}
	for lock, err := range list {
		if errors.Is(err, client.ErrNotFound) { // the rule or its DID is gone
			break
		} else if err != nil {
			return nil, err
		}
		if _, copied := r.owners.storages[lock.RSE]; !copied || lock.RuleID != id {
			continue
		}
		did := client.DIDName{Scope: lock.Scope, Name: lock.Name}
		if locks[did] == nil {
			locks[did] = map[string]string{}
		}
		locks[did][lock.RSE] = lock.State
	}
	return locks, nil
}

// readLocksOfPair returns the locks of a rule at the migration's source (there) and target (here). It reads the
// locks on datasets if onDatasets is set, and otherwise those on files.
func (r *ruleCopier) readLocksOfPair(ctx context.Context, p rulePair, onDatasets bool) (there, here lockStates, err error) {
	return fromBoth(ctx, r.run, func(ctx context.Context, api *client.Client) (lockStates, error) {
		one := p.is
		if api == r.source {
			one = p.want
		}
		switch {
		case !onDatasets:
			return r.readLocks(one.ID, api.LocksOf(ctx, one.ID))
		case api == r.source && r.origin.database:
			return r.readLocks(one.ID, client.Lines[client.Lock](ctx, api, []string{"rules", one.ID, "dataset_locks"}, nil, nil))
		}
		return r.readLocks(one.ID, api.DatasetLocksBelow(ctx, one.key().did))
	})
}

// compareAllLocks compares each rule's locks and state between source and target, and copies the differences. It
// skips rules that wait for approval or for their start time. wanted are the rules to copy, there and here are the
// source's and the target's rules, and old are the target's rules from before this run.
func (r *ruleCopier) compareAllLocks(ctx context.Context, wanted []*rule, there, here, old ruleSet) error {
	g, comparing := errgroup.WithContext(ctx)
	g.SetLimit(r.cfg.Clients)
	for _, want := range wanted {
		if p := pairOf(want, there, here); p.is != nil && want.State != ruleWaiting && optionsOf(want).begins == "" {
			g.Go(func() error { return r.compareLocks(comparing, p, old.byID[p.is.ID] == nil) })
		}
	}
	return g.Wait()
}

// lockChanges are the changes that give a rule of the target the locks of the source.
type lockChanges struct {
	items []chosenRSEs
	// moved are the DIDs that the rule locks at different RSEs on the migration's target than on its source. They
	// are a subset of items, the DIDs whose locks differ. For the other items, the RSEs are the same, and the locks
	// differ only in whether a transfer is in progress.
	moved []client.DIDName
	// unneeded lists, by RSE, the files that the target's rule wants to copy there although the source's rule does
	// not.
	unneeded map[string][]client.DIDName
}

func (r *ruleCopier) compareLocks(ctx context.Context, p rulePair, isNew bool) error {
	c := &lockChanges{unneeded: map[string][]client.DIDName{}}
	if err := cmp.Or(r.planDatasetLocks(ctx, p, c), r.planFileLocks(ctx, p, c)); err != nil {
		return err
	}
	if len(c.moved) > 0 && !isNew {
		detail := fmt.Sprintf("the locks on %d DIDs, such as %s", len(c.moved), nameOf(c.moved[0]))
		r.reportDifference(Difference{Kind: kindRule, Item: p.want.key().String(), Change: Update, Detail: detail})
	}
	if !r.copies || len(c.items) == 0 && p.is.State == p.want.State {
		return nil
	}
	return targetError(r.setLocks(ctx, p, c))
}

// planDatasetLocks compares a rule's dataset locks, which choose the RSEs for files that are attached later. It adds
// the differences to c.
func (r *ruleCopier) planDatasetLocks(ctx context.Context, p rulePair, c *lockChanges) error {
	if p.want.DIDType == typeFile || p.want.Grouping == "NONE" {
		return nil
	}
	there, here, err := r.readLocksOfPair(ctx, p, true)
	for dataset, want := range there {
		if len(want) >= p.want.Copies && !haveSameRSEs(want, here[dataset]) {
			c.items = append(c.items, chosenRSEs{DIDName: dataset, RSEs: slices.Sorted(maps.Keys(want))})
			// If the target has no lock on the dataset, the dataset is not attached there. That is reported separately as
			// a missing attachment, so it does not count as moved.
			if here[dataset] != nil {
				c.moved = append(c.moved, dataset)
			}
		}
	}
	return err
}

func haveSameRSEs(a, b map[string]string) bool {
	return maps.EqualFunc(a, b, func(string, string) bool { return true })
}

// planFileLocks compares a rule's file locks between the migration's source and target, and adds the differences to
// c. It considers only the files that are below the rule's DID at the target.
func (r *ruleCopier) planFileLocks(ctx context.Context, p rulePair, c *lockChanges) error {
	there, here, err := r.readLocksOfPair(ctx, p, false)
	if err != nil {
		return err
	}
	files, err := filesBelow(ctx, r.target, p.want.key().did)
	for file := range files {
		want, is := there[file], here[file]
		if want == nil && p.want.State != ruleStuck && p.want.State != ruleSuspended {
			r.noteInexactOnce(kindRule, p.want.key().String(), "the source has yet to lock some of its files, so the target chooses their RSEs")
			continue
		}
		item, changed := chosenRSEs{DIDName: file, RSEs: slices.Sorted(maps.Keys(want))}, !haveSameRSEs(want, is)
		if changed {
			c.moved = append(c.moved, file)
		}
		for _, rse := range item.RSEs {
			changed = changed || want[rse] != ruleOK && want[rse] != is[rse]
			if want[rse] == ruleStuck {
				item.Stuck = append(item.Stuck, rse)
			}
		}
		if changed {
			c.items = append(c.items, item)
		}
		for rse, state := range is {
			if want[rse] == "" && state != ruleOK && !r.damaged.has(file) {
				c.unneeded[rse] = append(c.unneeded[rse], file)
			}
		}
	}
	return targetError(err)
}

// setLocks gives a rule at the migration's target the locks that it has at the source, in several requests. The rule
// stays suspended until the last one, so that it chooses no RSEs of its own. If the migration is interrupted, its
// next run sees that the rule's state differs from the source's, and continues.
func (r *ruleCopier) setLocks(ctx context.Context, p rulePair, c *lockChanges) error {
	send := func(items []chosenRSEs, state string) error {
		return r.setOptions(ctx, p.is.ID, ruleUpdate{"locks": append([]chosenRSEs{}, items...), "state": state})
	}
	for some := range slices.Chunk(c.items, batchSize) {
		err := sendBisecting(some, func(part []chosenRSEs) error { return send(part, ruleSuspended) }, func(one chosenRSEs, err error) {
			r.reportRefusal(kindRule, p.want.key().String()+", its lock on "+nameOf(one.DIDName), err)
		})
		if err != nil {
			return err
		}
	}
	state := p.want.State
	// The rule state INJECT means that the migration's source is about to create the rule's locks and start it. So
	// give the target's rule the state that follows, REPLICATING.
	if state == ruleInject {
		state = ruleReplicating
	}
	if err := send(nil, state); isItemRefused(err) {
		r.reportRefusal(kindRule, p.want.key().String(), err)
	} else if err != nil {
		return err
	}
	for rse, files := range c.unneeded {
		drop := func(part []client.DIDName) error { return r.deleteReplicas(ctx, rse, part) }
		for some := range slices.Chunk(files, batchSize) {
			// Ignore refusals: the target refuses to delete a pending replica that another rule is waiting for.
			if err := sendBisecting(some, drop, func(client.DIDName, error) {}); err != nil {
				return err
			}
		}
	}
	return nil
}

// settlePoll is the pause between two reads of the target's rules while some have yet to reach their final state.
const settlePoll = 200 * time.Millisecond

// settleTimeout is the longest wait for the target's rules to reach their final state. A rule that takes longer is
// reported as a difference.
const settleTimeout = 10 * time.Minute

// readSettledRules polls the target's rules in a scope until their states are up to date or settleTimeout has
// passed, and returns them. States can lag: after a large suspended rule resumes, it shows REPLICATING with no
// pending transfer until the target has examined all its files.
func (r *ruleCopier) readSettledRules(ctx context.Context, scope string) (ruleSet, error) {
	for began := time.Now(); ; {
		here, err := r.readRules(ctx, r.target, scope)
		if err != nil || time.Since(began) > settleTimeout || !slices.ContainsFunc(here.all, func(is *rule) bool { return is.State == ruleReplicating && is.LocksReplicating == 0 }) {
			return here, err
		}
		if err := timing.Sleep(ctx, settlePoll); err != nil {
			return here, err
		}
	}
}
