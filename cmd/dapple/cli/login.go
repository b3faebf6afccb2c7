package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// Login saves a token for the commands that follow.
type Login struct {
	Result    `embed:""`
	Caller    `embed:""`
	Cert      string `env:"-" help:"Log in with this client certificate instead of a password (PEM)." placeholder:"FILE"`
	Key       string `env:"-" help:"Key of the client certificate; in the same file by default." placeholder:"FILE"`
	TokenFile string `env:"-" help:"Log in with the token that this file contains, such as one from an OpenID Connect issuer." placeholder:"FILE"`
}

// Help explains the login flags, which most commands share.
func (Login) Help() string {
	return `The flags under "Nodes and login" also work with each command that connects to a cluster. They override the saved login and variables such as DAPPLE_URL.`
}

// Run logs in, saves the token, and makes that saved login the current one. It does not save the
// password.
func (l *Login) Run(ctx context.Context, s *Streams) error {
	s = l.Text(s)
	all, err := readContexts()
	if err != nil {
		return err
	}
	name := cmp.Or(l.Context, all.Current, defaultContext)
	saved := all.Saved[name]
	if saved == nil {
		saved = &savedLogin{}
	}
	cfg, err := l.buildConfig(s, saved)
	if err != nil {
		return err
	}
	api, err := client.New(cfg)
	if err != nil {
		return WithCode(ExitUsage, err)
	}
	defer api.Close()
	login, err := api.LogIn(ctx)
	if errors.Is(err, client.ErrUnauthenticated) {
		return loginRefused(err)
	}
	if err != nil {
		return ExplainError(err, cfg.URLs...)
	}
	fresh := &savedLogin{CA: cmp.Or(l.CA, saved.CA), User: cfg.User, Account: login.Account, Token: login.Token, Expires: login.Expires}
	for _, url := range cfg.URLs {
		fresh.URLs = append(fresh.URLs, strings.TrimSuffix(url, "/"))
	}
	before := all.Current
	all.Saved[name], all.Current = fresh, name
	if err := all.write(); err != nil {
		return err
	}
	fmt.Fprintf(s.Out, "logged in to %s as %s", api.Node(), login.Account)
	if !login.Expires.IsZero() {
		fmt.Fprintf(s.Out, " until %s", login.Expires.Local().Format(time.DateTime))
	}
	_, err = fmt.Fprintln(s.Out)
	if all.Saved[before] != nil && before != name {
		fmt.Fprintf(s.Err, "dapple: commands now use %s instead of %s; to change that: %s\n",
			name, before, shell.Command("dapple context use %s", before))
	}
	return l.Print(err, map[string]any{"context": name, "url": api.Node(), "account": login.Account, "expires": login.Expires})
}

// buildConfig returns the configuration of a client that logs in. Values not given by flags come
// from the last login.
func (l *Login) buildConfig(s *Streams, saved *savedLogin) (cfg client.Config, err error) {
	cfg = client.Config{URLs: l.nodeURLs(saved), Account: l.Account}
	ca := cmp.Or(l.CA, saved.CA)
	if cfg.TLS, err = TLSConfig("", ca, "", ""); err != nil {
		return cfg, err
	}
	switch {
	case l.TokenFile != "":
		cfg.Token, err = textfile.ReadToken(l.TokenFile)
	case l.Cert != "":
		cfg.X509 = true
		cfg.TLS, err = TLSConfig("", ca, l.Cert, l.Key)
	default:
		err = l.withPassword(s, saved, &cfg)
	}
	if err != nil {
		err = WithCode(ExitUsage, err)
	}
	return cfg, err
}

