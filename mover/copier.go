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
	// deleter removes a file that occupies the destination of a copy. scrubber examines the sources that fail.
	deleter  *deleter
	scrubber *scrubber
	// silentCopies lists the RSEs whose storage has not responded during a file transfer. The mover avoids them for
	// a while.
	silentCopies silences
	// These count the files copied, those of them that went directly from storage to storage, and the bytes copied.
	copied, direct, bytes atomic.Int64
	// Both maps are keyed by job. unsynced has the copied files whose folders are not synced yet, and failures has
	// the number of failed attempts.
	unsynced, failures sync.Map
}

// copyAll leases transfer jobs and copies their files. In the background, it checks whether the source replicas
// that seemed missing or corrupt during a transfer really are.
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
