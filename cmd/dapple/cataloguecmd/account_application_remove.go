package cataloguecmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type removeApplicationCmd struct {
	cli.Caller `embed:""`
	Name       string `arg:"" name:"account" help:"The application's account." predictor:"account"`
	RSEs       string `arg:"" name:"rses" help:"RSE expression, or * for all RSEs."`
}

// Run takes the rights away at those RSEs that list the application.
func (c *removeApplicationCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Do(ctx, s, func(api *client.Client) error {
		rses, err := selectRSEs(ctx, api, c.RSEs)
		if err != nil {
			return err
		}
		var removed []string
		for _, rse := range rses {
			attributes, err := api.RSEAttributes(ctx, rse)
			if err == nil && slices.Contains(listedAccounts(attributes, attributeApplications), c.Name) {
				removed = append(removed, rse)
				err = c.removeAt(ctx, api, rse, attributes)
			}
			if err != nil {
				return fmt.Errorf("%s may still have rights at %s; repeat the command: %w", c.Name, rse, err)
			}
		}
		if removed == nil {
			return cli.WithCode(cli.ExitNotFound, fmt.Errorf("%s is not an application at %s", c.Name, c.RSEs))
		}
		return s.ConfirmSuccess(nil, "%s is no longer an application at %s", c.Name, strings.Join(removed, ", "))
	})
}

// removeAt also deletes the quota, which by itself permits registrations. The list of applications comes last, so
// that an interrupted command can be repeated.
func (c *removeApplicationCmd) removeAt(ctx context.Context, api *client.Client, rse string, attributes map[string]any) error {
	if err := api.DeleteAccountLimit(ctx, c.Name, rse); err != nil && !errors.Is(err, client.ErrNotFound) {
		return err
	}
	if attributes[rseattr.ApplicationFolder+c.Name] != nil {
		if err := api.DeleteRSEAttribute(ctx, rse, rseattr.ApplicationFolder+c.Name); err != nil {
			return err
		}
	}
	others := slices.DeleteFunc(listedAccounts(attributes, attributeApplications), func(name string) bool { return name == c.Name })
	if len(others) == 0 {
		return api.DeleteRSEAttribute(ctx, rse, attributeApplications)
	}
	return api.SetRSEAttribute(ctx, rse, attributeApplications, strings.Join(others, ","))
}
