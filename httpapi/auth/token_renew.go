package auth

import (
	"crypto/ed25519"
	"slices"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// renewToken answers a token with one that ends later, and with the same one if its login cannot last longer. It writes
// nothing to the log.
func (s *Service) renewToken(req *edge.Request) {
	req.Header("Cache-Control", "no-store")
	who := req.Principal
	grant := &granted{account: who.Account, token: bearer(req), expires: req.Principal.Expires.UnixMicro()}
	if foreignIssuer(grant.token) == "" {
		if err := s.tokens.renew(req, grant); err != nil {
			req.Fail(err)
			return
		}
	}
	answerGrant(req, grant)
}

// renew replaces a token of this cluster by one with the same id and the same key, which ends later. So whatever makes
// one of them void does that to all: a revocation, a deleted key, another password.
func (t *tokens) renew(req *edge.Request, grant *granted) error {
	held, err := t.claimsOf(req, grant.token)
	if err != nil {
		return err
	}
	if err = t.mayIssue(); err != nil {
		return err
	}
	now := t.now()
	expires := now.Add(t.lifetime)
	if end := held.loginEnds(t.loginLifetime); end.Before(expires) {
		expires = end
	}
	expires = expires.Truncate(time.Second)
	if !expires.After(held.ExpiresAt.Time) {
		return nil
	}
	v, err := t.node.Reader().View()
	if err != nil {
		return err
	}
	defer v.Close()
	keys, err := account.SigningKeys(v)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(keys, func(k account.SigningKey) bool { return k.ID == held.key })
	if i < 0 {
		return refused("the key that signed the token was deleted")
	}
	longer := &claims{
		RegisteredClaims: held.RegisteredClaims, LoggedIn: jwt.NewNumericDate(held.loggedIn()),
		Identity: held.Identity, IdentityType: held.IdentityType, Index: held.Index, LogTime: held.LogTime,
	}
	longer.IssuedAt, longer.ExpiresAt = jwt.NewNumericDate(now), jwt.NewNumericDate(expires)
	grant.token, err = signClaims(longer, &keys[i])
	grant.expires = expires.UnixMicro()
	return err
}

// loggedIn returns when the login was of which a token is.
func (held *claims) loggedIn() time.Time {
	if held.LoggedIn != nil {
		return held.LoggedIn.Time
	}
	return held.IssuedAt.Time
}

// loginEnds returns when the last token of a login ends. Only logins with a password can be renewed: a certificate may
// have ended by then, and an issuer may have removed the user.
func (held *claims) loginEnds(lifetime time.Duration) time.Time {
	end := held.ExpiresAt.Time
	if held.IdentityType != account.IdentityUserpass.String() || held.IssuedAt == nil {
		return end
	}
	if last := held.loggedIn().Add(lifetime); last.After(end) {
		return last
	}
	return end
}

func signClaims(c *claims, key *account.SigningKey) (string, error) {
	token := jwt.NewWithClaims(jwt.SigningMethodEdDSA, c)
	token.Header["kid"] = key.ID
	return token.SignedString(ed25519.NewKeyFromSeed(key.Seed))
}
