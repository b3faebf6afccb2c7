package verifycmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// adviseOnWithdrawn says how to get a withdrawn file back. Its copies look missing or changed, but no mover replaces them.
func (r *run) adviseOnWithdrawn(ctx context.Context, s *cli.Streams) {
	file := r.did.Scope + ":" + r.did.Name
	if !r.isFile {
		counts, err := r.api.Completeness(ctx, r.did)
		if err != nil {
			return // the command fails for its findings anyway
		}
		file = counts.Lost
	}

	scope, name, isNamed := strings.Cut(file, ":")
	if isNamed && locations.IsWithdrawn(ctx, r.api, client.DIDName{Scope: scope, Name: name}) {
		fmt.Fprintln(s.Err, locations.ExplainLost(ctx, r.api, r.did, file, ""))
	}
}
