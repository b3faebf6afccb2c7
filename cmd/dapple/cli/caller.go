package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
)

// DefaultPort is the port at which nodes serve clients by default. The struct tags that define command-line flags
// refer to it as the variable ${http_port}.
const DefaultPort = "8080"

// defaultURL is the URL of the node to connect to if neither a flag nor a saved login names one.
const defaultURL = "http://127.0.0.1:" + DefaultPort

// Connection holds the flags that select the nodes and the login of a command. Flags and environment
// variables override the saved login.
type Connection struct {
	Context  string   `group:"login" help:"Saved login to use. The default is the current one." placeholder:"NAME" predictor:"context"`
	URL      []string `group:"login" name:"url" help:"Base URLs of the nodes; by default those of the saved login, or http://127.0.0.1:${http_port}."`
	CA       string   `group:"login" name:"ca" help:"CA certificates that must have signed the node's certificate (PEM); by default those of the system." placeholder:"FILE"`
	User     string   `group:"login" help:"User name to log in with instead of the saved login."`
	Password `embed:"" group:"login"`

	// ignoredCredential names an environment variable that seems to hold a credential, and that the command does not read.
	ignoredCredential string
}

// ErrIgnoredCredential is the cause of the failure that RefuseSavedLogin asks for.
var ErrIgnoredCredential = errors.New("this command does not read it, and would act with your saved login instead")

// RefuseSavedLogin makes the command fail where it would use a saved login, because it ignores the credential in the
// given variable. That credential may have fewer rights.
func (c *Connection) RefuseSavedLogin(variable string) { c.ignoredCredential = variable }

// Caller holds the command-line flags that select the nodes and the login, and the account that a command acts
// for.
type Caller struct {
	Connection `embed:""`
	Account    string `group:"login" help:"Account to act for. The default is the account of the saved login, or else the user's default or only account."`
}

// Do calls work with a client for the caller's account, once the cluster has shown the feature level of the previous
// release. It is the commands' only check of the level. It adds an exit code and a readable message to the error.
// The client's reads are fresh, so that no change and no all-clear rests on old data.
func (c *Caller) Do(ctx context.Context, to *Streams, work func(*client.Client) error) error {
	return c.DoAtAnyLevel(to, func(api *client.Client) error {
		if err := apicheck.RequireLevel(ctx, api); err != nil {
			return err
		}
		return work(Fresh(api))
	})
}

// DoAtAnyLevel is Do without the check of the level, and with the node's default for reads. It is for three kinds of commands:
//
//   - those for logins, and those that show or repair a cluster, which may be below the level,
//   - services that must start while the nodes are down, such as a mover, which checks the level itself,
//   - migrate, whose target may be Rucio, and which also checks the level itself.
func (c *Caller) DoAtAnyLevel(to *Streams, work func(*client.Client) error) error {
	return c.DoAtAnyLevelAs(to, c.Account, work)
}

// Fresh returns a client like api whose reads see every acknowledged write or fail, whatever the node's default is.
func Fresh(api *client.Client) *client.Client {
	return api.Reading(client.Reads{Level: client.Linearizable})
}

// DoAtAnyLevelAs is like Caller.DoAtAnyLevel for the given account. "" selects the account of the login.
func (c *Connection) DoAtAnyLevelAs(s *Streams, account string, work func(*client.Client) error) error {
	cfg, err := c.ClientConfig(s, account)
	if err != nil {
		return err
	}
	api, err := client.New(cfg)
	if err != nil {
		return WithCode(ExitUsage, err)
	}
	defer api.Close()
	stop := keepLogin(api, c.Context, cfg.Token, renewalCheckInterval)
	err = work(api)
	token := stop()
	if err != nil {
		return c.Explain(&cfg, WithNearest(api, err))
	}
	renewLogin(context.Background(), api, c.Context, token)
	return nil
}

// Explain adds an exit code and a readable message to an error from a client with the configuration
// cfg.
func (c *Connection) Explain(cfg *client.Config, err error) error {
	if errors.Is(err, client.ErrUnauthenticated) {
		usesSavedToken := cfg.Token != "" && apikey.Account(cfg.Token) == "" && apikey.Account(cfg.Password) == ""
		if usesSavedToken && !namesProxy(err) {
			return c.loginNeeded("the nodes no longer accept your login: log in again with")
		}
		return loginRefused(err)
	}
	return ExplainError(err, cfg.URLs...)
}

// namesProxy reports whether err is a response with the client's own message about a proxy. Only then does a refusal
// have a message, but neither a node nor a class.
func namesProxy(err error) bool {
	answered, ok := errors.AsType[*client.Error](err)
	return ok && answered.Node == "" && answered.Class == "" && answered.Message != ""
}

