package mover

import (
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
)

// EachInTrash calls visit with the original path of each entry of q whose file may lie at that path: an outdated copy, a
// file that its storage could not move, or a file that is being restored. After an error, any file may be in use.
// An account that may not dump the replicas of an RSE sees only its own entries there.
//
// Such a file lies outside the trash folder, and is in use like that of a replica: only a job for its entry may move or
// delete it. Movers ask POST /deletions/paths instead.
func EachInTrash(ctx context.Context, api *client.Client, q client.TrashQuery, visit func(path string) error) error {
	return EachTrashEntry(ctx, api, q, func(e *client.TrashEntry) error { return visit(e.Path) })
}

// EachTrashEntry is like EachInTrash, but calls visit with the whole entry.
func EachTrashEntry(ctx context.Context, api *client.Client, q client.TrashQuery, visit func(*client.TrashEntry) error) error {
	for e, err := range api.ListTrash(ctx, q) {
		// Rucio has no trash. A 404 for the trash alone may come from a proxy.
		if errors.Is(err, client.ErrNotFound) && apicheck.IsRucio(ctx, api) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("the trash cannot be listed, so it is unknown which stored files are in use: %w", err)
		}
		if e.TrashPath != e.Path && e.State != client.TrashRestoring {
			continue
		}
		if err := visit(&e); err != nil {
			return err
		}
	}
	return nil
}
