package cataloguecmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

type accountGrantCmd struct {
	cli.Caller `embed:""`
	Revoke     bool   `env:"-" help:"Take the grant away."`
	Name       string `arg:"" name:"account" help:"The confined account." predictor:"account"`
	Scope      string `arg:"" help:"The scope that it may read." predictor:"scope"`
}

// Run adds or revokes the grant. An existing grant is no error.
func (c *accountGrantCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		found, err := api.GetAccount(ctx, c.Name)
		if err != nil {
			return err
		}
		if found.Type != client.AccountConfined {
			return notConfinedError(c.Name)
		}
		granted, err := api.GrantedScopes(ctx, c.Name)
		if err != nil {
			return err
		}
		switch exists := slices.Contains(granted, c.Scope); {
		case c.Revoke && exists:
			return s.ConfirmSuccess(api.RevokeScope(ctx, c.Name, c.Scope), "revoked the grant of %s for the scope %s", c.Name, c.Scope)
		case c.Revoke:
			return cli.WithCode(cli.ExitNotFound, fmt.Errorf("%s has no grant for the scope %s: %s lists its grants",
				c.Name, c.Scope, shell.Command("dapple account show %s", c.Name)))
		case !exists:
			err = c.addGrant(ctx, api)
		}
		return s.ConfirmSuccess(err, "%s may read the scope %s", c.Name, c.Scope)
	})
}

// addGrant refuses an unknown scope, because the grant would open a later scope of that name.
func (c *accountGrantCmd) addGrant(ctx context.Context, api *client.Client) error {
	scopes, err := api.ScopeOwners(ctx)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(scopes, func(o client.OwnedScope) bool { return o.Scope == c.Scope }) {
		return cli.WithCode(cli.ExitNotFound, fmt.Errorf("there is no scope %s", c.Scope))
	}
	return api.GrantScope(ctx, c.Name, c.Scope)
}

func notConfinedError(account string) error {
	return cli.WithCode(cli.ExitConflict, fmt.Errorf("the account %s reads every scope, and only a new account can be confined", account))
}
