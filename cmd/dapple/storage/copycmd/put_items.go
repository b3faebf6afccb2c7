package copycmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/dapple-catalogue/dapple/client"
)

// addItems sends a registration with an item for each file, and stores in each file the error that judge returns for its result.
func (u *upload) addItems(ctx context.Context, rse string, batch []*localFile,
	item func(*localFile) client.NewFile, judge func(*localFile, client.Added) error,
) error {
	items := make([]client.NewFile, len(batch))
	for i, f := range batch {
		items[i] = item(f)
	}
	// The judges act on a kept path, and later steps of the upload set the state and the metadata.
	results, err := u.api.AddReplicasReporting(client.HandlingKept(ctx, "pfn", "state", "meta"), rse, items)
	if err != nil {
		return err
	}
	if len(results) != len(batch) {
		return fmt.Errorf("the catalogue has answered for %d of %d files", len(results), len(batch))
	}
	for i, result := range results {
		batch[i].err = judge(batch[i], result)
	}
	return nil
}

// sendItems is like addItems, but if the catalogue refuses the whole request, only the refused files fail.
func (u *upload) sendItems(ctx context.Context, rse string, batch []*localFile,
	item func(*localFile) client.NewFile, judge func(*localFile, client.Added) error,
) error {
	return eachHalf(batch, func(some []*localFile) error {
		err := u.addItems(ctx, rse, some, item, judge)
		if !errors.Is(err, client.ErrDenied) && !errors.Is(err, client.ErrBlocked) {
			return err
		}
		for _, f := range some {
			f.err = deniedError(err.Error())
		}
		return nil
	})
}

// refusalOf returns the error for an item that names a version, or nil if the catalogue has accepted it.
func refusalOf(result client.Added) error {
	switch result.Status {
	case http.StatusCreated:
		return nil
	case http.StatusPreconditionFailed, http.StatusLocked: // only other content is refused for a lease
		return errOtherWriter
	case http.StatusConflict:
		return conflictError(result.Message)
	case http.StatusUnauthorized:
		return deniedError(result.Message)
	}
	return errors.New(result.Message)
}
