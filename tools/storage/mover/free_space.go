package mover

import (
	"context"
	"errors"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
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
func (del *deleter) reportSpaces(ctx context.Context) {
	for running := true; running; running = sleep(ctx, spaceInterval) {
		del.reportDueSpaces(ctx)
	}
}

// reportDueSpaces reports the free space of the storages that no mover has queried lately. Without such a report,
// the catalogue evicts nothing.
func (del *deleter) reportDueSpaces(ctx context.Context) {
	due, err := del.cfg.Client.StoragesToAsk(ctx, del.cfg.RSEExpression)
	var usable func(rse string, pfns []string) []string
	if err == nil && len(due) > 0 {
		usable, err = del.cfg.UsablePFNs(ctx)
	}
	if err != nil {
		// ErrNotFound needs no warning: no RSE matches the mover's RSE expression.
		if ctx.Err() == nil && !errors.Is(err, client.ErrNotFound) {
			del.cfg.Logger.Warn("the mover does not know whose free space to report; it asks again", "error", err)
		}
		return
	}
	var work errgroup.Group
	work.SetLimit(spacesAtOnce)
	for _, one := range due {
		if one.PFNs = usable(one.RSE, one.PFNs); len(one.PFNs) == 0 {
			continue // this mover cannot reach the storage; another mover reports it
		}
		work.Go(func() error {
			err := del.reportSpace(ctx, one)
			switch {
			case err == nil || ctx.Err() != nil:
			case errors.Is(err, storage.ErrSpaceUnknown):
				del.cfg.Logger.Debug("free space is not reported", "rse", one.RSE, "error", err)
			default:
				del.cfg.Logger.Warn("free space is not reported", "rse", one.RSE, "error", err)
			}
			return nil
		})
	}
	_ = work.Wait()
}

func (del *deleter) reportSpace(ctx context.Context, one client.Storage) error {
	ctx, cancel := context.WithTimeoutCause(ctx, spaceTimeout, errStalled)
	defer cancel()
	if err := del.markers.checkStorage(ctx, one.RSE); err != nil {
		return err
	}
	space, err := del.replicas.Space(ctx, one.PFNs, one.Stored > 0)
	if err != nil {
		return err
	}
	return del.cfg.Client.ReportFreeSpace(ctx, one, space.Used, space.Free)
}
