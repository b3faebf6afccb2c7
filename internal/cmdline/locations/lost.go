package locations

import (
	"context"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
)

// lostSearchTime bounds the search for lost files, which reads a whole scope.
const lostSearchTime = 10 * time.Second

// CheckNoneLost returns an error if one of the scopes has a lost file. After its grace time such a file leaves its
// datasets, and the catalogue no longer knows which they were. If the search fails, CheckNoneLost only says so.
func CheckNoneLost(ctx context.Context, api *client.Client, scopes []string, say func(string)) error {
	for _, scope := range scopes {
		if err := checkScope(ctx, api, scope, say); err != nil {
			return err
		}
	}
	return nil
}

func checkScope(ctx context.Context, api *client.Client, scope string, say func(string)) error {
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
			say(fmt.Sprintf("warning: the scope %s may have lost files, which have left their datasets; the search for them has failed: %v", scope, err))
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
