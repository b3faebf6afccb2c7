package trashcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/cli/internal/localcopies"
	"github.com/dapple-catalogue/dapple/cli/internal/removal"
	"github.com/dapple-catalogue/dapple/cli/internal/storageflags"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
)

type restoreCmd struct {
	cli.Session `embed:""`
	cli.Format  `embed:""`
	All         bool                     `env:"-" help:"Restore everything that you may see in the trash."`
	Replace     bool                     `env:"-" help:"If another file has the name, move its copies and originals to the trash, and restore into its datasets and folders. This undoes dapple add --accept, and includes --wait."`
	Storage     storageflags.Flags       `embed:"" prefix:"storage-"`
	Waiting     localcopies.RestoreFlags `embed:""`
	Selection   selection                `embed:""`
}

// Run asks the catalogue to restore the selected files from the trash, and prints their trash entries. An entry
// that is refused does not stop the others.
func (c *restoreCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.DoFresh(s, func(api *client.Client) error {
		found, err := c.Selection.collectEntries(ctx, api, c.All)
		if err != nil {
			return err
		}
		if len(found) == 0 {
			return cli.WithCode(cli.ExitNotFound, errors.New("the trash has no such files"))
		}
		r := localcopies.Restore{Config: localcopies.Config{Client: api, Folders: c.Waiting.Folder, Err: s.Err}}
		if !c.Replace {
			found = c.skipEarlier(&r, found)
		}
		found = localcopies.LatestEntries(found, c.Selection.namesID)
		outcome := "restored %s; rules that have ended are not restored"
		switch {
		case c.Replace:
			outcome, err = "restored %s", c.replaceFiles(ctx, s, &r, found)
		case c.Waiting.Wait:
			err = restoreNow(ctx, &r, found)
		default:
			outcome, err = "a mover of the RSE will bring back %s; add --wait to wait for it", r.Request(ctx, found)
		}
		if len(r.Accepted) > 0 {
			err = cmp.Or(err, printEntries(s, &c.Format, cli.Each(r.Accepted)))
		}
		if err == nil && r.Failed > 0 {
			err = r.Failure()
		}
		return cli.Done(s, err, outcome, formatFiles(len(r.Accepted)))
	})
}

// skipEarlier leaves out earlier content, unless the user has given its id. A file that has no other entry fails,
// unless only a pattern or a flag has selected it, and there is something else to restore.
func (c *restoreCmd) skipEarlier(r *localcopies.Restore, found []client.TrashEntry) []client.TrashEntry {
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
		case len(kept) > 0 && !slices.Contains(c.Selection.Files, file):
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

// howToFinish is the advice after a replacement has stopped halfway, when the latest trash entries may hold the edit.
const howToFinish = "To finish a file, run dapple did meta SCOPE:NAME availability=AVAILABLE. If its old content is still in the trash, " +
	"restore those entries by their ids, with --replace. Otherwise, move the edited file away, put the old one there with dapple get, and run dapple add"

// replaceFiles restores files from the trash even if different files have since been registered under their names,
// and replaces those newer files. It replaces a file only if its MD5 differs from that of the trash entry, so an
// entry without an MD5 replaces nothing.
func (c *restoreCmd) replaceFiles(ctx context.Context, s *cli.Streams, r *localcopies.Restore, entries []client.TrashEntry) error {
	web, err := c.Storage.OpenForUser(cli.TLSConfig, cli.ReadSecret)
	if err != nil {
		return cli.WithCode(cli.ExitUsage, err)
	}
	r.Web, r.Hosts, r.AtServers = web, c.Storage.Hosts, true
	var successors []client.DIDName
	host, rses := removal.Host{API: r.Client, Servers: locations.Servers{Web: web, Hosts: r.Hosts}, Err: s.Err}, map[string]bool{}
	for _, e := range entries {
		if !e.Replica || e.MD5 == "" {
			continue
		}
		name := client.DIDName{Scope: e.Scope, Name: e.Name}
		// If an earlier command began to replace this file's content and did not finish, the file's latest trash
		// entries may hold the wrong version. So refuse, and let the user choose the entries by id.
		withdrawn, err := locations.HasAvailability(ctx, r.Client, name, "WITHDRAWN")
		if err != nil {
			return err
		}
		if withdrawn {
			return removal.Refusal("%s is withdrawn by a run that has not finished. %s", locations.Quote(e.Scope+":"+e.Name), howToFinish)
		}
		if now, err := r.Client.GetDID(ctx, name); err != nil && !errors.Is(err, client.ErrNotFound) {
			return err
		} else if now.MD5 != nil && *now.MD5 != e.MD5 && !slices.Contains(successors, name) {
			successors = append(successors, name)
		}
		rses[e.RSE] = true
	}
	for rse := range rses {
		if err := locations.CheckNotAway(ctx, r.Client, rse, host.Servers); err != nil {
			return removal.Refusal("%v", err)
		}
	}
	plan, err := host.PrepareReplacement(ctx, successors)
	if err != nil {
		return err
	}
	return rollBack(ctx, plan, r, entries)
}

var errPending = errors.New("it stays in the trash, because a mover will still restore the earlier content")

// rollBack replaces the files of a plan by the content of entries. A file whose earlier content does not arrive gets its
// present content back, unless a restore is still pending: the two contents would then race for the name.
func rollBack(ctx context.Context, plan *removal.Plan, r *localcopies.Restore, entries []client.TrashEntry) error {
	reinstate := sync.OnceValue(func() error {
		if r.IsPending() {
			return errPending
		}
		return plan.Reinstate(ctx, func(present []client.TrashEntry) error {
			back := localcopies.Restore{Config: r.Config, AtServers: true}
			if err := restoreNow(ctx, &back, present); err != nil {
				return err
			}
			return back.First
		})
	})
	var failure error
	err := plan.RollBack(ctx, func(ctx context.Context) error {
		failure = restoreNow(ctx, r, entries)
		if r.IsPending() {
			return failure
		}
		_ = reinstate() // RollBack can finish the other files only if all files exist; the error is reported below
		return nil
	})
	unfinished := reinstate() // RollBack may have failed before the restore
	if unfinished != nil {
		fmt.Fprintln(r.Err, "the present content is not back:", unfinished)
	}
	if unfinished != nil && !r.IsPending() {
		fmt.Fprintln(r.Err, "If a file leaves the catalogue, run dapple trash restore SCOPE:NAME")
	}
	if unfinished != nil || err != nil && len(r.Accepted) > 0 {
		fmt.Fprintln(r.Err, howToFinish)
	}
	return cmp.Or(failure, err, unfinished)
}
