// Package trashcmd has the commands that list, restore and empty the trash of RSEs.
package trashcmd

import (
	"cmp"
	"context"
	"iter"
	"strconv"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
)

// Commands is `dapple trash`.
type Commands struct {
	List    listCmd    `cmd:"" help:"List deleted files that can be restored, with who deleted them and why."`
	Restore restoreCmd `cmd:"" help:"Restore deleted files with their replicas, metadata and attachments."`
	Empty   emptyCmd   `cmd:"" help:"Destroy files in the trash before they expire. This cannot be undone."`
}

type listCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Selection  selection `embed:""`
}

// Run lists the selected files in the trash.
func (c *listCmd) Run(ctx context.Context, s *cli.Streams) error {
	c.IfEmpty("the trash has no such files")
	return c.View(ctx, s, func(api *client.Client) error {
		var last lastCopies
		if err := printEntries(s, &c.Format, last.counting(c.Selection.listEntries(ctx, api))); err != nil {
			return err
		}
		last.printKeptSpace(ctx, api, s.Err)
		if len(c.Selection.Files) < 2 {
			return nil // for a single unknown name, the empty list is the answer
		}
		return c.Selection.checkKnown(ctx, api)
	})
}

func printEntries(s *cli.Streams, f *cli.Format, entries iter.Seq2[client.TrashEntry, error]) error {
	type entry = client.TrashEntry
	return cli.PrintList(s, f, entries,
		cli.Col("ID", func(e *entry) string { return strconv.FormatUint(e.ID, 10) }),
		cli.Col("FILE", localcopies.FileOf),
		cli.Col("RSE", func(e *entry) string { return e.RSE }),
		cli.Col("SIZE", func(e *entry) string { return humanize.Bytes(e.Bytes) }),
		cli.Col("DELETED", func(e *entry) string { return cli.Moment(&e.DeletedAt) }),
		cli.Col("BY", func(e *entry) string { return cmp.Or(e.DeletedBy, "-") }),
		cli.Col("EXPIRES", func(e *entry) string { return cli.Moment(&e.ExpiresAt) }),
		cli.Col("STATE", func(e *entry) string { return e.State }),
		cli.Col("REASON", func(e *entry) string {
			reason := e.Reason
			if e.Deliberate {
				reason += "; deleted deliberately"
			}
			if e.Error != "" {
				reason += "; last error: " + e.Error
			}
			return reason
		}),
	)
}

func idsOf(entries []client.TrashEntry) []uint64 {
	ids := make([]uint64, len(entries))
	for i := range entries {
		ids[i] = entries[i].ID
	}
	return ids
}

// formatFiles returns a number of files as text, such as "1 file".
func formatFiles(n int) string {
	if n == 1 {
		return "1 file"
	}
	return humanize.Comma(int64(n)) + " files"
}
