package trashcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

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
	err = plan.RollBack(ctx, func(ctx context.Context) error { return restoreNow(ctx, r, entries) })
	if len(successors) > 0 && (r.Failed > 0 || err != nil && !errors.Is(err, client.ErrConflict)) { // a refusal has changed nothing
		fmt.Fprintln(s.Err, howToFinish)
	}
	return err
}
