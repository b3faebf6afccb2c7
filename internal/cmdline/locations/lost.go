package locations

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
)

// CheckNoneLost returns an error if a lost file has left a dataset, or the datasets of a container. For a collection
// that may not know its lost files, every lost file of its scope counts.
func CheckNoneLost(ctx context.Context, api *client.Client, collection client.DIDName, warn func(string)) error {
	counts, err := api.Completeness(ctx, collection)
	switch {
	case counts.Lost != "":
		return fmt.Errorf("%s is incomplete: %s is lost, and has left its datasets; list the lost files with dapple did list %s --type file "+
			"--where availability=LOST, and recover or delete them, or add --ignore-lost",
			filetree.Printable(collection.Scope+":"+collection.Name), filetree.Printable(counts.Lost), Quote(strings.Split(counts.Lost, ":")[0]))
	case errors.Is(err, client.ErrNeedsUpgrade), err == nil && !counts.KnowsLost:
		return checkScope(ctx, api, collection.Scope, warn)
	}
	return err
}

// lostSearchTime bounds the search for lost files, which reads a whole scope.
const lostSearchTime = 10 * time.Second

// checkScope returns an error if a scope has a lost file. If the search fails, it only warns.
func checkScope(ctx context.Context, api *client.Client, scope string, warn func(string)) error {
	searching, cancel := context.WithTimeout(ctx, lostSearchTime)
	defer cancel()
	search := client.DIDSearch{Scope: scope, Type: "file", Conditions: map[string]string{"availability": "LOST"}, Limit: 1}
	for lost, err := range api.SearchDIDs(searching, search) {
		if err == nil {
			return fmt.Errorf("the dataset may be incomplete: %s is lost, and lost files leave their datasets; list them with "+
				"dapple did list %s --type file --where availability=LOST, and add --ignore-lost if you need none of them",
				filetree.Printable(scope+":"+lost.Name), Quote(scope))
		}
		if ctx.Err() == nil {
			warn(fmt.Sprintf("warning: the scope %s may have lost files, which have left their datasets; the search for them has failed: %v", scope, err))
		}
	}
	return nil
}

// IsLost reports whether the catalogue says that a file has no good copy left. A file whose first
// upload is still running is not lost. If the request fails, IsLost returns false.
func IsLost(ctx context.Context, api *client.Client, file client.DIDName) bool {
	meta, err := api.Metadata(ctx, file)
	return err == nil && meta["availability"] == "LOST"
}
