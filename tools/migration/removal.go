package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// ErrTooManyRemovals is returned, wrapped, if more items are gone at the source than may be removed.
var ErrTooManyRemovals = errors.New("items are gone at the source")

// removalRank orders removals, so that an item is removed only after the items that refer to it.
type removalRank int

const (
	rankRule removalRank = iota
	rankCollection
	rankAttachment
	rankReplica
	// rankReference is for reference data, such as accounts and RSEs. These items are removed last, in the reverse
	// of the order in which they were queued, so that an account's items, for example, go before the account.
	rankReference
)

// removal is the pending removal of one item, such as a rule or a DID, from the server that the migration copies
// to.
type removal struct {
	kind, item string
	do         func(context.Context) error
	// did is the DID that the removal concerns. parent is the collection from which it is detached, rule the id of
	// its rule that is removed, and rses the RSEs of its replicas that are removed.
	did, parent client.DIDName
	rule        string
	rses        []string
	// held is the reason why the item must not be removed from the migration's target after all, or nil.
	held error
	// keep, if set, is called instead of the removal if the item must stay at the target. It clears the item's
	// expiry time there, so that the item does not expire by itself.
	keep func(context.Context) error
}

// removalQueue holds the removals until everything is compared. It is safe for concurrent use.
type removalQueue struct {
	most int
	mu   sync.Mutex
	n    int
	// waiting holds the queued removals by rank, which is their order of execution. If there are more than
	// Config.MaxDelete, none will run, so waiting is set to nil. The exception is a Rucio target: there the list is
	// still needed to count the stored files that Rucio's reaper would delete.
	waiting map[removalRank][]removal
}

// queueRemoval reports an item that the migration's source no longer has, and queues its removal from the target.
func (r *run) queueRemoval(rank removalRank, one removal) {
	r.reportDifference(Difference{Kind: one.kind, Item: one.item, Change: Remove})
	r.addToRemovals(rank, one, true)
}

// queueWithRemovals puts a risky update of the migration's target under the same safety limit as removals
// (Config.MaxDelete). Such an update removes nothing itself, but may cause stored files to be deleted. It runs
// together with the queued removals, and only if they run.
//
// It counts as one item against the limit. If the target is Rucio, the files that Rucio's deletion daemon (the
// reaper) would delete are counted instead.
func (r *run) queueWithRemovals(rank removalRank, one removal) {
	r.addToRemovals(rank, one, r.guard == nil)
}

func (r *run) addToRemovals(rank removalRank, one removal, counts bool) {
	q := &r.removals
	q.mu.Lock()
	defer q.mu.Unlock()
	if counts {
		q.n++
	}
	if (q.n > q.most || !r.copies) && r.guard == nil {
		q.waiting = nil
		return
	}
	if q.waiting == nil {
		q.waiting = map[removalRank][]removal{}
	}
	q.waiting[rank] = append(q.waiting[rank], one)
}

// removeAll removes the queued items from the migration's target, or none of them if there are more than the
// migration may remove.
func (r *run) removeAll(ctx context.Context) error {
	q := &r.removals
	if r.guard != nil {
		if err := r.guard.checkRemovals(ctx); err != nil {
			return err
		}
	}
	if !r.copies {
		return nil
	}
	tooMany := r.checkRemovalLimit()
	// If the migration would remove more items from the target than allowed, cancel all removals. Only the items
	// that must stay anyway remain queued: processing them clears their expiry times instead of removing them.
	if tooMany != nil {
		r.report.RemovedNothing = true
		for rank, all := range q.waiting {
			q.waiting[rank] = slices.DeleteFunc(all, func(one removal) bool { return one.held == nil })
		}
	}
	for rank := rankRule; rank < rankReference; rank++ {
		g, removing := errgroup.WithContext(ctx)
		g.SetLimit(r.cfg.Clients)
		for _, one := range q.waiting[rank] {
			g.Go(func() error { return r.removeOne(removing, one) })
		}
		if err := g.Wait(); err != nil {
			return err
		}
	}
	last := q.waiting[rankReference]
	for i := range last {
		if err := r.removeOne(ctx, last[len(last)-1-i]); err != nil {
			return err
		}
	}
	return tooMany
}

// checkRemovalLimit returns ErrTooManyRemovals if the migration would remove more items from the target than
// allowed, or would make Rucio's reaper delete more files than that. The files are counted separately, because
// removing a single rule can unlock any number of them.
func (r *run) checkRemovalLimit() error {
	switch q := &r.removals; {
	case q.n > 0 && q.most == 0:
		return fmt.Errorf("%w: %d; none was removed, because no number of removals was allowed", ErrTooManyRemovals, q.n)
	case q.n > q.most:
		return fmt.Errorf("%w: %d, and at most %d may be removed; none was", ErrTooManyRemovals, q.n, q.most)
	case r.guard != nil && r.guard.reaping.Files > int64(q.most):
		return fmt.Errorf("%w: Rucio's reaper would delete %d files, and at most %d may be removed; none was", ErrTooManyRemovals, r.guard.reaping.Files, q.most)
	}
	return nil
}

func (r *run) removeOne(ctx context.Context, one removal) error {
	err := one.held
	if err == nil {
		err = one.do(ctx)
	} else if one.keep != nil {
		err = cmp.Or(one.keep(ctx), err)
	}
	if errors.Is(err, client.ErrNotFound) {
		return nil // the item is already gone from the target, as a result of another removal
	}
	if isItemRefused(err) || errors.Is(err, errHeldBack) {
		r.reportRefusal(one.kind, one.item, err)
		return nil
	}
	return err
}
