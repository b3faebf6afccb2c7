package cataloguecmd

import (
	"context"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// Scope groups the commands for scopes.
type Scope struct {
	List scopeListCmd `cmd:"" help:"List the scopes with their owners."`
	Add  scopeAddCmd  `cmd:"" help:"Add a scope."`
}

type scopeListCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Owner      string `env:"-" help:"Only the scopes of this account." placeholder:"ACCOUNT" predictor:"account"`
}

// Run lists the scopes with their owners.
func (l *scopeListCmd) Run(ctx context.Context, s *cli.Streams) error {
	return l.View(ctx, s, func(api *client.Client) error {
		all, err := api.ScopeOwners(ctx)
		if err != nil {
			return err
		}
		var wanted []client.OwnedScope
		for _, scope := range all {
			if l.Owner == "" || scope.Account == l.Owner {
				wanted = append(wanted, scope)
			}
		}
		columns := []cli.Column[client.OwnedScope]{
			cli.Col("SCOPE", func(o *client.OwnedScope) string { return o.Scope }),
			cli.Col("OWNER", func(o *client.OwnedScope) string { return o.Account }),
		}
		// Add a third column only on a terminal: scripts expect two.
		if slices.ContainsFunc(wanted, func(o client.OwnedScope) bool { return o.PathNames }) && cli.IsTerminal(s.Out) {
			columns = append(columns, cli.Col("PATH NAMES", func(o *client.OwnedScope) string { return cli.YesNo(o.PathNames) }))
		}
		return cli.PrintList(s, &l.Format, cli.Each(wanted), columns...)
	})
}

type scopeAddCmd struct {
	cli.Caller `embed:""`
	Owner      string `env:"-" help:"Account that owns the scope; by default yours." placeholder:"ACCOUNT" predictor:"account"`
	PathNames  bool   `env:"-" help:"Accept any relative path in UTF-8 as a name, such as 'Lab meeting (1).docx'. This cannot be changed later."`
	Scope      string `arg:"" help:"Name of the new scope."`
}

// Run adds the scope.
func (a *scopeAddCmd) Run(ctx context.Context, s *cli.Streams) error {
	return a.Do(ctx, s, func(api *client.Client) error {
		owner := a.Owner
		if owner == "" {
			me, err := api.Whoami(ctx)
			if err != nil {
				return err
			}
			owner = me.Account
		}
		add := api.AddScope
		if a.PathNames {
			add = api.AddPathScope
		}
		return s.ConfirmSuccess(add(ctx, owner, a.Scope), "added the scope %s of %s", a.Scope, owner)
	})
}
