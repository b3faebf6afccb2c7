package mover

import (
	"context"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
)

// awaitCatalogue checks the cluster's feature level, and then the marker files of the storages. The mover touches no
// file and takes no job before both checks have passed.
//
// A service waits while the cluster is down or too old, because both pass without a change to the mover. It gives up
// if the catalogue refuses it. A run with Config.Once gives up at any error. If the context ends, the result is nil.
func (w *worker) awaitCatalogue(ctx context.Context) error {
	for {
		err := apicheck.RequireLevel(ctx, w.cfg.Client)
		if err == nil {
			err = w.markers.surveyStorages(ctx)
		}

		switch {
		case err == nil, ctx.Err() != nil:
			return nil
		case w.cfg.Once, isFinalRefusal(err):
			return err
		}

		w.cfg.Logger.Warn(noJobs, "error", err)
		sleep(ctx, w.cfg.Idle)
	}
}

// isFinalRefusal reports whether a retry would not help. That includes a login that the catalogue does not accept.
func isFinalRefusal(err error) bool { return apicheck.IsRefusal(err, apicheck.AlsoUnauthenticated) }

// missingFieldError returns the error for a response that lacks a field on which the safety of a file depends. The
// mover checks the feature level only once, but a load balancer may send a later request to an old node.
func missingFieldError(field string) error {
	return fmt.Errorf("the catalogue's response has no valid field %q: %w", field, client.ErrNeedsUpgrade)
}
