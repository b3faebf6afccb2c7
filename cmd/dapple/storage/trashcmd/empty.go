package trashcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/alecthomas/kong"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type emptyCmd struct {
	cli.Caller `embed:""`
	cli.Format `embed:""`
	All        bool      `env:"-" help:"Empty the trash of all RSEs."`
	Yes        bool      `env:"-" help:"Do not ask. Without this flag and without a terminal, the command only lists the files."`
	Selection  selection `embed:""`
}

// AfterApply refuses an empty filter, as from an unset shell variable, which would select more files than intended.
func (c *emptyCmd) AfterApply(parsed *kong.Context) error {
	values := map[string]string{"rse": c.Selection.RSE, "by": c.Selection.By, "rule": c.Selection.Rule}
	for _, given := range parsed.Path {
		if given.Flag == nil {
			continue
		}
		if value, isFilter := values[given.Flag.Name]; isFilter && value == "" {
			return cli.UsageError("--%s is empty; nothing was destroyed", given.Flag.Name)
		}
	}
	return nil
}

// Run lists the files, and after a confirmation lets movers destroy exactly those.
func (c *emptyCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		found, err := c.Selection.collectEntries(ctx, api, c.All)
		if err != nil {
			return err
		}
		if paused, err := api.DeletionsPaused(ctx); err != nil {
			return err
		} else if paused {
			return cli.WithCode(cli.ExitConflict, errors.New("nothing was destroyed: "+client.PauseAdvice))
		}
		// The server refuses to destroy a file that is being restored from the trash. Skip such files, unless the
		// user has named one by its id and so should see the refusal.
		found = slices.DeleteFunc(found, func(e client.TrashEntry) bool { return e.State == client.TrashRestoring && !c.Selection.namesID(&e) })
		var skipped skippedEntries
		if c.All {
			if found, err = skipped.dropProtected(ctx, api, s.Err, found); err != nil {
				return err
			}
		}
		c.IfEmpty("the trash has no such files")
		if skipped.files > 0 {
			c.IfEmpty("the trash has no other files")
		}
		if err := printEntries(s, &c.Format, cli.Each(found)); err != nil {
			return err
		}
		if len(found) == 0 {
			return skipped.asError()
		}
		warnOfLastCopies(s.Err, found)
		if err := c.askConfirmation(ctx, s, describeEntries(found)); err != nil {
			return err
		}
		return c.emptyEntries(ctx, api, s.Err, found, &skipped)
	})
}

// emptyEntries lets movers destroy the entries. With --all, it skips the RSEs at which the account may not do that.
func (c *emptyCmd) emptyEntries(ctx context.Context, api *client.Client, w io.Writer, entries []client.TrashEntry, skipped *skippedEntries) error {
	groups := [][]client.TrashEntry{entries}
	if c.All {
		groups = groupByRSE(entries)
	}
	var done []client.TrashEntry
	for _, group := range groups {
		n, err := emptyInBatches(ctx, api, group)
		done = append(done, group[:n]...)
		switch {
		case err == nil:
		case c.All && errors.Is(err, client.ErrDenied):
			skipped.add(w, group[n:], cli.ExitDenied, "you lack the permission delete_replicas for its trash")
		case len(done) > 0:
			return fmt.Errorf("movers will destroy only the first %s: %w", describeEntries(done), err)
		default:
			return err
		}
	}
	if len(done) > 0 {
		fmt.Fprintf(w, "movers will destroy %s\n", describeEntries(done))
	}
	return skipped.asError()
}

// emptyInBatches returns the number of entries that the server has accepted before an error.
func emptyInBatches(ctx context.Context, api *client.Client, entries []client.TrashEntry) (done int, _ error) {
	for some := range slices.Chunk(entries, client.MaxTrashIDs) {
		if err := api.EmptyTrash(ctx, idsOf(some)); err != nil {
			return done, err
		}
		done += len(some)
	}
	return done, nil
}

func (c *emptyCmd) askConfirmation(ctx context.Context, s *cli.Streams, what string) error {
	if c.Yes {
		return nil
	}
	return cli.Confirm(ctx, s, "Destroy "+what+"? They cannot be restored.", "nothing was destroyed", "destroy "+what+" for good")
}

// shownRSEs is the maximum number of RSEs that a summary names.
const shownRSEs = 5

// describeEntries returns the number, the size and the RSEs of the entries, for a message.
func describeEntries(entries []client.TrashEntry) string {
	bytes, rses := uint64(0), map[string]bool{}
	for i := range entries {
		bytes, rses[entries[i].RSE] = bytes+entries[i].Bytes, true
	}
	where := fmt.Sprintf("%d RSEs", len(rses))
	if len(rses) <= shownRSEs {
		where = strings.Join(slices.Sorted(maps.Keys(rses)), ", ")
	}
	return fmt.Sprintf("%s (%s) at %s", formatFiles(len(entries)), humanize.Bytes(bytes), where)
}
