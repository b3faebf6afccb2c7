package cataloguecmd

import (
	"context"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type setPasswordCmd struct {
	cli.Caller      `embed:""`
	Identity        string `help:"User name whose password to reset; by default you change your own." placeholder:"USER"`
	cli.NewPassword `embed:""`
}

// Run changes or resets a password.
func (p *setPasswordCmd) Run(ctx context.Context, s *cli.Streams) error {
	return p.Do(ctx, s, func(api *client.Client) error {
		current := ""
		if p.Identity == "" {
			me, err := api.LogIn(ctx)
			if err != nil {
				return err
			}
			if current, err = p.ReadPassword(s, me.Identity); err != nil {
				return cli.WithCode(cli.ExitUsage, err)
			}
		}
		fresh, err := p.ReadNew(s)
		if err != nil {
			return cli.WithCode(cli.ExitUsage, err)
		}
		if p.Identity != "" {
			return api.ResetPassword(ctx, p.Identity, fresh)
		}
		if err := api.SetPassword(ctx, current, fresh); err != nil {
			return err
		}
		if p.User == "" {
			fmt.Fprintln(s.Err, "The password is changed, which ends your logins. Log in again with: dapple login")
		}
		return nil
	})
}
