package cataloguecmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/keeping"
)

// setKeeping gives the added RSE the attribute keep_last_copies, if a flag asks for it.
func (a *rseAddCmd) setKeeping(ctx context.Context, s *cli.Streams, api *client.Client) error {
	if !a.KeepLastCopies && !a.NoKeepLastCopies {
		return nil
	}

	// With a path or URL, the RSE may have existed before.
	defer watchProtection(ctx, s, api, a.RSE)()
	if err := api.SetRSEAttribute(ctx, a.RSE, client.AttributeKeepLastCopies, a.KeepLastCopies); err != nil {
		return fmt.Errorf("%s exists, but an administrator must still run %s: %w",
			a.RSE, shell.Command("dapple rse attribute %s %s=%s", a.RSE, client.AttributeKeepLastCopies, a.KeepLastCopies), err)
	}
	return nil
}

// watchProtection returns a function to call after a change to an RSE. It warns of the files in the trash if the change
// has ended the protection of last copies. A failed request only suppresses the warning.
func watchProtection(ctx context.Context, s *cli.Streams, api *client.Client, rse string) (warn func()) {
	before, _ := api.TrashUsageAt(ctx, rse)
	if keeping.ProtectionOf(before) == keeping.Unprotected || before.Files == 0 {
		return func() {}
	}

	return func() {
		now, err := keeping.ProtectionAt(ctx, api, rse)
		if err != nil {
			return
		}
		if now != keeping.Unprotected {
			return
		}

		undo := shell.Command("dapple rse attribute %s %s=true", rse, client.AttributeKeepLastCopies)
		if before.KeepsByDefault {
			undo = shell.Command("dapple rse attribute %s --delete %s", rse, client.AttributeKeepLastCopies)
		}
		s.PrintWarnings([]string{fmt.Sprintf("movers may now destroy the %d files (%s) that the trash of %s has kept as last copies, "+
			"and %d more when they expire; to prevent that: %s",
			before.KeptFiles, humanize.Bytes(before.KeptBytes), rse, before.Files-before.KeptFiles, undo)})
	}
}

// changesKeeping reports whether the command sets or deletes the attribute keep_last_copies.
func (a *rseAttributeCmd) changesKeeping() bool {
	isKeeping := func(set cli.Setting) bool { return set.Key == client.AttributeKeepLastCopies }
	return slices.Contains(a.Delete, client.AttributeKeepLastCopies) || slices.ContainsFunc(a.Set, isKeeping)
}
