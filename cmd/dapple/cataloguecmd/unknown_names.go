package cataloguecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// checkAllExist returns an error that names the DIDs that do not exist. As in Rucio, the API's lists omit such a
// DID unless all are missing.
func checkAllExist(ctx context.Context, api *client.Client, dids []cli.DIDName) error {
	const namesAtOnce = 1000
	if len(dids) == 1 {
		return nil
	}
	found := map[cli.DIDName]bool{}
	for some := range slices.Chunk(cli.ClientNames(dids), namesAtOnce) {
		for meta, err := range api.MetadataOfMany(ctx, some, "DID_COLUMN") {
			if errors.Is(err, client.ErrNotFound) {
				break
			}
			var name cli.DIDName
			if err = cmp.Or(err, json.Unmarshal(meta["scope"], &name.Scope), json.Unmarshal(meta["name"], &name.Name)); err != nil {
				return err
			}
			found[name] = true
		}
	}
	var missing []string
	for _, name := range dids {
		if !found[name] {
			missing = append(missing, name.String())
		}
	}
	return reportMissing("not found", missing)
}

// reportMissing returns an error with the exit code for "not found" that lists the names, or nil if there are none.
func reportMissing(problem string, names []string) error {
	if len(names) == 0 {
		return nil
	}
	return cli.WithCode(cli.ExitNotFound, fmt.Errorf("%s: %s", problem, cli.EscapeControls(strings.Join(names, ", "))))
}
