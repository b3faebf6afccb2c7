package auth

import (
	"errors"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/dapple-catalogue/dapple/catalogue/account"
)

// expiryTime returns the expiry time, in whole seconds, of a token issued now for an identity of the given
// type.
func (t *tokens) expiryTime(now time.Time, of account.IdentityType) time.Time {
	lifetime := t.lifetime
	if of == account.IdentityOIDC {
		lifetime = t.oidcLifetime
	}
	return now.Add(lifetime).Truncate(time.Second)
}

// issueLeeway is the maximum time by which a token's issue time may lie in the future. A higher value tolerates
// issuing nodes whose clocks are further ahead, but their tokens stay valid for that much longer than intended.
const issueLeeway = 15 * time.Minute

// isFromTheFuture reports whether a token's issue time is more than issueLeeway after now. A node can issue such a
// token if it starts with a wrong clock and cannot reach a majority to compare clocks with.
func (held *claims) isFromTheFuture(now time.Time) bool {
	return held.IssuedAt != nil && held.IssuedAt.After(now.Add(issueLeeway))
}

// hasExpired reports whether a token has expired.
func (held *claims) hasExpired(now time.Time) bool { return !now.Before(held.ExpiresAt.Time) }

// refusalOf converts a validation error of package jwt into a CodeCannotAuthenticate error for the client.
func refusalOf(err error) error {
	if errors.Is(err, jwt.ErrTokenExpired) {
		return expiredError{errCannotAuthenticate("the token has expired")}
	}
	return errCannotAuthenticate("the token is not one of this cluster")
}
