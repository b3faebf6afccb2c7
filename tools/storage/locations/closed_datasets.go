package locations

import (
	"context"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// checkClosedDatasets returns an error if a closed dataset at or below a collection has lost a file by a deletion.
// seen holds the collections that are already checked.
func checkClosedDatasets(ctx context.Context, api *client.Client, collection client.DIDName, seen map[client.DIDName]bool) error {
	if seen[collection] {
		return nil
	}
	seen[collection] = true
	found, err := api.GetDID(ctx, collection)
	switch {
	case err != nil:
		return err
	case found.Type == "DATASET" && !found.Open && found.Length != nil:
		return checkLength(ctx, api, collection, *found.Length)
	case found.Type != "CONTAINER":
		return nil
	}
	children, err := client.Collect(api.ListContent(ctx, collection))
	if err != nil {
		return err
	}
	for _, child := range children {
		if err := checkClosedDatasets(ctx, api, client.DIDName{Scope: child.Scope, Name: child.Name}, seen); err != nil {
			return err
		}
	}
	return nil
}

// checkLength returns an error if a dataset has fewer files than its stored length. A detachment lowers that length,
// and the deletion of a file's last replica does not.
func checkLength(ctx context.Context, api *client.Client, dataset client.DIDName, length int64) error {
	now, err := api.CountDID(ctx, dataset)
	if err != nil {
		return err
	}
	if now.Length == nil || *now.Length >= length {
		return nil
	}
	name := dataset.Scope + ":" + dataset.Name
	return fmt.Errorf("%s is incomplete: it has lost %d of its %d files since it was closed; "+
		"to accept the loss, run %s and %s, or add --ignore-lost",
		filetree.Printable(name), length-*now.Length, length, shell.Command("dapple did reopen %s", name), shell.Command("dapple did close %s", name))
}
