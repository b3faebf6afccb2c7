package mover

import (
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
)

// This file finds the stored files that belong to the trash, but lie outside its folder. Such a file is in use like
// that of a replica: only a job for its entry may move or delete it. Movers first ask POST /deletions/paths.

// trashLevel is the feature level from which a cluster has a trash.
const trashLevel = 10

// EachInTrash calls visit with the original path of each entry of q whose file may lie at that path: an outdated copy, a
// file that its storage could not move, or a file that is being restored. After an error, any file may be in use.
// An account that may not dump the replicas of an RSE sees only its own entries there.
func EachInTrash(ctx context.Context, api *client.Client, q client.TrashQuery, visit func(path string) error) error {
	return EachTrashEntry(ctx, api, q, func(e *client.TrashEntry) error { return visit(e.Path) })
}

// EachTrashEntry is like EachInTrash, but calls visit with the whole entry.
func EachTrashEntry(ctx context.Context, api *client.Client, q client.TrashQuery, visit func(*client.TrashEntry) error) error {
	for e, err := range api.ListTrash(ctx, q) {
		if errors.Is(err, client.ErrNotFound) && hasNoTrash(ctx, api) {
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

// hasNoTrash reports whether the server is Rucio, or older than the trash. A 404 alone may come from a proxy.
func hasNoTrash(ctx context.Context, api *client.Client) bool {
	level, _, err := api.FeatureLevel(ctx)
	return err == nil && level < trashLevel
}
