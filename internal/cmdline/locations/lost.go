package locations

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
)

// CheckNoneLost returns an error if a lost file has left a dataset, or the datasets of a container. Nodes of 0.3.0 and
// earlier do not know of such files.
func CheckNoneLost(ctx context.Context, api *client.Client, collection client.DIDName) error {
	counts, err := api.Completeness(ctx, collection)
	switch {
	case errors.Is(err, client.ErrNeedsUpgrade):
		return nil
	case counts.Lost != "":
		return fmt.Errorf("%s is incomplete: %s is lost, and has left its datasets; list the lost files with dapple did list %s --type file "+
			"--where availability=LOST, and recover or delete them, or add --ignore-lost",
			filetree.Printable(collection.Scope+":"+collection.Name), filetree.Printable(counts.Lost), Quote(strings.Split(counts.Lost, ":")[0]))
	}
	return err
}

// IsLost reports whether the catalogue says that a file has no good copy left. A file whose first
// upload is still running is not lost. If the request fails, IsLost returns false.
func IsLost(ctx context.Context, api *client.Client, file client.DIDName) bool {
	meta, err := api.Metadata(ctx, file)
	return err == nil && meta["availability"] == "LOST"
}
