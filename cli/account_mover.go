package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
)

const (
	// attributeMovers is the attribute of an RSE that lists the accounts of its movers.
	attributeMovers = "mover_accounts"
	// moverLevel is the cluster feature level from which the accounts listed in an RSE's attribute mover_accounts
	// may act as movers at that RSE.
	moverLevel = 10
)

// moverAccount is the account of a site's mover.
type moverAccount struct {
	Name string
	// RSEs are the RSEs at which the account may act as a mover.
	RSEs     []string
	Login    client.Identity
	Password string
	// Existing is set if the account exists already. The identity in Login is then added to it only if it has no
	// identity yet, or if WantsLogin is set.
	Existing, WantsLogin bool
}

// Add adds the account and its login, and makes the account a mover of its RSEs. hasNewLogin
// reports whether the login was added, even if err is not nil. The RSEs come last, so that an
// account whose login is refused gets no permissions.
func (m *moverAccount) Add(ctx context.Context, api *client.Client) (hasNewLogin bool, err error) {
	status, err := api.ClusterStatus(ctx)
	if err != nil {
		return false, err
	}
	if status.FeatureLevel < moverLevel {
		return false, fmt.Errorf("the account of a site's mover needs feature level %d, and the cluster has %d: upgrade all nodes", moverLevel, status.FeatureLevel)
	}
	needsLogin, err := m.ensureAccount(ctx, api)
	if err != nil {
		return false, err
	}
	if needsLogin {
		if err := api.AddIdentity(ctx, m.Name, m.Login, m.Password); err != nil {
			return false, fmt.Errorf("the account %s exists, but its login was refused; repeat the command with --existing: %w", m.Name, err)
		}
	}
	for _, rse := range m.RSEs {
		if err := m.addToMovers(ctx, api, rse); err != nil {
			return needsLogin, fmt.Errorf("%s is not the mover of %s yet; repeat the command with --existing: %w", m.Name, rse, err)
		}
	}
	return needsLogin, nil
}

// ensureAccount adds or finds the account, and reports whether it lacks a login.
func (m *moverAccount) ensureAccount(ctx context.Context, api *client.Client) (needsLogin bool, err error) {
	if !m.Existing {
		err = api.AddAccount(ctx, m.Name, "SERVICE", "")
		if errors.Is(err, client.ErrConflict) {
			err = fmt.Errorf("the account %s exists; to make it the mover of these RSEs, add --existing: %w", m.Name, err)
		}
		return true, err
	}
	if _, err := api.GetAccount(ctx, m.Name); err != nil || m.WantsLogin {
		return true, err
	}
	needsLogin = true
	for _, err := range api.Identities(ctx, m.Name) {
		if err != nil {
			return false, err
		}
		needsLogin = false
	}
	return needsLogin, nil
}

// addToMovers appends the account to the RSE's attribute mover_accounts, unless it is listed there already.
func (m *moverAccount) addToMovers(ctx context.Context, api *client.Client, rse string) error {
	attributes, err := api.Reading(client.Reads{Level: client.Linearizable}).RSEAttributes(ctx, rse)
	if err != nil {
		return err
	}
	var movers []string
	if listed, found := attributes[attributeMovers]; found {
		movers = strings.FieldsFunc(fmt.Sprint(listed), func(r rune) bool { return r == ',' || r == ' ' })
	}
	if slices.Contains(movers, m.Name) {
		return nil
	}
	return api.SetRSEAttribute(ctx, rse, attributeMovers, strings.Join(append(movers, m.Name), ","))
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

// Run adds the mover's account. If it has generated a password, it prints that password.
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
		err = s.confirmSuccess(err, "%s may run a mover at %s: dapple mover --account %[1]s --rses %[3]s", c.Name, strings.Join(m.RSEs, ", "), locations.Quote(c.RSEs))
		return c.Print(err, result)
	})
}
