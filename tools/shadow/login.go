package shadow

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
)

const (
	// maxLogins bounds the number of cached Dapple logins, one per Rucio token.
	maxLogins = 100_000
	// loginTime is the time for which a token is used if Dapple does not report its expiry.
	loginTime = time.Hour
	// refusedTime is the delay before a login is retried after Dapple has refused it.
	refusedTime = 5 * time.Minute
	timeLayout  = "Mon, 02 Jan 2006 15:04:05 UTC"
)

// errNoLogin means that no Dapple token is available for a request.
var errNoLogin = errors.New("no login")

// cachedLogin is a login at Dapple; the token is "" if it was refused.
type cachedLogin struct {
	token string
	ends  time.Time
}

// loginCache maps Rucio's tokens to Dapple's. Tokens are kept only in memory.
type loginCache struct {
	mu sync.Mutex
	// known maps each Rucio token to a function that returns the corresponding Dapple login. The function blocks
	// while that login is in flight.
	known *lru.Cache[string, func() (cachedLogin, error)]
}

func newLoginCache() *loginCache {
	known, err := lru.New[string, func() (cachedLogin, error)](maxLogins)
	if err != nil {
		panic(err) // lru.New fails only for a cache size below 1
	}
	return &loginCache{known: known}
}

// findToken returns the cached token for a key. If there is none or it has expired, it calls logIn, and
// concurrent callers wait for that.
func (c *loginCache) findToken(key string, logIn func() (cachedLogin, error)) (token string, err error) {
	for {
		c.mu.Lock()
		open, found := c.known.Get(key)
		if !found {
			open = sync.OnceValues(logIn)
			c.known.Add(key, open)
		}
		c.mu.Unlock()
		got, err := open()
		if err == nil && time.Now().Before(got.ends) {
			return got.token, nil
		}
		c.known.Remove(key)
		if !found {
			return got.token, err
		}
	}
}

// expectLogin is called after Rucio has accepted a client's login. It maps Rucio's new token to the result of
// repeating that login at Dapple, so that later requests with the token wait until Dapple's token is known.
func (s *Shadow) expectLogin(ctx context.Context, e *exchange) {
	token := e.rucio.header.Get(headerToken)
	if token == "" {
		return
	}
	e.login = sync.OnceValues(func() (*reply, error) { return s.dapple.sendRequest(ctx, e.newRequest("", s.ids)) })
	s.logins.known.Add(token, sync.OnceValues(func() (cachedLogin, error) {
		got, err := e.login()
		if err == nil && got.status != http.StatusOK {
			err = errNoLogin // Dapple refused the client's own login; log in as the configured user instead
		}
		if err != nil {
			return cachedLogin{}, err
		}
		return loginOf(got), nil
	}))
}

func loginOf(got *reply) cachedLogin {
	ends, err := time.Parse(timeLayout, got.header.Get("X-Rucio-Auth-Token-Expires"))
	if err != nil {
		ends = time.Now().Add(loginTime)
	}
	return cachedLogin{token: got.header.Get(headerToken), ends: ends}
}

// tokenFor returns Dapple's token for a request, "" if it needs none.
func (s *Shadow) tokenFor(ctx context.Context, e *exchange) (string, error) {
	theirs := e.header.Get(headerToken)
	if theirs == "" || e.rucio.header.Get(headerException) == "CannotAuthenticate" {
		return theirs, nil // pass on a missing token or one that Rucio refused, so that Dapple refuses it too
	}
	token, err := s.logins.findToken(theirs, func() (cachedLogin, error) { return s.logInFor(ctx, theirs) })
	if err == nil && token == "" && e.kind == read && s.cfg.User != "" {
		// The client's account has no Dapple token, so read with the default account of the configured user: all
		// accounts may read the same data.
		token, err = s.logins.findToken("", func() (cachedLogin, error) { return s.logIn(ctx, "") })
	}
	if err == nil && token == "" {
		err = errNoLogin
	}
	return token, err
}

// logInFor logs in to Dapple as Config.User, for the account that owns one of Rucio's tokens.
func (s *Shadow) logInFor(ctx context.Context, theirs string) (cachedLogin, error) {
	refused := cachedLogin{ends: time.Now().Add(refusedTime)}
	if s.cfg.User == "" {
		return refused, nil
	}
	got, err := s.rucio.sendRequest(ctx, &request{method: http.MethodGet, path: "/accounts/whoami", header: http.Header{headerToken: {theirs}}})
	if err != nil {
		return refused, err
	}
	if got.status != http.StatusSeeOther {
		return refused, nil
	}
	return s.logIn(ctx, path.Base(got.header.Get("Location")))
}

// logIn logs in to Dapple as Config.User, for an account or, with "", for the user's default account.
func (s *Shadow) logIn(ctx context.Context, account string) (cachedLogin, error) {
	header := http.Header{"X-Rucio-Username": {s.cfg.User}, "X-Rucio-Password": {s.cfg.Password}}
	if account != "" {
		header.Set(headerAccount, account)
	}
	got, err := s.dapple.sendRequest(ctx, &request{method: http.MethodGet, path: "/auth/userpass", header: header})
	if err != nil {
		return cachedLogin{}, fmt.Errorf("log in to Dapple: %w", err)
	}
	if got.status != http.StatusOK {
		s.cfg.Logger.Warn("Dapple refuses the login for an account", "user", s.cfg.User, "account", account, "status", got.status)
		return cachedLogin{ends: time.Now().Add(refusedTime)}, nil
	}
	return loginOf(got), nil
}
