package localcopies

import (
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

// isReplicaInTheWay reports whether a node has refused a restore because of a replica at the entry's RSE.
// The refusal has another class if another file has taken the name.
func isReplicaInTheWay(err error) bool {
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Class == "Duplicate"
}

// isOvertaken reports whether the RSE of a held entry has a good copy of its content. Once a withdrawn file is available
// again, its rules ask for the missing copies. These can arrive first if a mover has leased them
// before the restore was requested.
func isOvertaken(e *client.TrashEntry, file *locations.File) bool {
	if !e.Withdrawn || file == nil {
		return false
	}

	hasSameContent := file.Bytes == e.Bytes && removal.ContentOf(&file.Replicas).Equals(removal.TrashedContentOf(e))
	return hasSameContent && file.Verdicts[e.RSE] == client.VerdictGood
}

func (r *Restore) settleOvertaken(e *client.TrashEntry) {
	fmt.Fprintf(r.Err, "%s has another copy of %s by now, so entry %d stays in the trash\n", e.RSE, shell.Quote(FileOf(e)), e.ID)
	markRestored(e)
}

// settleIfOvertaken marks an entry as restored if a replica of its file is in the way, and isOvertaken. It reports
// whether it did. It returns false if the catalogue cannot tell, so that the refusal of the restore stands.
func (r *Restore) settleIfOvertaken(ctx context.Context, e *client.TrashEntry) bool {
	if !e.Withdrawn {
		return false
	}

	files, err := locations.ReadFiles(ctx, r.Client, []client.DIDName{nameOf(e)})
	if err != nil {
		return false
	}
	if !isOvertaken(e, files[nameOf(e)]) {
		return false
	}

	r.settleOvertaken(e)
	return true
}
