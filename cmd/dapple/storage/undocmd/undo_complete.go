package undocmd

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// refusePartial returns an error if a file of the deleted collections cannot be restored. It must run before the
// collections are restored: the catalogue then forgets which files they had, so a repeated command would miss none.
func (d *deletionUndo) refusePartial(ctx context.Context) error {
	lacking := maps.Clone(d.absent)
	if err := d.dropStored(ctx, lacking); err != nil {
		return err
	}

	trashed, err := d.listEntriesOf(ctx, lacking)
	if err != nil {
		return err
	}
	for file := range trashed {
		delete(lacking, file)
	}

	// A mover may have restored a file between the two reads.
	if err := d.dropStored(ctx, lacking); err != nil {
		return err
	}
	if len(lacking) == 0 {
		return nil
	}
	return fmt.Errorf("nothing was restored: %w; to restore the rest, pass --allow-partial", errLacking(lacking))
}

// dropStored removes the files that have a replica which is available, or on its way to the trash.
func (d *deletionUndo) dropStored(ctx context.Context, files map[client.DIDName]bool) error {
	for some := range slices.Chunk(slices.Collect(maps.Keys(files)), filesAtOnce) {
		body := map[string]any{"dids": some, "details": true}
		for file, err := range client.Lines[fileReplicas](ctx, d.api, []string{"replicas", "exists"}, nil, body) {
			if err != nil {
				return err
			}
			for _, replica := range file.Replicas {
				if replica.State == "AVAILABLE" || replica.State == "BEING_DELETED" {
					delete(files, file.DIDName)
				}
			}
		}
	}
	return nil
}
