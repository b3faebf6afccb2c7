package localcopies

import (
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/cli/internal/removal"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
)

// isReplicaInTheWay reports whether a node has refused a restore because of a replica at the entry's RSE.
// The refusal has another class if another file has taken the name.
func isReplicaInTheWay(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Class == "Duplicate"
}

// settleIfOvertaken marks a held entry as restored if its RSE has a good copy of its content, and reports whether it did.
// Once a withdrawn file is available again, its rules ask for the missing copies, and these can arrive first.
func (r *Restore) settleIfOvertaken(ctx context.Context, e *client.TrashEntry) bool {
	if !e.Withdrawn || !r.hasGoodCopy(ctx, e) {
		return false
	}

	fmt.Fprintf(r.Err, "%s has another copy of %s by now, so entry %d stays in the trash\n", e.RSE, locations.Quote(FileOf(e)), e.ID)
	markRestored(e)
	return true
}

// hasGoodCopy returns false if the catalogue cannot tell, so that the failure of the restore stands.
func (r *Restore) hasGoodCopy(ctx context.Context, e *client.TrashEntry) bool {
	query := client.ReplicaQuery{
		DIDs: []client.DIDName{{Scope: e.Scope, Name: e.Name}}, AllStates: true, IgnoreAvailability: true, Verdicts: true, OnlyOwn: true,
	}
	files, err := client.Collect(r.Client.ListReplicas(ctx, query))
	if err != nil {
		return false
	}
	if len(files) != 1 {
		return false
	}

	file := &files[0]
	hasSameContent := file.Bytes == e.Bytes && removal.ContentOf(file).Equals(removal.TrashedContentOf(e))
	return hasSameContent && file.Verdicts[e.RSE] == client.VerdictGood
}
