package cataloguecmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type apiKeyCmd struct {
	Add    apiKeyAddCmd    `cmd:"" help:"Make an API key for your account, and print it. This needs your password."`
	List   apiKeyListCmd   `cmd:"" help:"List the API keys of an account, or of all accounts, with their ends."`
	Revoke apiKeyRevokeCmd `cmd:"" help:"Revoke an API key and its tokens."`
}

// withLogin is c.Do, and also gives work the caller's login.
func withLogin(ctx context.Context, to *cli.Streams, c *cli.Caller, work func(*client.Client, client.Login) error) error {
	return c.Do(ctx, to, func(api *client.Client) error {
		me, err := api.LogIn(ctx)
		if err != nil {
			return err
		}
		return work(api, me)
	})
}

type apiKeyAddCmd struct {
	cli.Caller `embed:""`
	cli.Result `embed:""`
	Lifetime   cli.Duration `env:"-" default:"90d" help:"Time until the key expires, at most 366d."`
	ReadOnly   bool         `env:"-" help:"Let the key change nothing."`
	Name       string       `arg:"" help:"Name of the key, which the logs show."`
}

// Run prints only the key to standard output.
func (c *apiKeyAddCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = c.Text(s)
	if err := apikey.CheckName(c.Name); err != nil {
		return cli.WithCode(cli.ExitUsage, err)
	}
	lifetime := time.Duration(c.Lifetime)
	if lifetime < time.Second || lifetime > apikey.MaxSeconds*time.Second {
		return cli.UsageError("--lifetime must be from 1s to 366d")
	}
	return withLogin(ctx, s, &c.Caller, func(api *client.Client, me client.Login) error {
		password, err := c.ReadPassword(s, me.Identity)
		if err != nil {
			return cli.WithCode(cli.ExitUsage, err)
		}
		key, err := api.AddAPIKey(ctx, me.Account, client.NewAPIKey{Name: c.Name, Password: password, Lifetime: lifetime, ReadOnly: c.ReadOnly})
		if err != nil {
			return err
		}
		if isAdmin, _ := api.IsAdmin(ctx, me.Account); isAdmin { // the key exists, so a failure must not hide it
			c.warnOfRights(s, me.Account)
		}
		if !c.JSON {
			_, err = fmt.Fprintln(s.Out, key)
		}
		return c.Print(err, map[string]any{"account": me.Account, "name": c.Name, "key": key})
	})
}

// warnOfRights says what the key of an admin can do, although it does not administer.
func (c *apiKeyAddCmd) warnOfRights(s *cli.Streams, account string) {
	rights := "over data, so it can delete the data of every team"
	if c.ReadOnly {
		rights = "to read data"
	}
	s.PrintWarnings([]string{"the key keeps all rights of " + account + " " + rights + "; give a job the key of its own account"})
}

type apiKeyRevokeCmd struct {
	cli.Caller `embed:""`
	Owner      string `env:"-" help:"Account of the key; by default your own." placeholder:"ACCOUNT" predictor:"account"`
	Name       string `arg:"" help:"Name of the key."`
}

// Run revokes the key.
func (c *apiKeyRevokeCmd) Run(ctx context.Context, s *cli.Streams) error {
	if err := apikey.CheckName(c.Name); err != nil {
		return cli.WithCode(cli.ExitUsage, err)
	}
	return withLogin(ctx, s, &c.Caller, func(api *client.Client, me client.Login) error {
		return s.ConfirmSuccess(api.RevokeAPIKey(ctx, cmp.Or(c.Owner, me.Account), c.Name), "revoked the API key %s", c.Name)
	})
}
