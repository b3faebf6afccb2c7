package trashcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/localcopies"
)

type restoreCmd struct {
	cli.Session `embed:""`
	cli.Format  `embed:""`
	All         bool                     `env:"-" help:"Restore everything that you may see in the trash."`
	Waiting     localcopies.RestoreFlags `embed:""`
	Selection   selection                `embed:""`
}

// Run asks for the restores, and prints their entries. An entry that is refused does not stop the others.
func (c *restoreCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(s, func(api *client.Client) error {
		found, err := c.Selection.collectEntries(ctx, api, c.All)
		if err != nil {
			return err
		}
		if len(found) == 0 {
			return cli.WithCode(cli.ExitNotFound, errors.New("the trash has no such files"))
		}
		r := localcopies.Restore{Config: localcopies.Config{Client: api, Folders: c.Waiting.Folder, Err: s.Err}}
		err = r.Request(ctx, localcopies.LatestEntries(found, c.Selection.namesID))
		outcome := "a mover of the RSE will bring back %s; add --wait to wait for it"
		if err == nil && c.Waiting.Wait {
			outcome, err = "restored %s; rules that have ended are not restored", r.Wait(ctx)
		}
		if len(r.Accepted) > 0 {
			err = cmp.Or(err, printEntries(s, &c.Format, cli.Each(r.Accepted)))
		}
		if err == nil && r.Failed > 0 {
			err = fmt.Errorf("%s cannot be restored, the first because: %w", formatFiles(r.Failed), r.First)
		}
		return cli.Done(s, err, outcome, formatFiles(len(r.Accepted)))
	})
}
