package cli

import (
	"context"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// scopeCmd groups the commands for scopes.
type scopeCmd struct {
	List scopeListCmd `cmd:"" help:"List the scopes with their owners."`
	Add  scopeAddCmd  `cmd:"" help:"Add a scope."`
}

type scopeListCmd struct {
	Viewer `embed:""`
	Format `embed:""`
	Owner  string `env:"-" help:"Only the scopes of this account." placeholder:"ACCOUNT" predictor:"account"`
}

// Run lists the scopes with their owners.
func (l *scopeListCmd) Run(ctx context.Context, s *Streams) error {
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
		columns := []Column[client.OwnedScope]{
			Col("SCOPE", func(o *client.OwnedScope) string { return o.Scope }),
			Col("OWNER", func(o *client.OwnedScope) string { return o.Account }),
		}
		// Add a third column only on a terminal: scripts expect two.
		if slices.ContainsFunc(wanted, func(o client.OwnedScope) bool { return o.PathNames }) && isTerminal(s.Out) {
			columns = append(columns, Col("PATH NAMES", func(o *client.OwnedScope) string { return yesNo(o.PathNames) }))
		}
		return PrintList(s, &l.Format, Each(wanted), columns...)
	})
}

type scopeAddCmd struct {
	Caller    `embed:""`
	Owner     string `env:"-" help:"Account that owns the scope; by default yours." placeholder:"ACCOUNT" predictor:"account"`
	PathNames bool   `env:"-" help:"Accept any relative path in UTF-8 as a name, such as 'Lab meeting (1).docx'. This cannot be changed later."`
	Scope     string `arg:"" help:"Name of the new scope."`
}

// Run adds the scope.
func (a *scopeAddCmd) Run(ctx context.Context, s *Streams) error {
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
		return s.confirmSuccess(add(ctx, owner, a.Scope), "added the scope %s of %s", a.Scope, owner)
	})
}
