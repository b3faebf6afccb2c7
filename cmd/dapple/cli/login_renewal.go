package cli

import (
	"context"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	// renewalTimeout bounds how long a command waits for a renewed token.
	renewalTimeout = 3 * time.Second
	// renewalCheckInterval is the interval at which a long-running command checks whether it needs
	// a new token.
	renewalCheckInterval = time.Minute
)

// keepLogin renews a saved login in the background while a command runs. stop ends the renewal and returns
// the client's current token.
func keepLogin(api *client.Client, name, token string, every time.Duration) (stop func() string) {
	ctx, cancel := context.WithCancel(context.Background())
	last := make(chan string)
	go func() {
		look := time.NewTicker(every)
		defer look.Stop()
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-look.C:
				token = renewLogin(ctx, api, name, token)
			}
		}
		last <- token
	}()
	return func() string {
		cancel()
		return <-last
	}
}

// renewLogin renews a saved login's token once half of its lifetime has passed, or saves the new token if
// the client had to log in again. token is "" if the command uses no saved login. It returns the client's
// current token. A failed renewal is ignored, and the login then expires with its token.
func renewLogin(ctx context.Context, api *client.Client, name, token string) string {
	if token == "" || api.Token() == token && !isHalfExpired(token) {
		return token
	}
	login, err := requestRenewal(ctx, api)
	if err != nil || login.Token == token {
		return token
	}
	all, err := readContexts() // read the saved logins again: another command may have changed them meanwhile
	if err != nil {
		return login.Token
	}
	if _, saved, err := all.selectLogin(name); err == nil && saved.Token == token {
		saved.Token, saved.Expires = login.Token, login.Expires
		_ = all.write()
	}
	return login.Token
}

func requestRenewal(ctx context.Context, api *client.Client) (client.Login, error) {
	ctx, cancel := context.WithTimeout(ctx, renewalTimeout)
	defer cancel()
	return api.Renew(ctx)
}

// isHalfExpired reports whether half of a JWT's lifetime has passed. It returns false for a token
// without issue and expiry times.
func isHalfExpired(token string) bool {
	var times jwt.RegisteredClaims
	if _, _, err := jwt.NewParser().ParseUnverified(token, &times); err != nil || times.IssuedAt == nil || times.ExpiresAt == nil {
		return false
	}
	return time.Until(times.ExpiresAt.Time) < times.ExpiresAt.Sub(times.IssuedAt.Time)/2
}
