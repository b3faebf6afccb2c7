package addcmd

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// recordFindings rereads the files whose condition may differ from what the catalogue has recorded, and reports the
// results to the catalogue. A missing or changed file then stops counting as a good copy, and a file that is intact
// again counts as one. A dry run records nothing.
func (r *run) recordFindings(ctx context.Context, stall time.Duration) error {
	var names []client.DIDName
	for name := range r.toRecord.Range {
		names = append(names, name.(client.DIDName))
	}
	if r.dryRun || len(names) == 0 {
		return nil
	}
	reader, err := mover.New(mover.Config{
		Client: r.api, OtherWork: true, Parallel: r.parallel, Stall: stall, Folders: []string{r.place.Folder}, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return err
	}
	files := func(yield func(client.Replicas, error) bool) {
		for some := range slices.Chunk(names, lookupSize) {
			query := client.ReplicaQuery{DIDs: some, RSEs: r.place.Name, Schemes: []string{"file"}, Domain: "all", IgnoreAvailability: true, Versions: true, OnlyOwn: true}
			for file, err := range cli.Spool(r.api.ListReplicas(ctx, query)) {
				if !yield(file, err) {
					return
				}
			}
		}
	}
	_, err = reader.Verify(ctx, mover.Verification{
		Files: files, Records: func(string) bool { return true }, Found: func(client.DIDName, string, mover.Result, error) {},
	})
	return err
}
