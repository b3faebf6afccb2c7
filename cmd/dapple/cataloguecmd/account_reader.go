package cataloguecmd

import (
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// typeReader is the type of an account that changes nothing.
const typeReader = "READER"

type addReaderCmd struct {
	cli.Result      `embed:""`
	cli.Caller      `embed:""`
	Type            string `env:"-" default:"USERPASS" enum:"USERPASS,X509,OIDC" help:"How the reader logs in: USERPASS, X509 or OIDC."`
	Identity        string `env:"-" help:"User name, by default that of the account; or the subject of the certificate or token."`
	NewPasswordFile string `env:"-" help:"File with the reader's password; by default the command makes one and prints it." placeholder:"FILE"`
	Name            string `arg:"" name:"account" help:"Name of the new account."`
}

// Run adds the reader's account and login. If it has generated a password, it prints that password.
func (c *addReaderCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = c.Text(s)
	flags := serviceLogin{Type: c.Type, Identity: c.Identity, NewPasswordFile: c.NewPasswordFile}
	reader, err := flags.account(c.Name)
	if err != nil {
		return err
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		err := addReader(ctx, api, reader)
		result, unprinted := reader.result(s, nil, !c.JSON)
		delete(result, "rses")
		return c.Print(s.ConfirmSuccess(errors.Join(err, unprinted), "%s may read and dump the catalogue, and can change nothing", c.Name), result)
	})
}

// addReader adds the account and its login. It completes a reader whose login an earlier run could not add.
func addReader(ctx context.Context, api *client.Client, reader *serviceAccount) error {
	// The login of another account could change the catalogue as that account.
	if accounts, err := reader.accountsOfLogin(ctx, api); err != nil {
		return err
	} else if len(accounts) > 0 {
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("the login %s exists, and belongs to %s: choose another name, or another login with --identity", reader.login.Identity, accounts[0]))
	}
	err := api.AddAccount(ctx, reader.name, typeReader, "")
	if errors.Is(err, client.ErrConflict) {
		if found, unread := api.GetAccount(ctx, reader.name); unread != nil || found.Type != typeReader {
			return fmt.Errorf("the account %s exists, and only a new account can be a reader: %w", reader.name, err)
		}
	} else if err != nil {
		return err
	}
	if err := api.AddIdentity(ctx, reader.name, reader.login, reader.password); err != nil {
		return fmt.Errorf("the account %s exists, but its login was refused; repeat the command with another: %w", reader.name, err)
	}
	reader.hasNewLogin = true
	return nil
}
