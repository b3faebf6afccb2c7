package mover

import (
	"context"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
)

// copyAll makes copies, and examines the sources that fail.
func (m *Mover) copyAll(ctx context.Context) error {
	m.suspects = make(chan client.Job, waitingProofs)
	var proofs sync.WaitGroup
	for range provers {
		proofs.Go(func() { m.proveSuspects(ctx) })
	}
	defer proofs.Wait()
	defer close(m.suspects)
	q := m.newQueue(m.leaseCopies, m.cfg.Client.RenewCopies, m.cfg.Client.ReportCopies)
	q.avoided = func() []string { return slices.Concat(m.markers.awayRSEs(), m.silentCopies.rses()) }
	return q.run(ctx)
}

// repairOnce makes the copies that a run with Once has made possible or necessary after it had found none left: those
// that replace the files that it has declared, and those from the replicas that it has vouched for.
func (m *Mover) repairOnce(ctx context.Context) error {
	declared := m.cfg.OtherWorkDone != nil && m.cfg.OtherWorkDone()
	if !m.cfg.Copy || ctx.Err() != nil || !declared && m.declared.Load() == 0 && m.found.vouched.Load() == 0 {
		return nil
	}
	return m.copyAll(ctx)
}
