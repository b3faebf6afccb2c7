package cataloguecmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// attributeMovers is the attribute of an RSE that lists the accounts of its movers.
const attributeMovers = rseattr.MoverAccounts

type addMoverCmd struct {
	cli.Result `embed:""`
	cli.Caller `embed:""`
	Login      serviceLogin `embed:""`
	Name       string       `arg:"" name:"account" help:"Name of the new account."`
	RSEs       string       `arg:"" name:"rses" help:"RSE expression, such as site=NORTH. It is evaluated once, now."`
}

// Run adds the mover's account. If it has generated a password, it prints that password.
func (c *addMoverCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = c.Text(s)
	mover, err := c.Login.account(c.Name)
	if err != nil {
		return err
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		rses, err := selectRSEs(ctx, api, c.RSEs)
		if err != nil {
			return err
		}
		err = addMover(ctx, api, mover, rses)
		result, unprinted := mover.result(s, rses, !c.JSON || err != nil)
		err = s.ConfirmSuccess(errors.Join(err, unprinted), "%s may run a mover at %s: %s",
			c.Name, strings.Join(rses, ", "), shell.Command("dapple mover --account %s --rses %s", c.Name, c.RSEs))
		return c.Print(err, result)
	})
}

// addMover adds the account and its login, and makes the account a mover of the RSEs.
func addMover(ctx context.Context, api *client.Client, mover *serviceAccount, rses []string) error {
	if err := mover.add(ctx, api); err != nil {
		return err
	}
	for _, rse := range rses {
		if err := mover.addToList(ctx, api, rse, attributeMovers); err != nil {
			return fmt.Errorf("%s is not the mover of %s yet; repeat the command with --existing: %w", mover.name, rse, err)
		}
	}
	return nil
}
