package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"
)

const (
	headerToken    = "X-Rucio-Auth-Token"
	headerAccount  = "X-Rucio-Account"
	headerAccounts = "X-Rucio-Auth-Accounts"
	headerGranted  = "X-Rucio-Auth-Account"
)

// lineBreaks are the characters that a secret from a file often ends with.
const lineBreaks = "\r\n"

// timeLayout is the format of times in the API.
const timeLayout = "Mon, 02 Jan 2006 15:04:05 UTC"

// renewBefore is the remaining lifetime at which a token is replaced.
const renewBefore = time.Minute

// tokenKeeper caches the client's token until shortly before it expires.
type tokenKeeper struct {
	mu    sync.Mutex
	token string
	ends  time.Time // the expiry time, or zero if it is unknown
	// The next login sends password and account. granted is the account of the last successful login.
	password, account, granted string
}

// drop forgets a token that was not accepted.
func (k *tokenKeeper) drop() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.token = ""
}

// canLogIn reports whether the client has credentials for a login.
func (c *Client) canLogIn() bool { return c.cfg.User != "" || c.cfg.X509 }

// currentToken returns the current token. If there is none or it is about to expire, it logs in at node, and concurrent callers wait.
func (c *Client) currentToken(ctx context.Context, node string) (string, error) {
	k := &c.tokens
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.token != "" && (k.ends.IsZero() || time.Until(k.ends) > renewBefore || !c.canLogIn()) {
		return k.token, nil
	}
	if !c.canLogIn() {
		return "", &Error{Status: http.StatusUnauthorized, Message: "no token, and nothing to log in with"}
	}
	token, ends, err := c.logIn(ctx, node, k.password, k.account)
	if err != nil && c.cfg.ReloadPassword != nil {
		token, ends, err = c.logInWithReloaded(ctx, node, err)
	}
	if err == nil {
		k.token, k.ends = token, ends
	}
	return token, err
}

// logInWithReloaded tries the password of Config.ReloadPassword after a login has failed with first. The client keeps
// its old password unless the new one works. The caller holds tokens.mu.
func (c *Client) logInWithReloaded(ctx context.Context, node string, first error) (token string, ends time.Time, err error) {
	refusal, answered := errors.AsType[*Error](first)
	// Other jobs with the same revoked key can have used up the allowed failures.
	throttled := answered && refusal.Status == http.StatusTooManyRequests
	if !throttled && !errors.Is(first, ErrUnauthenticated) {
		return "", ends, first
	}
	k, password := &c.tokens, strings.TrimRight(c.cfg.ReloadPassword(), lineBreaks)
	if password == "" || password == k.password {
		return "", ends, first
	}
	account := cmp.Or(k.account, k.granted)
	token, ends, err = c.logIn(ctx, node, password, account)
	switch {
	case err == nil:
		k.password, k.account = password, account
	case throttled:
		err = first // the old password may still be right
	}
	return token, ends, err
}

// Token returns the client's current token, or an empty string before its first login. It does not
// check whether the token is still valid.
func (c *Client) Token() string {
	c.tokens.mu.Lock()
	defer c.tokens.mu.Unlock()
	return c.tokens.token
}

// Login is a token with its owner and expiry.
type Login struct {
	// Token can be used as Config.Token of another Client.
	Token    string
	Account  string
	Identity string
	// Expires is the token's expiry time, or zero if the server does not report it.
	Expires time.Time
	// APIKey describes the key behind the token. It is nil for other logins, and in the result of Renew.
	APIKey *APIKey
}

// LogIn returns the client's token after a node has accepted it. If the client has no token, it
// logs in first. A short-lived program can save the token for its next run.
func (c *Client) LogIn(ctx context.Context) (Login, error) {
	var valid struct {
		Account, Identity, Lifetime string
		APIKey                      *APIKey `json:"api_key"`
	}
	if err := c.callJSON(ctx, request{method: http.MethodGet, path: "/auth/validate"}, &valid); err != nil {
		return Login{}, err
	}
	expires, err := time.Parse(timeLayout, valid.Lifetime)
	if err != nil {
		expires = time.Time{}
	}
	c.tokens.mu.Lock()
	defer c.tokens.mu.Unlock()
	return Login{Token: c.tokens.token, Account: valid.Account, Identity: valid.Identity, Expires: expires, APIKey: valid.APIKey}, nil
}

// Renew exchanges the client's token for one that expires later, and returns it. If the login
// cannot be extended, it returns the same token. Rucio does not support it.
func (c *Client) Renew(ctx context.Context) (Login, error) {
	response, err := c.sendWithRetries(ctx, request{method: http.MethodGet, path: "/auth/renew", whole: true})
	if err != nil {
		return Login{}, err
	}
	token, ends, err := c.tokenOf(response, c.Node())
	if err != nil {
		return Login{}, err
	}
	c.tokens.mu.Lock()
	defer c.tokens.mu.Unlock()
	c.tokens.token, c.tokens.ends = token, ends
	return Login{Token: token, Account: response.Header.Get(headerGranted), Expires: ends}, nil
}

// logIn asks a node for a token. The caller holds tokens.mu.
func (c *Client) logIn(ctx context.Context, node, password, account string) (token string, ends time.Time, err error) {
	method := "/auth/userpass"
	if c.cfg.X509 {
		method = "/auth/x509"
	}
	out, err := http.NewRequestWithContext(ctx, http.MethodGet, node+method, nil)
	if err != nil {
		return "", ends, err
	}
	if account != "" {
		out.Header.Set(headerAccount, account)
	}
	if !c.cfg.X509 {
		out.Header.Set("X-Rucio-Username", c.cfg.User)
		out.Header.Set("X-Rucio-Password", password)
	}
	response, err := c.doHTTP(node, out)
	if err != nil {
		return "", ends, err
	}
	if response.StatusCode != http.StatusOK {
		return "", ends, fmt.Errorf("log in: %w", c.refusalOf(response))
	}
	c.tokens.granted = cmp.Or(response.Header.Get(headerGranted), c.tokens.granted)
	return c.tokenOf(response, node)
}

// tokenOf returns the token and expiry time in a login's response, and closes its body.
func (c *Client) tokenOf(response *http.Response, node string) (token string, ends time.Time, err error) {
	defer response.Body.Close()
	if token = response.Header.Get(headerToken); token == "" {
		err = fmt.Errorf("the response of %s has no token: make sure that it is the base URL of a node", node)
		return "", ends, fmt.Errorf("log in: %w", c.explainResponse(response, err))
	}
	if ends, err = time.Parse(timeLayout, response.Header.Get("X-Rucio-Auth-Token-Expires")); err != nil {
		ends = time.Time{}
	}
	return token, ends, nil
}
