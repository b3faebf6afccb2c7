package mover

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

const (
	// spaceInterval is the interval at which the mover looks for storages to query for their free space.
	spaceInterval = time.Minute
	// spaceTimeout is the maximum time that a storage may take to answer.
	spaceTimeout = 20 * time.Second
	// spacesAtOnce is the number of storages queried at a time, so that those that hang do not delay the others.
	spacesAtOnce = 64
)

// reportSpaces tells the catalogue how much space storages have, until the context ends.
func (m *Mover) reportSpaces(ctx context.Context) {
	for running := true; running; running = sleep(ctx, spaceInterval) {
		m.reportDueSpaces(ctx)
	}
}

// reportDueSpaces does so once, for those that are due. Without an answer, the catalogue deletes nothing to free space.
func (m *Mover) reportDueSpaces(ctx context.Context) {
	due, err := m.cfg.Client.StoragesToAsk(ctx, m.cfg.RSEExpression)
	var usable func(rse string, pfns []string) []string
	if err == nil && len(due) > 0 {
		usable, err = m.cfg.UsablePFNs(ctx)
	}
	if err != nil {
		if ctx.Err() == nil && !errors.Is(err, client.ErrNotFound) { // no RSE matches, or an earlier version has answered
			m.cfg.Logger.Warn("the mover does not know whose free space to report; it asks again", "error", err)
		}
		return
	}
	var work errgroup.Group
	work.SetLimit(spacesAtOnce)
	for _, one := range due {
		if one.PFNs = usable(one.RSE, one.PFNs); len(one.PFNs) == 0 {
			continue // another mover has it
		}
		work.Go(func() error {
			err := m.reportSpace(ctx, one)
			switch {
			case err == nil || ctx.Err() != nil:
			case errors.Is(err, storage.ErrSpaceUnknown):
				m.cfg.Logger.Debug("free space is not reported", "rse", one.RSE, "error", err)
			default:
				m.cfg.Logger.Warn("free space is not reported", "rse", one.RSE, "error", err)
			}
			return nil
		})
	}
	_ = work.Wait()
}

func (m *Mover) reportSpace(ctx context.Context, one client.Storage) error {
	ctx, cancel := context.WithTimeoutCause(ctx, spaceTimeout, errStalled)
	defer cancel()
	if err := m.checkStorage(ctx, one.RSE); err != nil {
		return err
	}
	space, err := m.replicas.Space(ctx, one.PFNs, one.Stored > 0)
	if err != nil {
		return err
	}
	return m.cfg.Client.ReportFreeSpace(ctx, one, space.Used, space.Free)
}
