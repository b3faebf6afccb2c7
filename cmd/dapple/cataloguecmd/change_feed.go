package cataloguecmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// Changes prints the catalogue's change feed.
type Changes struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Follow     bool       `short:"f" env:"-" help:"Print changes as they happen, until you press Ctrl-C. Without --since, only new changes are printed."`
	Since      *feedStart `env:"-" help:"Start after this revision, at a time such as 2026-01-31T06:00:00Z, or a duration such as 2h ago. 0 starts with the oldest retained change." placeholder:"REVISION|TIME"`
	Kind       string     `env:"-" help:"Only these kinds of change, separated by commas, such as rule.added, or rule for all changes to rules." placeholder:"KIND"`
	Scope      string     `env:"-" help:"Only scopes that begin with this text."`
	RSE        string     `name:"rse" env:"-" help:"Only changes at the RSEs of this expression." placeholder:"EXPRESSION"`
	Limit      int        `env:"-" help:"Exit after this number of changes." placeholder:"N"`
}

// Run prints one line per change.
func (c *Changes) Run(ctx context.Context, s *cli.Streams) error {
	query := client.ChangeQuery{Scope: c.Scope, Kinds: c.Kind, RSEs: c.RSE, Present: !c.Follow, OnlyNew: c.Follow && c.Since == nil}
	if c.Since != nil {
		query.Since, query.SinceTime = c.Since.revision, time.Time(c.Since.time)
	}
	show := func(item any) error {
		_, err := fmt.Fprintln(s.Out, formatChange(item.(*client.Change)))
		return err
	}
	if c.JSON || c.Output != "" {
		var err error
		if show, err = c.NewItemPrinter(s.Out); err != nil {
			return err
		}
	}
	err := c.View(ctx, s, func(api *client.Client) error {
		for change, err := range cli.AtMost(api.Changes(ctx, query), c.Limit) {
			if err == nil {
				err = show(&change)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	if errors.Is(err, client.ErrChangesGone) {
		return fmt.Errorf("%w. The feed was trimmed, or the cluster was restored or recovered. To start with the oldest retained change, use --since 0", err)
	}
	if c.Follow && errors.Is(err, context.Canceled) {
		return nil // an interrupt is the normal way to stop
	}
	return err
}

// formatChange formats a change as one human-readable line.
func formatChange(c *client.Change) string {
	b := &strings.Builder{}
	fmt.Fprintf(b, "%s  %-18s", c.Time.Local().Format(time.DateTime), c.Kind)
	part := func(before, text string) {
		if text != "" {
			b.WriteString(before + text)
		}
	}
	name := c.Scope + c.Name
	if c.Scope != "" && c.Name != "" {
		name = c.Scope + ":" + c.Name
	}
	part(" ", name)
	if c.Type != "" {
		part(" (", c.Type+")")
	}
	if c.ChildName != "" {
		part(" - ", c.ChildScope+":"+c.ChildName)
	}
	part(" at ", c.RSE)
	part(" ", c.Key)
	if value := string(c.Value); value != "" {
		part(" = ", value)
	}
	part(" ", c.Old)
	if c.Old != "" && c.New != "" {
		part(" -> ", c.New)
	} else {
		part(" ", c.New)
	}
	part(" by ", c.Account)
	return cli.EscapeControls(b.String())
}
