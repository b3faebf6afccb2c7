package copycmd

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// faultReporter makes a copy suspect that was found missing, damaged or unreadable, so that no purge relies on it. It
// must see the storage's marker, because this host may only lack the disk.
type faultReporter func(f *client.Replicas, rse, pfn, finding string)

const missingOrDamaged = "dapple get or put has found it missing or damaged"

func newFaultReporter(ctx context.Context, api *client.Client, files *storage.Replicas) faultReporter {
	listStorages := sync.OnceValues(func() ([]client.MarkedStorage, error) { return api.MarkedStorages(ctx) })
	return func(f *client.Replicas, rse, pfn, finding string) {
		if f.Verdicts[rse] != client.VerdictGood { // repeated reports can make a replica bad
			return
		}
		storages, _ := listStorages()
		for _, s := range storages {
			i := slices.IndexFunc(s.PFNs, func(root string) bool { return strings.HasPrefix(pfn, root) })
			if s.RSE != rse || !s.MayReport || s.Marker == "" || i < 0 {
				continue
			}
			at := marker.Storage{Root: s.PFNs[i], Files: files}
			if id, _ := filetree.Ask(at.Location(), func() (string, error) { return at.Read(ctx) }); id == s.Marker {
				_, _ = api.DeclareSuspiciousAt(ctx, rse, []client.DIDName{{Scope: f.Scope, Name: f.Name}}, command.ReasonReadOnce+finding)
				f.Verdicts[rse] = client.VerdictSuspect
			}
		}
	}
}
