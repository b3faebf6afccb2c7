package locations

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// CheckNoneLost returns an error if a dataset, or a dataset of a container, is incomplete because a file was lost,
// or was deleted after the dataset was closed.
// If the catalogue may not have recorded the collection's lost files, any lost file in its scope is an error.
func CheckNoneLost(ctx context.Context, api *client.Client, collection client.DIDName, warn func(string)) error {
	counts, err := api.Completeness(ctx, collection)
	switch {
	case counts.Lost != "":
		return ExplainLost(ctx, api, collection, counts.Lost, ", or add --ignore-lost")
	case err != nil:
		return err
	case counts.Missing > 0 || counts.Partial:
		if err := checkClosedDatasets(ctx, api, collection, map[client.DIDName]bool{}); err != nil {
			return err
		}
	}
	if counts.KnowsLost {
		return nil
	}
	return checkScopeForLost(ctx, api, collection.Scope, warn)
}

// ExplainLost returns the error for a collection that is incomplete, because a file is lost or its content is
// being replaced. file is SCOPE:NAME. hint is appended to the message.
func ExplainLost(ctx context.Context, api *client.Client, collection client.DIDName, file, hint string) error {
	scope, name, _ := strings.Cut(file, ":")
	cause := "is lost, and has left its datasets; list the lost files with " + listLostCommand(scope) + ", and recover or delete them"
	if did := (client.DIDName{Scope: scope, Name: name}); IsWithdrawn(ctx, api, did) {
		cause = "is withdrawn; finish dapple add --accept, or let an administrator keep its content with " + keepCommand(ctx, api, did)
	}

	return fmt.Errorf("%s is incomplete: %s %s%s", filetree.Printable(collection.Scope+":"+collection.Name), filetree.Printable(file), cause, hint)
}

// keepCommand returns the command that gives a withdrawn file its content back.
func keepCommand(ctx context.Context, api *client.Client, file client.DIDName) string {
	entry := FindEntry(ctx, api, file)
	if !entry.IsSelectable() { // no copy is in the trash yet
		return shell.Command("dapple did meta %s availability=AVAILABLE", entry.File)
	}

	return shell.Command("dapple trash restore --wait %s", entry)
}

func listLostCommand(scope string) string {
	return shell.Command("dapple did list %s --type file --where availability=LOST", scope)
}

// FindEntry returns the value by which a printed command selects a file in the trash. Its id is that of the file's
// newest entry, or 0 if the account can list none.
func FindEntry(ctx context.Context, api *client.Client, file client.DIDName) shell.Entry {
	newest := shell.Entry{File: file.Scope + ":" + file.Name}
	for e, err := range api.ListTrash(ctx, client.TrashQuery{Scope: file.Scope, Name: file.Name}) {
		if err == nil {
			newest.ID = max(newest.ID, e.ID)
		}
	}

	return newest
}

// lostSearchTimeout bounds the search for lost files, which reads a whole scope.
const lostSearchTimeout = 10 * time.Second

// checkScopeForLost returns an error if a scope has a lost file. If the search fails, it only warns.
func checkScopeForLost(ctx context.Context, api *client.Client, scope string, warn func(string)) error {
	searching, cancel := context.WithTimeout(ctx, lostSearchTimeout)
	defer cancel()
	search := client.DIDSearch{Scope: scope, Type: "file", Conditions: map[string]string{"availability": "LOST"}, Limit: 1}
	for lost, err := range api.SearchDIDs(searching, search) {
		if err == nil {
			return fmt.Errorf("the dataset may be incomplete: %s is lost, and lost files leave their datasets; list them with %s, "+
				"and add --ignore-lost if you need none of them",
				filetree.Printable(scope+":"+lost.Name), listLostCommand(scope))
		}
		if ctx.Err() == nil {
			warn(fmt.Sprintf("warning: the scope %s may have lost files, which have left their datasets; the search for them has failed: %v", scope, err))
		}
	}
	return nil
}

// HasAvailability reports whether a file exists, and has an availability such as LOST. A safety check must use it
// instead of IsLost and IsWithdrawn, which drop the error.
func HasAvailability(ctx context.Context, api *client.Client, file client.DIDName, availability string) (bool, error) {
	meta, err := api.Metadata(ctx, file)
	if errors.Is(err, client.ErrNotFound) {
		return false, nil
	}
	return meta["availability"] == availability, err
}

// IsLost reports whether the catalogue says that a file has no good copy left. A file whose first
// upload is still running is not lost. If the request fails, IsLost returns false.
func IsLost(ctx context.Context, api *client.Client, file client.DIDName) bool {
	meta, err := api.Metadata(ctx, file)
	return err == nil && meta["availability"] == "LOST"
}

// IsWithdrawn reports whether the replacement of a file's content has begun, and has not ended. If the request fails, it returns false.
func IsWithdrawn(ctx context.Context, api *client.Client, file client.DIDName) bool {
	meta, err := api.Metadata(ctx, file)
	return err == nil && meta["availability"] == "WITHDRAWN"
}
