package cataloguecmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type accountAdminCmd struct {
	Grant  adminGrantCmd  `cmd:"" help:"Make an account an admin. An admin can gain all permissions of root."`
	Revoke adminRevokeCmd `cmd:"" help:"Take an account's rights as an admin away."`
}

type adminGrantCmd struct {
	cli.Caller `embed:""`
	Name       string `arg:"" name:"account" help:"The account." predictor:"account"`
}

// Run makes the account an admin. It is no error if the account is one already.
func (c *adminGrantCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		return s.ConfirmSuccess(c.grant(ctx, api), "%s is an admin", c.Name)
	})
}

func (c *adminGrantCmd) grant(ctx context.Context, api *client.Client) error {
	found, err := api.GetAccount(ctx, c.Name)
	switch {
	case err != nil:
		return err
	case found.Status != "ACTIVE":
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("the account %s is %s, and only an active account can become an admin", c.Name, found.Status))
	case found.Type == typeReader, found.Type == client.AccountConfined:
		return cli.WithCode(cli.ExitConflict, fmt.Errorf("the account %s has the type %s, which cannot be an admin", c.Name, found.Type))
	}

	isAdmin, err := api.IsAdmin(ctx, c.Name)
	if err != nil {
		return err
	}
	if isAdmin {
		return nil
	}

	add := func() error {
		return api.Call(ctx, http.MethodPost, adminAttribute(c.Name), map[string]string{"value": "true"}, nil)
	}
	if err := add(); !errors.Is(err, client.ErrConflict) {
		return err
	}

	// The attribute exists with the value false, and no route replaces a value.
	if err := api.Call(ctx, http.MethodDelete, adminAttribute(c.Name), nil, nil); err != nil {
		return err
	}
	return add()
}

type adminRevokeCmd struct {
	cli.Caller `embed:""`
	Name       string `arg:"" name:"account" help:"The account." predictor:"account"`
}

// Run takes the rights away. It fails for an account that is not an admin, so that a wrong name does not go unnoticed.
func (c *adminRevokeCmd) Run(ctx context.Context, s *cli.Streams) error {
	if c.Name == "root" {
		return cli.WithCode(cli.ExitConflict, errors.New("root is always an admin: remove its identities instead"))
	}

	return c.Do(ctx, s, func(api *client.Client) error {
		isAdmin, err := api.IsAdmin(ctx, c.Name)
		if err != nil {
			return err
		}
		if !isAdmin {
			return cli.WithCode(cli.ExitNotFound, fmt.Errorf("%s is not an admin: dapple account list shows the admins", c.Name))
		}

		err = api.Call(ctx, http.MethodDelete, adminAttribute(c.Name), nil, nil)
		return s.ConfirmSuccess(err, "%s is no longer an admin", c.Name)
	})
}

// adminAttribute returns the path of the attribute that makes an account an admin.
func adminAttribute(account string) []string { return []string{"accounts", account, "attr", "admin"} }
