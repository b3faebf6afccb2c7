package trashcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
)

type restoreCmd struct {
	cli.Caller `embed:""`
	cli.Format `embed:""`
	All        bool               `env:"-" help:"Restore everything that you may see in the trash."`
	Replace    bool               `env:"-" help:"If another file has the name, move its copies and originals to the trash, and restore into its datasets and folders. This undoes dapple add --accept, and includes --wait."`
	Storage    storageflags.Flags `embed:"" prefix:"storage-"`
	Wait       bool               `env:"-" help:"Wait until the files are back. The command itself restores the files in your local folders."`
	Folder     []string           `env:"-" sep:"none" help:"Local folder to allow for --wait, besides those that you named with dapple add or rse add." placeholder:"PATH"`
	Selection  selection          `embed:""`
}

// Validate returns an error if the flags do not go together. The parser calls it.
func (c *restoreCmd) Validate() error {
	waiting := localcopies.RestoreFlags{Wait: c.Wait || c.Replace, Folder: c.Folder}
	return waiting.Validate()
}

// Run asks the catalogue to restore the selected files from the trash, and prints their trash entries. An entry
// that is refused does not stop the others.
func (c *restoreCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		if err := locations.RefuseReadOnlyKey(ctx, api); err != nil {
			return err
		}

		withdrawn, err := c.findWithdrawn(ctx, api)
		if err != nil {
			return err
		}
		found, err := c.Selection.collectEntries(ctx, api, c.All, withdrawn...)
		if err != nil {
			return err
		}
		if len(found) == 0 && len(withdrawn) == 0 {
			return cli.WithCode(cli.ExitNotFound, errors.New("the trash has no such files"))
		}

		r := localcopies.Restore{Client: api, Folders: c.Folder, Err: s.Err}
		outcome := "restored %s"
		if c.Replace {
			err = c.replaceFiles(ctx, &r, found)
		} else {
			outcome, err = c.restoreFiles(ctx, &r, found, withdrawn)
		}

		if len(r.Accepted) > 0 {
			err = cmp.Or(err, printEntries(s, &c.Format, cli.Each(r.Accepted)))
		}
		if err == nil && r.Failed > 0 {
			err = r.Failure()
		}
		if err == nil && len(r.Accepted) == 0 && len(withdrawn) > 0 {
			return printEntries(s, &c.Format, cli.Each(r.Accepted))
		}
		return s.ConfirmSuccess(err, outcome, formatFiles(len(r.Accepted)))
	})
}

// restoreFiles is a restore without --replace. It returns the format of the message that reports its success.
func (c *restoreCmd) restoreFiles(ctx context.Context, r *localcopies.Restore, found []client.TrashEntry, withdrawn []client.DIDName) (string, error) {
	others, err := c.undoWithdrawals(ctx, r, found, withdrawn)
	if err != nil {
		return "", err
	}
	others = c.skipEarlier(r, c.preferPending(others), len(withdrawn) > 0)
	chosen := localcopies.LatestEntries(others, c.Selection.namesID)
	if c.Wait {
		return "restored %s; rules that have ended are not restored", restoreNow(ctx, r, chosen)
	}
	return "a mover of the RSE will bring back %s; add --wait to wait for it", r.Request(ctx, chosen)
}

// newHost returns the command's access to the catalogue and the storage.
func (c *restoreCmd) newHost(r *localcopies.Restore) (removal.Host, error) {
	web, err := c.Storage.OpenForUser(cli.ReadSecret)
	if err != nil {
		return removal.Host{}, cli.WithCode(cli.ExitUsage, err)
	}
	host := removal.Host{API: r.Client, Web: web, Hosts: c.Storage.Hosts, Err: r.Err}
	for _, folder := range c.Folder {
		resolved, err := locations.Canonical(folder)
		if err != nil {
			return removal.Host{}, fmt.Errorf("--folder: %w", err)
		}
		host.Named = append(host.Named, resolved)
	}
	return host, nil
}

// skipEarlier leaves out earlier content, unless the user has given its id. A file that has no other entry fails,
// unless only a pattern or a flag has selected it, and there is something else to restore, as there is with hasOthers.
func (c *restoreCmd) skipEarlier(r *localcopies.Restore, found []client.TrashEntry, hasOthers bool) []client.TrashEntry {
	kept := slices.DeleteFunc(localcopies.WithoutEarlier(found, c.Selection.namesID), func(e client.TrashEntry) bool {
		// A name means the latest file that has had it, unless a rule says which one.
		return localcopies.IsNamesake(&e) && len(c.Selection.Files) > 0 && c.Selection.Rule == "" && !c.Selection.namesID(&e)
	})
	seen, skipped := map[string]bool{}, 0
	for i := range kept {
		seen[localcopies.FileOf(&kept[i])] = true
	}
	for _, e := range slices.Backward(found) {
		file := localcopies.FileOf(&e)
		switch {
		case seen[file]:
		case (hasOthers || len(kept) > 0) && !slices.Contains(c.Selection.Files, file):
			skipped++
		default:
			r.ReportFailure(&e, cli.WithCode(cli.ExitConflict, fmt.Errorf("the name %s has other content now, or had when it was deleted. %s", file, howToGetEarlier)))
		}
		seen[file] = true
	}
	if skipped > 0 {
		fmt.Fprintf(r.Err, "skipped %s, of which the selection has only earlier content\n", formatFiles(skipped))
	}
	return kept
}

const howToGetEarlier = "To get the old content, give the id of its entry, and add --replace if the file exists. " +
	"Or copy it from its `trash_pfns` in `dapple trash list --json`"

func restoreNow(ctx context.Context, r *localcopies.Restore, entries []client.TrashEntry) error {
	if err := r.Request(ctx, entries); err != nil {
		return err
	}
	return r.Wait(ctx)
}
