package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
)

// accountCmd groups the commands for accounts and their logins.
type accountCmd struct {
	List           accountListCmd     `cmd:"" help:"List the accounts."`
	Show           accountShowCmd     `cmd:"" help:"Show an account with its quotas and the space that its rules use."`
	Add            accountAddCmd      `cmd:"" help:"Add an account."`
	Delete         accountDeleteCmd   `cmd:"" help:"Delete an account. It can no longer log in; its data and rules stay."`
	Identity       accountIdentityCmd `cmd:"" help:"Show or change who can log in to an account."`
	Quota          accountQuotaCmd    `cmd:"" help:"Show or change how much space the rules of an account may use at RSEs."`
	AddMover       addMoverCmd        `cmd:"" help:"Add an account and its login for a mover, with mover permissions at the given RSEs only."`
	AddIdentity    addIdentityCmd     `cmd:"" help:"Let someone log in to an account: with a password, a certificate or an OpenID Connect token."`
	DeleteIdentity deleteIdentityCmd  `cmd:"" help:"Stop someone from logging in to an account."`
	Limit          accountLimitCmd    `cmd:"" help:"Limit how much space the rules of an account may use at an RSE."`
	May            accountMayCmd      `cmd:"" help:"Say whether an account may do something, and why."`
	SetPassword    setPasswordCmd     `cmd:"" help:"Change your password, or reset another user's password if you are an admin."`
}

type accountListCmd struct {
	Session `embed:""`
	Format  `embed:""`
	Limit   int `env:"-" help:"Maximum number of lines." placeholder:"N"`
}

// Run lists the active accounts.
func (l *accountListCmd) Run(ctx context.Context, s *Streams) error {
	return l.Do(s, func(api *client.Client) error {
		return PrintList(s, &l.Format, atMost(api.ListAccounts(ctx), l.Limit),
			Col("ACCOUNT", func(a *client.ListedAccount) string { return a.Account }),
			Col("TYPE", func(a *client.ListedAccount) string { return a.Type }),
			Col("EMAIL", func(a *client.ListedAccount) string { return a.Email }),
		)
	})
}

type accountShowCmd struct {
	Session `embed:""`
	Format  `embed:""`
	Name    string `arg:"" name:"account" help:"The account." predictor:"account"`
}

// shownAccount is the output of account show.
type shownAccount struct {
	client.Account
	Identities []client.Identity      `json:"identities"`
	Usage      []client.AccountUsage  `json:"usage"`
	Unlocked   []client.UnlockedUsage `json:"unlocked,omitempty"`
}

