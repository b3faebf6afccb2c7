package importer

import (
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// importWindow registers the replicas of the items, sets their metadata, and attaches them to their
// datasets.
func (r *importRun) importWindow(ctx context.Context, items []*item) error {
	registered := &acceptedFiles{accepted: make(map[*item]bool, len(items))}
	items, err := r.compareURLs(ctx, items)
	if err != nil {
		return err
	}
	if items, err = r.completeFromCatalogue(ctx, items, registered.accepted); err != nil {
		return err
	}
	if items, err = r.weighChecksums(ctx, items); err != nil {
		return err
	}
	if err := r.announceLifetimes(ctx, items); err != nil {
		return err
	}
	if r.rehearsal != nil {
		return r.rehearsal.checkWindow(ctx, items, registered.accepted)
	}
	err = runConcurrently(ctx, r, batchByRSE(items, r.cfg.Batch), func(ctx context.Context, b batch) error { return r.registerBatch(ctx, b, registered) })
	for i := range registered.accepted {
		r.tally.countFile(i)
	}
	if err != nil {
		return err
	}
	if err := runConcurrently(ctx, r, slices.Collect(slices.Chunk(r.mergeMetadata(items, registered.accepted), r.cfg.Batch)), r.setFileMetadata); err != nil {
		return err
	}
	pairs, datasets := listMemberships(items, registered.accepted)
	refused := &refusedDatasets{by: map[client.DIDName]error{}}
	err = runConcurrently(ctx, r, slices.DeleteFunc(datasets, r.datasets.Contains), func(ctx context.Context, d client.DIDName) error { return r.addDataset(ctx, d, refused) })
	if err == nil {
		err = runConcurrently(ctx, r, slices.DeleteFunc(slices.Clone(items), func(i *item) bool { return i.datasetMeta == nil }), r.setDatasetMetadata)
	}
	if err != nil {
		return err
	}
	return runConcurrently(ctx, r, splitMemberships(r.dropRefusedDatasets(pairs, refused), r.cfg.Batch), r.attachFiles)
}

// runConcurrently calls do concurrently for each element of list, limited by the run's request
// semaphore. It returns the first error.
func runConcurrently[T any](ctx context.Context, r *importRun, list []T, do func(context.Context, T) error) error {
	group, groupCtx := errgroup.WithContext(ctx)
	for _, one := range list {
		if r.requests.Acquire(groupCtx, 1) != nil {
			// A call has failed or ctx has ended, so start no more calls. That error is returned after the loop.
			break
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
