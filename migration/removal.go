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
var ErrTooManyRemovals = errors.New("too many items are gone at the source")

// removalRank orders removals: nothing is removed before what refers to it.
type removalRank int

const (
	rankRule removalRank = iota
	rankCollection
	rankAttachment
	rankReplica
	rankReference // and what belongs to it before it: the later kinds first
)

// removal removes one item from the target.
type removal struct {
	kind, item string
	do         func(context.Context) error
	// did is the DID that is removed or detached, or whose rule or replicas are. rule is the id of that rule, and rses has those replicas.
	// parent is the collection from which it is detached.
	did, parent client.DIDName
	rule        string
	rses        []string
	// held is the reason that the item must stay, or nil.
	held error
	// keep, if set, makes an item stay that would end by itself.
	keep func(context.Context) error
}

// removals wait until everything is compared. It may be used by many goroutines.
type removals struct {
	most int
	mu   sync.Mutex
	n    int
	// waiting is nil once there are too many to remove any, unless a guard is to count what they would delete.
	waiting map[removalRank][]removal
}

// remove notes an item that is gone at the source, and removes it later.
func (r *run) remove(rank removalRank, one removal) {
	r.differ(Difference{Kind: one.kind, Item: one.item, Change: Remove})
	r.queue(rank, one, true)
}

// later notes a change that deletes stored files. It is made with the removals, and only if they are. It counts as one of them, unless
// a guard counts the files.
func (r *run) later(rank removalRank, one removal) { r.queue(rank, one, r.guard == nil) }

func (r *run) queue(rank removalRank, one removal, counts bool) {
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

// removeAll removes everything that was noted, or nothing if it is too much.
func (r *run) removeAll(ctx context.Context) error {
	q := &r.removals
	if r.guard != nil {
		if err := r.guard.check(ctx); err != nil {
			return err
		}
	}
	if !r.copies {
		return nil
	}
	tooMany := r.checkNumber()
	if tooMany != nil { // what would end by itself is still held back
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

// checkNumber returns an error if too many items are gone, or if Rucio's reaper would delete too many files: one rule may release any number.
func (r *run) checkNumber() error {
	switch q := &r.removals; {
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
		return nil // it went with something else
	}
	if isRefusal(err) || errors.Is(err, errHeldBack) {
		r.refuse(one.kind, one.item, err)
		return nil
	}
	return err
}
