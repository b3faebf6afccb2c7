package cataloguecmd

import (
	"context"
	"fmt"
	"net/http"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

type accountSuspendCmd struct {
	cli.Caller `embed:""`
	Name       string `arg:"" name:"account" help:"The account." predictor:"account"`
}

// Run suspends the account.
func (c *accountSuspendCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		err := setAccountStatus(ctx, api, c.Name, "SUSPENDED")
		return s.ConfirmSuccess(err, "suspended the account %s; to undo this: %s", c.Name, shell.Command("dapple account resume %s", c.Name))
	})
}

type accountResumeCmd struct {
	cli.Caller `embed:""`
	Name       string `arg:"" name:"account" help:"The account." predictor:"account"`
}

// Run makes the account active.
func (c *accountResumeCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		return s.ConfirmSuccess(setAccountStatus(ctx, api, c.Name, "ACTIVE"), "the account %s is active", c.Name)
	})
}

// setAccountStatus changes the status of an account. It refuses a deleted account, which the route would bring back.
func setAccountStatus(ctx context.Context, api *client.Client, name, status string) error {
	found, err := api.GetAccount(ctx, name)
	if err != nil {
		return err
	}
	if found.Status == "DELETED" {
		return cli.WithCode(cli.ExitNotFound, fmt.Errorf("the account %s is deleted, so it can be neither suspended nor resumed", name))
	}

	return api.Call(ctx, http.MethodPut, []string{"accounts", name}, map[string]string{"status": status}, nil)
}
