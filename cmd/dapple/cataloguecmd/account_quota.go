package cataloguecmd

import (
	"context"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type accountQuotaCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Delete     []string `env:"-" help:"RSEs whose quota to delete. Without a quota, the account can have no rules there." placeholder:"RSE"`
	Name       string   `arg:"" name:"account" help:"The account." predictor:"account"`
	Set        []string `arg:"" optional:"" name:"rse=bytes" help:"Quotas to set, such as DISK=20TB or DISK=unlimited. If you give neither this nor --delete, the command shows the quotas."`
}

// Run shows the quotas, or changes some.
func (c *accountQuotaCmd) Run(ctx context.Context, s *cli.Streams) error {
	var changes [][2]string
	for _, rse := range c.Delete {
		changes = append(changes, [2]string{rse, "none"})
	}
	for _, set := range c.Set {
		rse, size, found := strings.Cut(set, "=")
		if !found || rse == "" {
			return cli.UsageError("%q is not RSE=BYTES, such as DISK=20TB", set)
		}
		if _, _, err := parseQuota(size); err != nil {
			return err
		}
		changes = append(changes, [2]string{rse, size})
	}
	if changes == nil {
		return (&Usage{Viewer: c.Viewer, Format: c.Format, Name: c.Name}).Run(ctx, s)
	}
	if c.ReadsOldData() {
		return cli.ErrChangeByOldData
	}
	return c.Do(ctx, s, func(api *client.Client) error {
		for _, change := range changes {
			if err := setQuota(ctx, s, api, c.Name, change[0], change[1]); err != nil {
				return err
			}
		}
		return nil
	})
}

type accountLimitCmd struct {
	cli.Caller `embed:""`
	Name       string   `arg:"" name:"account" help:"The account." predictor:"account"`
	RSE        string   `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Bytes      []string `arg:"" help:"A size such as 20TB, or unlimited. none deletes the quota, so that the account can have no rules at the RSE."`
}

// Run sets or deletes the limit.
func (l *accountLimitCmd) Run(ctx context.Context, s *cli.Streams) error {
	text := strings.Join(l.Bytes, " ") // the shell splits a size such as 20 TB into two arguments
	if _, _, err := parseQuota(text); err != nil {
		return err
	}
	return l.Do(ctx, s, func(api *client.Client) error { return setQuota(ctx, s, api, l.Name, l.RSE, text) })
}

// parseQuota parses a size, "unlimited" or "none". limit is the size in bytes, or -1 for either word. stored is the
// quota as text, for the message that confirms the change.
func parseQuota(text string) (limit int64, stored string, err error) {
	if text == "none" || text == "unlimited" {
		return -1, text, nil
	}
	var wanted cli.ByteSize
	if err := wanted.UnmarshalText([]byte(text)); err != nil {
		return 0, "", cli.WithCode(cli.ExitUsage, err)
	}
	return int64(wanted), wanted.String(), nil
}

// setQuota sets the quota of an account at an RSE, or deletes it for "none".
func setQuota(ctx context.Context, s *cli.Streams, api *client.Client, account, rse, text string) error {
	limit, stored, err := parseQuota(text)
	switch {
	case err != nil:
		return err
	case text == "none":
		return s.ConfirmSuccess(api.DeleteAccountLimit(ctx, account, rse), "%s can have no rules at %s", account, rse)
	}
	return s.ConfirmSuccess(api.SetAccountLimit(ctx, account, rse, limit), "%s may use %s at %s", account, stored, rse)
}

// Usage shows the space that an account uses at each RSE.
type Usage struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	RSE        string `name:"rse" env:"-" help:"Only at this RSE." predictor:"rse"`
	Name       string `arg:"" optional:"" name:"account" help:"The account; by default yours." predictor:"account"`
}

// Run lists the usage by RSE.
func (u *Usage) Run(ctx context.Context, s *cli.Streams) error {
	return u.View(ctx, s, func(api *client.Client) error {
		usage, err := u.listUsage(ctx, api)
		if err != nil {
			return err
		}
		return cli.PrintList(s, &u.Format, cli.Each(usage), usageColumns(s, usage, useOfAccount, cli.Col("RSE", func(u *client.AccountUsage) string { return u.RSE }))...)
	})
}

func (u *Usage) listUsage(ctx context.Context, api *client.Client) ([]client.AccountUsage, error) {
	name := u.Name
	if name == "" {
		me, err := api.Whoami(ctx)
		if err != nil {
			return nil, err
		}
		name = me.Account
	}
	return client.Collect(api.AccountUsage(ctx, name, u.RSE))
}

func useOfAccount(u *client.AccountUsage) quotaUse {
	return newQuotaUse(u.Files, u.Bytes, u.Unlocked, formatLimit(u.Limit))
}
