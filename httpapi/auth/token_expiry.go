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

// issueLeeway is the maximum time by which a token's issue time may lie in the future. A higher value
// accepts tokens from clocks that are further ahead, which then live that much too long.
const issueLeeway = 15 * time.Minute

// isFromTheFuture reports whether a token was issued by a clock that was far ahead. A node that starts
// without a majority cannot know that its clock is wrong.
func (held *claims) isFromTheFuture(now time.Time) bool {
	return held.IssuedAt != nil && held.IssuedAt.After(now.Add(issueLeeway))
}

// hasExpired reports whether a token has expired.
func (held *claims) hasExpired(now time.Time) bool { return !now.Before(held.ExpiresAt.Time) }

// refusalOf converts a validation error of package jwt into a CodeCannotAuthenticate error for the client.
func refusalOf(err error) error {
	if errors.Is(err, jwt.ErrTokenExpired) {
		return errCannotAuthenticate("the token has expired")
	}
	return errCannotAuthenticate("the token is not one of this cluster")
}