// withPassword sets the user, account and password in cfg, and prompts for missing values.
func (l *Login) withPassword(s *Streams, saved *savedLogin, cfg *client.Config) (err error) {
	if l.User == "" {
		if l.User, err = l.keyAccount(s, *cfg, saved); err != nil {
			return err
		}
		if l.User != "" { // the saved account may be another one
			cfg.Account = cmp.Or(cfg.Account, l.User)
		}
	}
	if cfg.User = cmp.Or(l.User, saved.User); cfg.User == "" {
		if cfg.User, err = promptUser(s.Err); err != nil {
			return err
		}
	}
	if cfg.Account == "" && cfg.User == saved.User {
		cfg.Account = saved.Account
	}

	if cfg.Password, err = l.ReadPassword(s, cfg.User); err != nil {
		return err
	}
	if apikey.Account(cfg.Password) == cfg.User {
		l.warnOfOverridingKey(s, saved, cfg.User)
	}
	return nil
}

// Logout forgets a saved token.
type Logout struct {
	Context string `help:"Saved login to forget; by default the current one." placeholder:"NAME" predictor:"context"`
}

// Run revokes the token, so that copies of it stop working, and deletes it from the configuration
// file. The nodes and the user name stay saved for the next login.
func (l *Logout) Run(ctx context.Context, s *Streams) error {
	all, err := readContexts()
	if err != nil {
		return err
	}
	name, saved, err := all.selectLogin(l.Context)
	if err != nil {
		return err
	}
	if saved.Token == "" {
		fmt.Fprintln(s.Err, "dapple: you were not logged in")
		return nil
	}
	token := saved.Token
	if apikey.Account(token) == "" {
		connection := Connection{Context: name}
		err = connection.DoAtAnyLevelAs(s, "", func(api *client.Client) error { return api.RevokeToken(ctx, token) })
	} else {
		fmt.Fprintln(s.Err, "dapple: the API key stays valid; to end it: dapple account api-key revoke NAME")
	}
	saved.Token, saved.Expires = "", time.Time{}
	if err := all.write(); err != nil {
		return err
	}
	// The nodes reject the token already, so it needs no revocation.
	if exit, ok := errors.AsType[*exitError](err); ok && exit.code == ExitLogin {
		err = nil
	}
	if err != nil {
		return fmt.Errorf("the token is deleted here, but was not revoked: %w", err)
	}
	_, err = fmt.Fprintln(s.Out, "logged out")
	return err
}

// Whoami shows the account that commands use.
type Whoami struct {
	Viewer `embed:""`
	Format `embed:""`
}

// whoamiResult is the output of whoami.
type whoamiResult struct {
	client.Account
	Identity string     `json:"identity"`
	Nodes    []string   `json:"nodes"`
	Expires  *time.Time `json:"expires"`
	// APIKey is the key behind the login, if there is one.
	APIKey *client.APIKey `json:"api_key,omitempty"`
}

// Run shows the current account. It queries a node, so it also verifies that the login still works.
func (w *Whoami) Run(ctx context.Context, s *Streams) error {
	return w.ViewAtAnyLevel(s, func(api *client.Client) error {
		account, err := api.Whoami(ctx)
		if err != nil {
			return err
		}
		login, err := api.LogIn(ctx)
		if err != nil {
			return err
		}
		who := whoamiResult{Account: account, Identity: login.Identity, Nodes: api.URLs(), APIKey: login.APIKey}
		until := ""
		if !login.Expires.IsZero() {
			who.Expires = &login.Expires
			until = login.Expires.Local().Format(time.DateTime)
		}
		return PrintItem(s, &w.Format, who, append([]Field{
			NewField("account", account.Account),
			NewField("type", account.Type),
			NewField("identity", login.Identity),
			NewField("nodes", strings.Join(who.Nodes, ", ")),
			NewField("login ends", until),
		}, keyFields(login.APIKey)...)...)
	})
}

// keyFields describes an API key, which may be nil.
func keyFields(key *client.APIKey) []Field {
	if key == nil {
		return nil
	}
	rights := "those of the account, without administration"
	if key.ReadOnly {
		rights = "read-only"
	}
	return []Field{NewField("API key", key.Name), NewField("key rights", rights), NewField("key ends", Moment(&key.Expires))}
}
