package mover

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/client"
)

// copier makes the copies that rules need. It is safe for concurrent use.
type copier struct {
	*worker
	// deleter takes away a file that has the name of a copy, and scrubber examines the sources that fail.
	deleter  *deleter
	scrubber *scrubber
	// silentCopies are the storages that have not responded to a copy.
	silentCopies silences
	// copied, direct and bytes are the counters of Progress.
	copied, direct, bytes atomic.Int64
	// unsynced has the files whose names are not yet on their disks, and failures the numbers of failed attempts, by job.
	unsynced, failures sync.Map
}

// copyAll makes copies, and examines the sources that fail.
func (c *copier) copyAll(ctx context.Context) error {
	c.scrubber.suspects = make(chan client.Job, waitingProofs)
	var proofs sync.WaitGroup
	for range provers {
		proofs.Go(func() { c.scrubber.proveSuspects(ctx) })
	}
	defer proofs.Wait()
	defer close(c.scrubber.suspects)
	q := c.newQueue(c.leaseCopies, c.cfg.Client.RenewCopies, c.reportCopies)
	q.avoided = func() []string { return slices.Concat(c.markers.awayRSEs(), c.silentCopies.listRSEs()) }
	return q.run(ctx)
}
