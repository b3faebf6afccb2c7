package foldercmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/removal"
	"github.com/dapple-catalogue/dapple/tools/storage/renaming"
)

// Rename is the command dapple did rename.
type Rename struct {
	cli.Caller `embed:""`
	Yes        bool               `env:"-" help:"Carry out the plan without asking."`
	Storage    storageflags.Flags `embed:"" prefix:"storage-"`
	Old        cli.DIDName        `arg:"" name:"old" help:"The earlier name of the file or folder, as SCOPE:NAME."`
	New        cli.DIDName        `arg:"" name:"new" help:"Its present name, which dapple add has registered, as SCOPE:NAME."`
}

// Run shows the plan, asks, and carries it out. It fails if an old name is left for a later run.
func (c *Rename) Run(ctx context.Context, s *cli.Streams) error {
	c.Old.Name, c.New.Name = strings.TrimRight(c.Old.Name, "/"), strings.TrimRight(c.New.Name, "/")
	if c.Old == c.New || c.Old.Name == "" || c.New.Name == "" {
		return cli.UsageError("give two different names of a file or folder, as in: dapple did rename lab:day2 lab:tuesday")
	}
	web, err := c.Storage.OpenForUser(cli.ReadSecret)
	if err != nil {
		return cli.UsageError("%w", err)
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		if err := locations.RefuseReadOnlyKey(ctx, api); err != nil {
			return err
		}

		host := removal.Host{API: api, Err: s.Err}
		host.Servers = locations.Servers{Web: web, Hosts: c.Storage.Hosts}
		if err := c.checkNewNames(ctx, host.API); err != nil {
			return err
		}
		plan, err := renaming.Prepare(ctx, host, client.DIDName(c.Old), client.DIDName(c.New))
		if err != nil {
			return err
		}
		if len(plan.Files) == 0 {
			fmt.Fprintf(s.Err, "nothing to rename: no file is called %s, or is in that folder\n", cli.EscapeControls(c.Old.String()))
			return nil
		}
		printRenamePlan(s, plan)
		var trashing []string
		if len(plan.With(renaming.Renamed, renaming.Waits, renaming.Blocked)) > 0 {
			if err := c.confirm(ctx, s); err != nil {
				return err
			}
			if trashing, err = plan.CarryOut(ctx); err != nil {
				return err
			}
		}
		return reportRename(s, plan, trashing)
	})
}

// checkNewNames returns an error unless dapple add has registered the new name of the file or folder.
func (c *Rename) checkNewNames(ctx context.Context, api *client.Client) error {
	names, err := renaming.Names(ctx, api, client.DIDName(c.New))
	if err != nil || len(names) > 0 {
		return err
	}
	if old, err := api.GetDID(ctx, client.DIDName(c.Old)); err == nil && old.Type != "FILE" {
		return cli.UsageError("%s is a %s, and only files and folders can be renamed", c.Old, strings.ToLower(old.Type))
	}
	return cli.WithCode(cli.ExitNotFound, fmt.Errorf("no file is called %s, or is in that folder: first rename the file or folder on the disk, and run dapple add", c.New))
}

func printRenamePlan(s *cli.Streams, plan *renaming.Plan) {
	for _, f := range plan.Files {
		if f.Fate != renaming.Renamed {
			fmt.Fprintln(s.Err, cli.EscapeControls(fmt.Sprintf("keep %s: %s", renaming.Text(f.Old), f.Reason)))
		}
		if f.Fate == renaming.Renamed && f.OtherOwner {
			fmt.Fprintln(s.Err, cli.EscapeControls(fmt.Sprintf("warning: %s has another owner than %s, so movers purge its copies like those of a deleted file",
				renaming.Text(f.Old), renaming.Text(f.New))))
		}
		if f.Fate != renaming.Left && len(f.Overruled) > 0 {
			fmt.Fprintln(s.Err, cli.EscapeControls(fmt.Sprintf("%s keeps its own metadata instead of %s", renaming.Text(f.New), strings.Join(f.Overruled, ", "))))
		}
	}
	fmt.Fprintf(s.Err, "plan: %d to rename, %d to wait for copies, %d to leave\n",
		len(plan.With(renaming.Renamed)), len(plan.With(renaming.Waits)), len(plan.With(renaming.Blocked, renaming.Left, renaming.Freed)))
}

func (c *Rename) confirm(ctx context.Context, s *cli.Streams) error {
	if c.Yes {
		return nil
	}
	return cli.Confirm(ctx, s, "Carry out this plan?", "nothing was changed", "carry out this plan without a terminal")
}

// reportRename prints the outcome. trashing has the RSEs at which a mover has yet to trash old copies.
func reportRename(s *cli.Streams, plan *renaming.Plan, trashing []string) error {
	fmt.Fprintf(s.Out, "renamed %d of %d files\n", len(plan.With(renaming.Renamed)), len(plan.Files))
	if len(trashing) > 0 {
		fmt.Fprintln(s.Err, "an old name stays in use until a mover has moved its copies to the trash, at", strings.Join(trashing, ", "))
	}
	if left := len(plan.With(renaming.Blocked, renaming.Left)); left > 0 {
		return fmt.Errorf("%d of the old names must stay, for the reasons above", left+len(plan.With(renaming.Waits)))
	}
	if waiting := len(plan.With(renaming.Waits)); waiting > 0 {
		return fmt.Errorf("%d of the old names must stay until the new ones have their copies: run a mover or dapple rule wait, and repeat this command", waiting)
	}
	return nil
}
