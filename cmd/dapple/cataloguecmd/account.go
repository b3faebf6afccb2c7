package cataloguecmd

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// Account groups the commands for accounts and their logins.
type Account struct {
	List              accountListCmd       `cmd:"" help:"List the accounts, and say which are admins."`
	Show              accountShowCmd       `cmd:"" help:"Show an account with its quotas and the space that it uses."`
	Add               accountAddCmd        `cmd:"" help:"Add an account."`
	Delete            accountDeleteCmd     `cmd:"" help:"Delete an account. It can no longer log in; its data and rules stay."`
	Suspend           accountSuspendCmd    `cmd:"" help:"Refuse all logins and requests of an account until you resume it. Its data and rules stay."`
	Resume            accountResumeCmd     `cmd:"" help:"Let a suspended account work again."`
	Admin             accountAdminCmd      `cmd:"" help:"Make an account an admin, or take that right away."`
	Identity          accountIdentityCmd   `cmd:"" help:"Show or change who can log in to an account."`
	Quota             accountQuotaCmd      `cmd:"" help:"Show or change how much space an account may use at RSEs."`
	AddApplication    addApplicationCmd    `cmd:"" help:"Add an account, login, scope and quota for a program that manages its own replicas and rules at the given RSEs."`
	RemoveApplication removeApplicationCmd `cmd:"" help:"Take an application's rights and quota at the given RSEs away. Its login, replicas and rules stay."`
	AddMover          addMoverCmd          `cmd:"" help:"Add an account and its login for a mover, with mover permissions at the given RSEs only."`
	AddReader         addReaderCmd         `cmd:"" help:"Add an account and its login that can read and dump the whole catalogue, and change nothing."`
	Grant             accountGrantCmd      `cmd:"" help:"Let a confined account read a scope, or revoke that."`
	APIKey            apiKeyCmd            `cmd:"" name:"api-key" help:"Give a program its own credential, which expires."`
	AddIdentity       addIdentityCmd       `cmd:"" help:"Let someone log in to an account: with a password, a certificate or an OpenID Connect token."`
	DeleteIdentity    deleteIdentityCmd    `cmd:"" help:"Stop someone from logging in to an account."`
	Limit             accountLimitCmd      `cmd:"" help:"Limit how much space an account may use at an RSE."`
	May               accountMayCmd        `cmd:"" help:"Say whether an account may do something, and why."`
	SetPassword       setPasswordCmd       `cmd:"" help:"Change your password, or reset another user's password if you are an admin."`
}

type accountListCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Limit      int `env:"-" help:"Maximum number of lines." placeholder:"N"`
}

// listedAccount is a line of account list.
type listedAccount struct {
	client.ListedAccount
	Admin bool `json:"admin"`
}

// Run lists the active accounts. Scripts rely on the columns of a piped table, so its admins go to standard error.
func (l *accountListCmd) Run(ctx context.Context, s *cli.Streams) error {
	return l.View(ctx, s, func(api *client.Client) error {
		admins, err := api.Admins(ctx)
		if err != nil {
			return err
		}

		accounts := func(yield func(listedAccount, error) bool) {
			for a, err := range cli.AtMost(api.ListAccounts(ctx), l.Limit) {
				if !yield(listedAccount{a, slices.Contains(admins, a.Account)}, err) {
					return
				}
			}
		}
		if err := cli.PrintList(s, &l.Format, accounts, accountColumns(cli.IsTerminal(s.Out))...); err != nil {
			return err
		}

		if l.ForPrograms() {
			return nil
		}
		if !cli.IsTerminal(s.Out) {
			fmt.Fprintln(s.Err, "admins:", strings.Join(admins, ", "))
		}
		return nameSuspended(ctx, s, api)
	})
}

// nameSuspended names the accounts that the list lacks. They keep their logins and rights, so a review must see them.
func nameSuspended(ctx context.Context, s *cli.Streams, api *client.Client) error {
	var names []string
	for a, err := range api.ListSuspendedAccounts(ctx) {
		if err != nil {
			return err
		}
		names = append(names, a.Account)
	}

	if len(names) > 0 {
		fmt.Fprintln(s.Err, "suspended:", strings.Join(names, ", "))
	}
	return nil
}

func accountColumns(withAdmin bool) []cli.Column[listedAccount] {
	columns := []cli.Column[listedAccount]{
		cli.Col("ACCOUNT", func(a *listedAccount) string { return a.Account }),
		cli.Col("TYPE", func(a *listedAccount) string { return a.Type }),
	}
	if withAdmin {
		columns = append(columns, cli.Col("ADMIN", func(a *listedAccount) string { return cli.YesNo(a.Admin) }))
	}
	return append(columns, cli.Col("EMAIL", func(a *listedAccount) string { return a.Email }))
}

type accountShowCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Name       string `arg:"" name:"account" help:"The account." predictor:"account"`
}

