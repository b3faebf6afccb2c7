package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"
)

const (
	headerToken  = "X-Rucio-Auth-Token"
	logInTimeout = 60 * time.Second
)

// credential is a token with the time of its renewal.
type credential struct {
	token string
	renew time.Time
}

// credentials holds the token that all clients share. While one client renews it, the others use the old token.
type credentials struct {
	user, password, account string
	tls                     *tls.Config
	mu                      sync.Mutex
	current                 atomic.Pointer[credential]
}

// headerSetter returns a function that puts a valid token into the requests of one client, and the consistency
// level unless it is empty.
func (p *credentials) headerSetter(target, level string) func(context.Context, *fasthttp.RequestHeader) error {
	var last *credential
	return func(ctx context.Context, header *fasthttp.RequestHeader) error {
		current, err := p.get(ctx, target)
		if err == nil && current != last {
			last = current
			header.Set(headerToken, current.token)
			if level != "" {
				header.Set("X-Dapple-Consistency", level)
			}
		}
		return err
	}
}

// get returns the current credential. It first logs in at the target if there is none, or its renewal is due.
func (p *credentials) get(ctx context.Context, target string) (*credential, error) {
	now := p.current.Load()
	if now != nil && time.Now().Before(now.renew) {
		return now, nil
	}
	if now != nil && !p.mu.TryLock() {
		return now, nil
	}
	if now == nil {
		p.mu.Lock()
	}
	defer p.mu.Unlock()
	if again := p.current.Load(); again != now { // another goroutine has renewed the token meanwhile
		return again, nil
	}
	fresh, err := p.logIn(ctx, target)
	if err != nil {
		// The renewal has failed, but the old token may still be valid. Use it, and let the next request retry the
		// login.
		if now != nil {
			return now, nil
		}
		return nil, err
	}
	p.current.Store(fresh)
	return fresh, nil
}

func (p *credentials) logIn(ctx context.Context, target string) (*credential, error) {
	ctx, cancel := context.WithTimeout(ctx, logInTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, target+"/auth/userpass", nil)
	if err != nil {
		return nil, err
	}
	r.Header = http.Header{"X-Rucio-Account": {p.account}, "X-Rucio-Username": {p.user}, "X-Rucio-Password": {p.password}}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: p.tls, DisableKeepAlives: true}
	answer, err := transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	token := answer.Header.Get(headerToken)
	if answer.StatusCode != http.StatusOK || token == "" {
		return nil, fmt.Errorf("log in at %s: %s: %w", target, answer.Status, errNoToken)
	}
	return &credential{token: token, renew: renewalTime(time.Now(), answer.Header.Get("X-Rucio-Auth-Token-Expires"))}, nil
}

var errNoToken = errors.New("no token")

// renewalTime returns when to replace a token: a minute before it expires, or after half of a shorter lifetime.
// If the expiry is unknown, it is in ten minutes.
func renewalTime(now time.Time, expires string) time.Time {
	ends, err := time.Parse("Mon, 02 Jan 2006 15:04:05 UTC", expires)
	if err != nil {
		return now.Add(10 * time.Minute)
	}
	life := ends.Sub(now)
	return ends.Add(-min(time.Minute, life/2))
}
