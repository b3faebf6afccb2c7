package importer

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// window registers the replicas of files, and then sets their metadata and puts them into their datasets.
func (r *importRun) window(ctx context.Context, items []*item) error {
	registered := &registry{there: make(map[*item]bool, len(items))}
	items, err := r.complete(ctx, items, registered.there)
	if err != nil {
		return err
	}
	if err := r.announceLifetimes(ctx, items); err != nil {
		return err
	}
	if r.rehearsal != nil {
		return r.rehearsal.window(ctx, items, registered.there)
	}
	err = each(ctx, r, byRSE(items, r.cfg.Batch), func(ctx context.Context, b batch) error { return r.register(ctx, b, registered) })
	for i := range registered.there {
		r.tally.file(i)
	}
	if err != nil {
		return err
	}
	if err := each(ctx, r, slices.Collect(slices.Chunk(r.descriptions(items, registered.there), r.cfg.Batch)), r.describe); err != nil {
		return err
	}
	pairs, datasets := memberships(items, registered.there)
	refused := &refusals{by: map[client.DIDName]error{}}
	err = each(ctx, r, slices.DeleteFunc(datasets, r.datasets.Contains), func(ctx context.Context, d client.DIDName) error { return r.addDataset(ctx, d, refused) })
	if err == nil {
		err = each(ctx, r, slices.DeleteFunc(slices.Clone(items), func(i *item) bool { return i.datasetMeta == nil }), r.describeDatasets)
	}
	if err != nil {
		return err
	}
	return each(ctx, r, batches(r.taken(pairs, refused), r.cfg.Batch), r.attach)
}

// each calls do concurrently for each element of list, limited by the run's request semaphore. It returns
// the first error.
func each[T any](ctx context.Context, r *importRun, list []T, do func(context.Context, T) error) error {
	group, groupCtx := errgroup.WithContext(ctx)
	for _, one := range list {
		if r.requests.Acquire(groupCtx, 1) != nil {
			break // the group or ctx has the reason
		}
		group.Go(func() error {
			defer r.requests.Release(1)
			return do(groupCtx, one)
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}