// Run shows the account.
func (c *accountShowCmd) Run(ctx context.Context, s *Streams) error {
	return c.Do(s, func(api *client.Client) error {
		found, err := api.GetAccount(ctx, c.Name)
		if err != nil {
			return err
		}
		a := shownAccount{Account: found}
		fields := []field{{"account", found.Account}, {"type", found.Type}, {"status", found.Status}, {"email", found.Email}}
		if a.Identities, err = collectIfPermitted(api.Identities(ctx, c.Name)); err != nil {
			return err
		}
		for _, identity := range a.Identities {
			fields = append(fields, field{"identity", identity.Identity + " (" + identity.Type + ")"})
		}
		if a.Usage, err = collectIfPermitted(api.AccountUsage(ctx, c.Name, "")); err != nil {
			return err
		}
		for _, usage := range a.Usage {
			fields = append(fields, field{"usage", usage.RSE + ": " + formatUsed(&usage) + " of " + formatLimit(usage.Limit)})
		}
		if a.Unlocked, err = collectIfPermitted(api.UnlockedUsage(ctx, c.Name)); err != nil {
			return err
		}
		a.Unlocked = slices.DeleteFunc(a.Unlocked, func(u client.UnlockedUsage) bool { return u.Bytes == 0 })
		if isTerminal(s.Out) {
			for _, u := range a.Unlocked {
				fields = append(fields, field{"unlocked", u.RSE + ": " + humanize.Bytes(uint64(max(u.Bytes, 0))) + " without a rule, which count against the quota too"})
			}
		}
		return printItem(s, &c.Format, a, fields...)
	})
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

func formatUsed(u *client.AccountUsage) string { return humanize.Bytes(uint64(max(u.Bytes, 0))) }

func formatLimit(limit client.ByteLimit) string {
	if limit < 0 {
		return "unlimited"
	}
	return humanize.Bytes(uint64(limit))
}

type accountAddCmd struct {
	Session `embed:""`
	Type    string `env:"-" default:"USER" enum:"USER,GROUP,SERVICE" help:"USER, GROUP or SERVICE."`
	Email   string `env:"-" help:"Address of the owner." placeholder:"ADDRESS"`
	Name    string `arg:"" name:"account" help:"Name of the new account."`
}

// Run adds the account.
func (a *accountAddCmd) Run(ctx context.Context, s *Streams) error {
	return a.Do(s, func(api *client.Client) error {
		return s.done(api.AddAccount(ctx, a.Name, a.Type, a.Email), "added the account %s; to let someone log in to it: dapple account identity %s USER", a.Name, a.Name)
	})
}

type accountDeleteCmd struct {
	Session `embed:""`
	Name    string `arg:"" name:"account" help:"The account." predictor:"account"`
}

// Run deletes the account.
func (d *accountDeleteCmd) Run(ctx context.Context, s *Streams) error {
	return d.Do(s, func(api *client.Client) error {
		return s.done(api.DeleteAccount(ctx, d.Name), "deleted the account %s", d.Name)
	})
}

type addMoverCmd struct {
	Result          `embed:""`
	Session         `embed:""`
	Type            string `env:"-" default:"USERPASS" enum:"USERPASS,X509,OIDC" help:"How the mover logs in: USERPASS, X509 or OIDC."`
	Identity        string `env:"-" help:"User name, by default that of the account; or the subject of the certificate or token."`
	NewPasswordFile string `env:"-" help:"File with the mover's password; by default the command makes one and prints it." placeholder:"FILE"`
	Existing        bool   `env:"-" help:"Add RSEs to an existing account. A login is added only if the account has none, or with --identity or --new-password-file."`
	Name            string `arg:"" name:"account" help:"Name of the new account."`
	RSEs            string `arg:"" name:"rses" help:"RSE expression, such as site=NORTH. It is evaluated once, now."`
}

// Run adds the account, and prints the password if it has made one.
func (c *addMoverCmd) Run(ctx context.Context, s *Streams) (err error) {
	s = c.Text(s)
	m := moverAccount{Name: c.Name, Existing: c.Existing, Login: client.Identity{Identity: cmp.Or(c.Identity, c.Name), Type: c.Type}}
	switch {
	case c.RSEs == "":
		return usageError("the RSE expression is empty")
	case c.Type != "USERPASS" && (c.Identity == "" || c.NewPasswordFile != ""):
		return usageError("--type %s needs --identity, and has no password", c.Type)
	case c.NewPasswordFile != "":
		if m.Password, err = readNewPassword(c.NewPasswordFile); err != nil {
			return &exitError{ExitUsage, err}
		}
	case c.Type == "USERPASS":
		m.Password = rand.Text()
	}
	m.WantsLogin = c.Identity != "" || c.NewPasswordFile != ""
	return c.Do(s, func(api *client.Client) error {
		for rse, err := range explainExpressionErrors(api.ListRSEs(ctx, c.RSEs), c.RSEs) {
			if err != nil {
				return err
			}
			m.RSEs = append(m.RSEs, rse.RSE)
		}
		added, err := m.Add(ctx, api)
		result := map[string]any{"account": c.Name, "rses": m.RSEs}
		if added && m.Password != "" && c.NewPasswordFile == "" {
			if result["password"] = m.Password; !c.JSON || err != nil {
				fmt.Fprintln(s.Out, m.Password)
			}
		}
		err = s.done(err, "%s may run a mover at %s: dapple mover --account %[1]s --rses %[3]q", c.Name, strings.Join(m.RSEs, ", "), c.RSEs)
		return c.Print(err, result)
	})
}

type accountMayCmd struct {
	Session `embed:""`
	Format  `embed:""`
	Name    string   `arg:"" name:"account" help:"The account." predictor:"account"`
	Action  string   `arg:"" help:"The action, such as add_replicas."`
	Objects []string `arg:"" optional:"" name:"object" help:"Objects of the action: an account, an RSE, and a scope or SCOPE:NAME. Give those that apply to the action."`
}

// Run prints whether the account may perform the action, and why.
func (m *accountMayCmd) Run(ctx context.Context, s *Streams) error {
	return m.Do(s, func(api *client.Client) error {
		p, err := api.May(ctx, m.Name, m.Action, m.Objects...)
		if err != nil {
			return err
		}
		allowed := "no"
		if p.Allowed {
			allowed = "yes"
		}
		return printItem(s, &m.Format, p, field{"allowed", allowed}, field{"because", p.Because}, field{"permission", p.Permission}, field{"source", p.Source})
	})
}

type accountLimitCmd struct {
	Session `embed:""`
	Name    string   `arg:"" name:"account" help:"The account." predictor:"account"`
	RSE     string   `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
	Bytes   []string `arg:"" help:"A size such as 20TB, or unlimited. none deletes the quota, so that the account can have no rules at the RSE."`
}

// Run sets or deletes the limit.
func (l *accountLimitCmd) Run(ctx context.Context, s *Streams) error {
	text := strings.Join(l.Bytes, " ") // 20 TB are two arguments
	if _, _, err := parseQuota(text); err != nil {
		return err
	}
	return l.Do(s, func(api *client.Client) error { return setQuota(ctx, s, api, l.Name, l.RSE, text) })
}

// parseQuota parses a size, "unlimited" or "none". It returns the limit in bytes, -1 for both
// words, and its text for a confirmation.
func parseQuota(text string) (limit int64, stored string, err error) {
	if text == "none" || text == "unlimited" {
		return -1, text, nil
	}
	var wanted byteSize
	if err := wanted.UnmarshalText([]byte(text)); err != nil {
		return 0, "", &exitError{ExitUsage, err}
	}
	return int64(wanted), wanted.String(), nil
}

// setQuota sets the quota of an account at an RSE, or deletes it for "none".
func setQuota(ctx context.Context, s *Streams, api *client.Client, account, rse, text string) error {
	limit, stored, err := parseQuota(text)
	switch {
	case err != nil:
		return err
	case text == "none":
		return s.done(api.DeleteAccountLimit(ctx, account, rse), "%s can have no rules at %s", account, rse)
	}
	return s.done(api.SetAccountLimit(ctx, account, rse, limit), "%s may use %s at %s", account, stored, rse)
}

// usageCmd shows the space that an account's rules use at each RSE.
type usageCmd struct {
	Session `embed:""`
	Format  `embed:""`
	RSE     string `name:"rse" env:"-" help:"Only at this RSE." predictor:"rse"`
	Name    string `arg:"" optional:"" name:"account" help:"The account; by default yours." predictor:"account"`
}

// Run lists the usage by RSE.
func (u *usageCmd) Run(ctx context.Context, s *Streams) error {
	return u.Do(s, func(api *client.Client) error {
		usage, err := u.listUsage(ctx, api)
		if err != nil {
			return err
		}
		return PrintList(s, &u.Format, usage,
			Col("RSE", func(u *client.AccountUsage) string { return u.RSE }),
			Col("FILES", func(u *client.AccountUsage) string { return strconv.FormatInt(u.Files, 10) }),
			Col("USED", formatUsed),
			Col("LIMIT", func(u *client.AccountUsage) string { return formatLimit(u.Limit) }),
		)
	})
}

func (u *usageCmd) listUsage(ctx context.Context, api *client.Client) (iter.Seq2[client.AccountUsage, error], error) {
	name := u.Name
	if name == "" {
		me, err := api.Whoami(ctx)
		if err != nil {
			return nil, err
		}
		name = me.Account
	}
	return api.AccountUsage(ctx, name, u.RSE), nil
}

type addIdentityCmd struct {
	Session     `embed:""`
	NewPassword `embed:""`
	Type        string `env:"-" default:"USERPASS" enum:"USERPASS,X509,OIDC" help:"USERPASS for a user name with a password, X509 for the subject of a certificate, or OIDC."`
	Email       string `env:"-" help:"Address of the person." placeholder:"ADDRESS"`
	Name        string `arg:"" name:"account" help:"The account." predictor:"account"`
	Identity    string `arg:"" help:"User name, subject of the certificate such as /CN=joe, or SUB=..., ISS=... of the token."`
}

// Run adds the identity. Only user names have a password.
func (a *addIdentityCmd) Run(ctx context.Context, s *Streams) error {
	return a.Do(s, func(api *client.Client) (err error) {
		password := ""
		if a.Type == "USERPASS" {
			if password, err = a.readNew(s); err != nil {
				return &exitError{ExitUsage, err}
			}
		}
		err = api.AddIdentity(ctx, a.Name, client.Identity{Identity: a.Identity, Type: a.Type, Email: a.Email}, password)
		return s.done(err, "%s can log in to %s", a.Identity, a.Name)
	})
}

type deleteIdentityCmd struct {
	Session  `embed:""`
	Type     string `env:"-" default:"USERPASS" enum:"USERPASS,X509,OIDC" help:"USERPASS for a user name, X509 for the subject of a certificate, or OIDC."`
	Name     string `arg:"" name:"account" help:"The account." predictor:"account"`
	Identity string `arg:"" help:"The identity, as dapple account show prints it."`
}

// Run removes the identity from the account, unless no one could log in as root afterwards.
func (d *deleteIdentityCmd) Run(ctx context.Context, s *Streams) error {
	return d.Do(s, func(api *client.Client) error {
		if d.Name == "root" {
			identities, err := collectIfPermitted(api.Identities(ctx, d.Name))
			if err != nil {
				return err
			}
			if len(identities) == 1 && identities[0].Identity == d.Identity {
				return usageError("%s is the only identity of root; add another one first: dapple account identity root USER", d.Identity)
			}
		}
		err := api.DeleteIdentity(ctx, d.Name, client.Identity{Identity: d.Identity, Type: d.Type})
		return s.done(err, "%s can no longer log in to %s", d.Identity, d.Name)
	})
}
