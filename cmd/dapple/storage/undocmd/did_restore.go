package undocmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
)

// Command is the command dapple did restore.
type Command struct {
	cli.Caller   `embed:""`
	Waiting      localcopies.RestoreFlags `embed:""`
	AllowPartial bool                     `env:"-" help:"Restore the rest if some files cannot be restored, and do not fail for them."`
	DIDs         []cli.DIDName            `arg:"" name:"scope:name" help:"The datasets and containers."`
}

// Run restores the collections atomically, and then their files. With --wait, the command can be repeated until
// all files are restored.
func (c *Command) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		deletion, err := c.beginUndo(ctx, api)
		if err != nil {
			return err
		}
		files := localcopies.Restore{Client: api, Folders: c.Waiting.Folder, Err: s.Err}
		err = deletion.restoreFiles(ctx, &files)
		if err == nil && c.Waiting.Wait {
			err = files.Wait(ctx)
		}
		if len(deletion.missingRules) > 0 {
			fmt.Fprintln(s.Err, "rules are not restored; once the files are back, add the rules again:")
		}
		for i := range deletion.missingRules {
			fmt.Fprintln(s.Err, " ", ruleAddCommand(&deletion.missingRules[i]))
		}
		if err == nil {
			err = c.judgeShortfall(s, deletion.shortfall(&files))
		}
		if err == nil && !c.Waiting.Wait && len(files.Accepted) > 0 {
			fmt.Fprintf(s.Err, "movers will bring back %d copies from the trash; to wait for them, repeat the command with --wait\n", len(files.Accepted))
		}
		return s.ConfirmSuccess(err, "restored %s", cli.DescribeDIDs(c.DIDs))
	})
}

// beginUndo restores the collections, unless they would lack files and the user does not allow that.
func (c *Command) beginUndo(ctx context.Context, api *client.Client) (*deletionUndo, error) {
	deletion, err := prepareUndo(ctx, api, cli.ClientNames(c.DIDs))
	if err != nil {
		return nil, err
	}
	if !c.AllowPartial {
		if err = deletion.refusePartial(ctx); err != nil {
			return nil, err
		}
	}

	err = deletion.restoreCollections(ctx, c.Waiting.Wait)
	if errors.Is(err, client.ErrConflict) {
		return nil, cli.WithCode(cli.ExitConflict, fmt.Errorf("%w. Do not delete the new DID to free the name: only the latest deletion of a name "+
			"can be undone. Restore the old files with dapple trash restore, and attach them with dapple did attach", cli.ExplainError(err)))
	}
	return deletion, err
}

// judgeShortfall returns the error of a partial restore, or prints it as a warning if the user allows that.
func (c *Command) judgeShortfall(s *cli.Streams, shortfall error) error {
	if shortfall == nil {
		return nil
	}
	if !c.AllowPartial {
		return fmt.Errorf("restored %s only in part: %w", cli.DescribeDIDs(c.DIDs), shortfall)
	}

	fmt.Fprintln(s.Err, "warning:", filetree.PrintableLine(shortfall.Error()))
	return nil
}

// ruleAddCommand returns the dapple rule add command line that recreates a rule. If the rule has options that no
// flag can set, the line ends with a shell comment that says so.
func ruleAddCommand(r *client.Rule) string {
	flags := []string{"--owner=" + r.Account}
	addFlag := func(flag, value, usual string) {
		if value != usual && value != "" {
			flags = append(flags, flag+"="+value)
		}
	}
	addFlag("--grouping", r.Grouping, "DATASET")
	addFlag("--activity", r.Activity, "User Subscriptions")
	addFlag("--notify", r.Notification[:min(len(r.Notification), 1)], "N")
	if r.Comment != nil {
		addFlag("--comment", *r.Comment, "")
	}
	if r.ExpiresAt != nil {
		if end, err := time.Parse(time.RFC1123, *r.ExpiresAt); err == nil {
			addFlag("--lifetime", fmt.Sprintf("%dh", max(time.Until(end), 0)/time.Hour+1), "")
		}
	}

	line := shell.Command("dapple rule add %s %s %s %s", r.Scope+":"+r.Name, r.Copies, r.RSEExpression, flags)
	if r.Weight != nil || r.SourceExpression != nil {
		line += " # it also had a weight or a source expression, which only the API sets"
	}

	return line
}