// shownAccount is the output of account show.
type shownAccount struct {
	client.Account
	Admin      bool                   `json:"admin"`
	Identities []client.Identity      `json:"identities"`
	Usage      []client.AccountUsage  `json:"usage"`
	Unlocked   []client.UnlockedUsage `json:"unlocked,omitempty"`
	Grants     []string               `json:"grants,omitempty"`
}

// Run shows the account.
func (c *accountShowCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.View(ctx, s, func(api *client.Client) error {
		a, err := readAccount(ctx, api, c.Name)
		if err != nil {
			return err
		}
		return cli.PrintItem(s, &c.Format, a, a.fields(s)...)
	})
}

func readAccount(ctx context.Context, api *client.Client, name string) (a shownAccount, err error) {
	if a.Account, err = api.GetAccount(ctx, name); err != nil {
		return a, err
	}
	if a.Status != "DELETED" {
		if a.Admin, err = api.IsAdmin(ctx, a.Account.Account); err != nil {
			return a, err
		}
	}

	if a.Identities, err = collectIfPermitted(api.Identities(ctx, name)); err != nil {
		return a, err
	}
	if a.Type == client.AccountConfined && a.Status == "ACTIVE" {
		if a.Grants, err = api.GrantedScopes(ctx, name); err != nil {
			return a, err
		}
	}

	a.Usage, err = collectIfPermitted(api.AccountUsage(ctx, name, ""))
	for _, usage := range a.Usage {
		if usage.Unlocked > 0 {
			a.Unlocked = append(a.Unlocked, client.UnlockedUsage{RSE: usage.RSE, Bytes: usage.Unlocked})
		}
	}
	return a, err
}

func (a *shownAccount) fields(s *cli.Streams) []cli.Field {
	fields := []cli.Field{cli.NewField("account", a.Account.Account), cli.NewField("type", a.Type), cli.NewField("status", a.Status), cli.NewField("email", a.Email)}
	if a.Admin {
		fields = append(fields, cli.NewField("admin", "yes"))
	}

	for _, identity := range a.Identities {
		fields = append(fields, cli.NewField("identity", identity.Identity+" ("+identity.Type+")"))
	}
	for _, scope := range a.Grants {
		fields = append(fields, cli.NewField("grant", scope))
	}
	for _, usage := range a.Usage {
		fields = append(fields, usageFields(s, &usage)...)
	}
	return fields
}

// collectIfPermitted returns the items of a short list. It returns an empty list if the user may
// not see the items, or if their account is suspended or deleted.
func collectIfPermitted[T any](list iter.Seq2[T, error]) ([]T, error) {
	items := []T{}
	for item, err := range list {
		if errors.Is(err, client.ErrDenied) || errors.Is(err, client.ErrNotFound) {
			return items, nil
		}
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	return items, nil
}

func formatLimit(limit client.ByteLimit) string {
	if limit < 0 {
		return "unlimited"
	}
	return humanize.Bytes(uint64(limit))
}

type accountAddCmd struct {
	cli.Caller `embed:""`
	Type       string `env:"-" default:"USER" enum:"USER,GROUP,SERVICE,CONFINED" help:"USER, GROUP, SERVICE, or CONFINED for an account that reads only its own and granted scopes."`
	Email      string `env:"-" help:"Address of the owner." placeholder:"ADDRESS"`
	Name       string `arg:"" name:"account" help:"Name of the new account."`
}

// Run adds the account.
func (a *accountAddCmd) Run(ctx context.Context, s *cli.Streams) error {
	return a.Do(ctx, s, func(api *client.Client) error {
		return s.ConfirmSuccess(api.AddAccount(ctx, a.Name, a.Type, a.Email), "added the account %s; to let someone log in to it: %s",
			a.Name, shell.Command("dapple account identity %s USER", a.Name))
	})
}

type accountDeleteCmd struct {
	cli.Caller `embed:""`
	Name       string `arg:"" name:"account" help:"The account." predictor:"account"`
}

// Run deletes the account.
func (d *accountDeleteCmd) Run(ctx context.Context, s *cli.Streams) error {
	return d.Do(ctx, s, func(api *client.Client) error {
		return s.ConfirmSuccess(api.DeleteAccount(ctx, d.Name), "deleted the account %s", d.Name)
	})
}

type accountMayCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Name       string   `arg:"" name:"account" help:"The account." predictor:"account"`
	Action     string   `arg:"" help:"The action, such as add_replicas."`
	Objects    []string `arg:"" optional:"" name:"object" help:"Objects of the action: an account, an RSE, a scope or SCOPE:NAME, and a replica's new state. Give those that apply to the action."`
}

// Run prints whether the account may perform the action, and why.
func (m *accountMayCmd) Run(ctx context.Context, s *cli.Streams) error {
	return m.View(ctx, s, func(api *client.Client) error {
		p, err := api.May(ctx, m.Name, m.Action, m.Objects...)
		if err != nil {
			return err
		}
		allowed := "no"
		if p.Allowed {
			allowed = "yes"
		}
		return cli.PrintItem(s, &m.Format, p, cli.NewField("allowed", allowed), cli.NewField("because", p.Because), cli.NewField("permission", p.Permission), cli.NewField("source", p.Source))
	})
}
