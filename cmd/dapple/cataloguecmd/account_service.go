package cataloguecmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// serviceLogin has the flags that choose the login of a mover or an application.
type serviceLogin struct {
	Type            string `env:"-" default:"USERPASS" enum:"USERPASS,X509,OIDC" help:"How the program logs in: USERPASS, X509 or OIDC."`
	Identity        string `env:"-" help:"User name, by default that of the account; or the subject of the certificate or token."`
	NewPasswordFile string `env:"-" help:"File with the program's password; by default the command makes one and prints it." placeholder:"FILE"`
	Existing        bool   `env:"-" help:"Add RSEs to an existing account. A login is added only if the account has none, or with --identity or --new-password-file."`
}

// serviceAccount is the account of a mover, an application or a reader.
type serviceAccount struct {
	name     string
	kind     string // the type of a new account
	login    client.Identity
	password string
	// existing is set if the account exists already. The login is then added to it only if it has no identity yet, or
	// if wantsLogin is set.
	existing, wantsLogin bool
	// mayBeConfined is set if the program works with a confined account.
	mayBeConfined bool
	// generated is set if the command has made the password, and hasNewLogin once it has added the login.
	generated, hasNewLogin bool
}

// account checks the flags, and returns the account that they describe.
func (l *serviceLogin) account(name string) (a *serviceAccount, err error) {
	a = &serviceAccount{name: name, kind: "SERVICE", existing: l.Existing, login: client.Identity{Identity: cmp.Or(l.Identity, name), Type: l.Type}}
	a.wantsLogin = l.Identity != "" || l.NewPasswordFile != ""
	switch {
	case l.Type != "USERPASS" && (l.Identity == "" || l.NewPasswordFile != ""):
		return nil, cli.UsageError("--type %s needs --identity, and has no password", l.Type)
	case l.NewPasswordFile != "":
		if a.password, err = cli.ReadNewPassword(l.NewPasswordFile); err != nil {
			return nil, cli.WithCode(cli.ExitUsage, err)
		}
	case l.Type == "USERPASS":
		a.password, a.generated = rand.Text(), true
	}
	return a, nil
}

// add adds the account and its login. Call it before granting rights, so that an account whose login is refused
// gets none.
func (a *serviceAccount) add(ctx context.Context, api *client.Client) error {
	if needsLogin, err := a.ensureAccount(ctx, api); err != nil || !needsLogin {
		return err
	}
	if err := api.AddIdentity(ctx, a.name, a.login, a.password); err != nil {
		return fmt.Errorf("the account %s exists, but its login was refused; repeat the command with --existing: %w", a.name, err)
	}
	a.hasNewLogin = true
	return nil
}

// ensureAccount adds or finds the account, and reports whether it lacks a login.
func (a *serviceAccount) ensureAccount(ctx context.Context, api *client.Client) (needsLogin bool, err error) {
	if !a.existing {
		err = api.AddAccount(ctx, a.name, a.kind, "")
		if errors.Is(err, client.ErrConflict) {
			err = fmt.Errorf("the account %s exists; to give it rights at these RSEs, add --existing: %w", a.name, err)
		}
		return true, err
	}
	switch found, err := api.GetAccount(ctx, a.name); {
	case err != nil:
		return false, err
	case a.kind == client.AccountConfined && found.Type != a.kind:
		return false, notConfinedError(a.name)
	case found.Type == client.AccountConfined && !a.mayBeConfined:
		return false, cli.WithCode(cli.ExitConflict, fmt.Errorf("the account %s is confined, and cannot see the whole catalogue: choose another name", a.name))
	case found.Type == typeReader:
		return false, cli.WithCode(cli.ExitConflict, fmt.Errorf("the account %s is a reader, and can change nothing: choose another name", a.name))
	case a.wantsLogin:
		return true, nil
	}
	logins, err := client.Collect(api.Identities(ctx, a.name))
	return len(logins) == 0, err
}

// accountsOfLogin returns the accounts to which the login has access already.
func (a *serviceAccount) accountsOfLogin(ctx context.Context, api *client.Client) (accounts []string, err error) {
	err = api.Call(ctx, http.MethodGet, []string{"identities", a.login.Identity, a.login.Type, "accounts"}, nil, &accounts)
	return accounts, err
}

// result returns the fields of the command's JSON output. If asText is set, it prints a generated password.
func (a *serviceAccount) result(s *cli.Streams, rses []string, asText bool) (map[string]any, error) {
	result := map[string]any{"account": a.name, "rses": rses}
	if a.hasNewLogin && a.generated {
		result["password"] = a.password
		if asText {
			if _, err := fmt.Fprintln(s.Out, a.password); err != nil {
				return result, fmt.Errorf("the login exists, but its password was not printed; set another with dapple account set-password: %w", err)
			}
		}
	}
	return result, nil
}

// selectRSEs returns the names of the RSEs of an expression, which must not be empty.
func selectRSEs(ctx context.Context, api *client.Client, expression string) ([]string, error) {
	if expression == "" {
		return nil, cli.UsageError("the RSE expression is empty")
	}
	names, err := cli.RSEsOf(ctx, api, expression)
	return names, cli.NoRSEMatches(err, expression)
}

// listedAccounts returns the accounts that an attribute of an RSE lists.
func listedAccounts(attributes map[string]any, key string) []string {
	listed, found := attributes[key]
	if !found {
		return nil
	}
	return strings.FieldsFunc(fmt.Sprint(listed), func(r rune) bool { return r == ',' || r == ' ' })
}

// addToList appends the account to an attribute of an RSE, unless it is listed there already.
func (a *serviceAccount) addToList(ctx context.Context, api *client.Client, rse, key string) error {
	attributes, err := api.RSEAttributes(ctx, rse)
	listed := listedAccounts(attributes, key)
	if err != nil || slices.Contains(listed, a.name) {
		return err
	}
	return api.SetRSEAttribute(ctx, rse, key, strings.Join(append(listed, a.name), ","))
}
