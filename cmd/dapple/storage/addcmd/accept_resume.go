package addcmd

import (
	"context"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// resumeReplacements handles the changed files whose replica in the folder has the state BEING_DELETED. An unfinished
// run leaves such a file if the folder allows deletions: it has marked the replica, and a mover has refused to delete
// the edit. That replica becomes available again, so that this run can finish. Any other such file leaves found.
func (a *acceptance) resumeReplacements(ctx context.Context, found *differences) error {
	var names []client.DIDName
	for name, f := range found.all {
		if f.BeingDeleted {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}

	stuck, err := a.host.Locate(ctx, names)
	if err != nil {
		return err
	}

	for _, listed := range stuck.Files {
		f := found.all[removal.NameOf(&listed)]
		delete(found.all, f.DID)

		withdrawn, err := locations.HasAvailability(ctx, a.api, f.DID, "WITHDRAWN")
		if err != nil {
			return err
		}
		if !withdrawn {
			continue
		}
		if a.dryRun {
			a.printMessage("resume %s: an earlier run has begun to replace it", f.Path)
			continue
		}

		available := client.NewState{Scope: f.DID.Scope, Name: f.DID.Name, State: "AVAILABLE", IfVersion: listed.Versions[a.place.Name]}
		if err := a.api.UpdateStates(ctx, a.place.Name, []client.NewState{available}); err != nil {
			return fmt.Errorf("cancel the deletion of %s at %s: %w", f.Path, a.place.Name, err)
		}
		found.all[f.DID] = f
	}
	return nil
}