// loginRefused returns an ExitLogin error with the node's message for a rejected login.
func loginRefused(err error) error {
	if answered, ok := errors.AsType[*client.Error](err); ok && answered.Message != "" {
		err = &rewordedError{answered.Message, err}
	}
	return WithCode(ExitLogin, err)
}

// ClientConfig returns the client's configuration for an account, or for that of the login if
// account is "". It prompts for a password if necessary. An API key as the password names its own user, which
// ClientConfig stores in c.User.
func (c *Connection) ClientConfig(s *Streams, account string) (client.Config, error) {
	all, err := readContexts()
	if err != nil {
		return client.Config{}, err
	}
	_, saved, err := all.selectLogin(c.Context)
	if err != nil {
		return client.Config{}, err
	}
	cfg := client.Config{URLs: c.nodeURLs(saved), Account: account, OnIgnored: s.warnOfIgnored()}
	if cfg.TLS, err = TLSConfig("", cmp.Or(c.CA, saved.CA), "", ""); err != nil {
		return cfg, err
	}
	if c.User == "" {
		if c.User, err = c.keyAccount(s, cfg, saved); err != nil {
			return cfg, err
		}
	}
	if c.User == "" {
		if saved.Token == "" && all.Saved[all.Current] == nil && c.Context == "" && len(all.Saved) > 0 {
			return cfg, WithCode(ExitLogin, fmt.Errorf("no saved login is the current one: choose one with: dapple context use NAME; %s", all.describeNames()))
		}
		err = c.useSavedLogin(s, saved, &cfg)
		return cfg, err
	}
	cfg.User, cfg.ReloadPassword = c.User, c.reloadPassword
	if cfg.Password, err = c.ReadPassword(s, c.User); err != nil {
		return cfg, WithCode(ExitUsage, err)
	}
	if apikey.Account(cfg.Password) == c.User {
		c.warnOfOverridingKey(s, saved, c.User)
	}
	return cfg, nil
}

// useSavedLogin sets the token of a saved login in cfg, and any password with which the client can replace it.
func (c *Connection) useSavedLogin(s *Streams, saved *savedLogin, cfg *client.Config) (err error) {
	if cfg.Token, err = c.savedToken(saved, cfg.Account); err != nil {
		return err
	}
	cfg.Account = saved.Account
	if !c.isGiven() {
		return nil
	}
	password, err := c.ReadPassword(s, saved.User)
	if err != nil { // the file may be that of a key with fewer rights than the saved login
		return WithCode(ExitUsage, err)
	}
	if saved.User != "" {
		cfg.User, cfg.Password = saved.User, password
		cfg.ReloadPassword = func() string {
			if fresh := c.reloadPassword(); apikey.Account(fresh) == "" { // a key's token must not be saved
				return fresh
			}
			return ""
		}
	}
	return nil
}

// canLogInAgain reports whether the client can log in again by itself when the nodes refuse the
// token of a saved login.
func (c *Connection) canLogInAgain(saved *savedLogin) bool { return saved.User != "" && c.isGiven() }

func (c *Connection) nodeURLs(saved *savedLogin) []string {
	switch {
	case len(c.URL) > 0:
		return c.URL
	case len(saved.URLs) > 0:
		return saved.URLs
	}
	return []string{defaultURL}
}

// savedToken returns the token of a saved login if it may be used. The token is sent only to the
// nodes that the user logged in to.
func (c *Connection) savedToken(saved *savedLogin, account string) (string, error) {
	if saved.Token == "" {
		return "", c.loginNeeded("not logged in: log in with")
	}
	if c.ignoredCredential != "" {
		return "", UsageError("%s is set, but %w: put an API key into %s, or unset %[1]s", c.ignoredCredential, ErrIgnoredCredential, passwordVariable)
	}
	for _, url := range c.URL {
		if !slices.Contains(saved.URLs, strings.TrimSuffix(url, "/")) {
			return "", c.loginNeeded(fmt.Sprintf("your login is for %s, not for %s: log in there with", strings.Join(saved.URLs, ", "), url), "--url", url)
		}
	}
	switch {
	case account != "" && account != saved.Account:
		return "", c.loginNeeded(fmt.Sprintf("your login is for the account %s, not for %s: log in again with", saved.Account, account), "--account", account)
	case !saved.Expires.IsZero() && time.Now().After(saved.Expires) && !c.canLogInAgain(saved):
		return "", c.loginNeeded("your login ended at " + saved.Expires.Local().Format(time.DateTime) + ": log in again with")
	}
	return saved.Token, nil
}

// loginNeeded returns an ExitLogin error with the reason why, followed by the dapple login command to run.
func (c *Connection) loginNeeded(why string, flags ...string) error {
	command := append([]string{"dapple", "login"}, flags...)
	if c.Context != "" {
		command = append(command, "--context", c.Context)
	}
	return WithCode(ExitLogin, fmt.Errorf("%s: %s", why, strings.Join(command, " ")))
}
