package auth

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/golang-jwt/jwt/v5"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// foreignIssuer returns the unverified issuer claim of a token, or "" for a Dapple token or a text that is
// not a JWT.
func foreignIssuer(text string) string {
	var stated jwt.RegisteredClaims
	if _, _, err := jwt.NewParser().ParseUnverified(text, &stated); err != nil || stated.Issuer == tokenIssuer {
		return ""
	}
	if stated.Issuer == "accounts.google.com" { // Google documents this spelling too
		return "https://" + stated.Issuer
	}
	return stated.Issuer
}

func errCannotAuthenticate(format string, args ...any) error {
	return command.Errorf(command.CodeCannotAuthenticate, "Cannot authenticate: "+format, args...)
}

// clockLeeway is the maximum time by which an issuer's clock may be ahead of this node's. The check against an
// account-wide revocation subtracts it from a token's issue time, so that a fast clock cannot make a revoked token
// look newer than the revocation.
const clockLeeway = 30 * time.Second

// verifyOIDC checks a token against the keys of an issuer that the operator trusts, and its times.
func (s *Service) verifyOIDC(ctx context.Context, issuer, text string) (*oidc.IDToken, error) {
	trusted := s.issuers[issuer]
	if trusted == nil {
		return nil, errCannotAuthenticate("the issuer of the token, %.256s, is not trusted here", issuer)
	}
	provider, err := trusted.discoverProvider()
	if err != nil {
		return nil, s.reportIssuerUnreachable(issuer, err)
	}
	token, err := trusted.verifyToken(ctx, provider, text, "", s.tokens.now)
	var expired *oidc.TokenExpiredError
	switch {
	case errors.As(err, &expired):
		return nil, expiredError{errCannotAuthenticate("the token has expired")}
	case err != nil:
		return nil, errCannotAuthenticate("%.512s", err.Error())
	}
	var more struct {
		NotBefore *jwt.NumericDate `json:"nbf"`
		Scope     jwt.ClaimStrings `json:"scope"`
		// SCP is the claim in which Microsoft Entra and Okta list a token's scopes.
		SCP jwt.ClaimStrings `json:"scp"`
	}
	latest := s.tokens.now().Add(clockLeeway)
	switch err := token.Claims(&more); {
	case err != nil:
		return nil, errCannotAuthenticate("the token has no valid 'nbf', 'scope' or 'scp'")
	case !trusted.acceptsAudience(token):
		return nil, errCannotAuthenticate("the audience of the token is %.512q, and none of these is accepted here", token.Audience)
	case !hasScopes(slices.Concat(more.Scope, more.SCP), s.scopes):
		return nil, errCannotAuthenticate("the token lacks one of the scopes %q", s.scopes)
	case token.IssuedAt.Unix() <= 0:
		return nil, errCannotAuthenticate("the token does not say when it was issued ('iat')")
	case token.IssuedAt.After(latest), more.NotBefore != nil && more.NotBefore.After(latest):
		return nil, errCannotAuthenticate("the token is not valid yet")
	}
	return token, nil
}

// reportIssuerUnreachable logs why an issuer is unreachable, and returns the error for the client. Unauthenticated
// requests can trigger it, so it logs at most once per issuerRetry for an issuer that stays down.
func (s *Service) reportIssuerUnreachable(issuer string, cause error) error {
	if !errors.Is(cause, errRecentlyUnreachable) {
		s.shared.Logger().Warn("an OIDC issuer does not answer", "issuer", issuer, "error", cause)
	}
	if mismatch, found := errors.AsType[*oidc.IssuerMismatchError](cause); found {
		return command.Errorf(command.CodeOverloaded, "the issuer %.256s calls itself %.256s: the cluster's operator must configure exactly the URL that its tokens have in 'iss'",
			issuer, mismatch.Discovered)
	}
	return command.Errorf(command.CodeOverloaded, "the issuer %.256s does not answer; try again later", issuer)
}

// hasScopes reports whether the scopes of a token include all that are needed. Each text may have
// several scopes, separated by spaces.
func hasScopes(texts, needed []string) bool {
	held := strings.Fields(strings.Join(texts, " "))
	return !slices.ContainsFunc(needed, func(scope string) bool { return !slices.Contains(held, scope) })
}

// oidcTokenID returns the id under which a foreign token is revoked. It hashes only the signed part,
// because one signature can have several encodings.
func oidcTokenID(text string) string {
	signed := text[:max(0, strings.LastIndexByte(text, '.'))]
	digest := sha256.Sum256([]byte(signed))
	return "oidc/" + base64.RawURLEncoding.EncodeToString(digest[:])
}

// oidcIdentity returns the identity name for a token's subject and issuer.
func oidcIdentity(token *oidc.IDToken) string {
	return fmt.Sprintf("SUB=%s, ISS=%s", token.Subject, token.Issuer)
}

// authenticateOIDC authenticates a request that has the token of a trusted issuer.
func (s *Service) authenticateOIDC(req *edge.Request, issuer, text string) (*edge.Principal, error) {
	token, err := s.verifyOIDC(req.Context(), issuer, text)
	if err != nil {
		return nil, err
	}
	v, err := s.shared.Reader().View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	name := oidcIdentity(token)
	login := &loginClaims{
		Identity: name, IdentityType: account.IdentityOIDC.String(), TokenID: oidcTokenID(text), Foreign: true,
		Issued: max(0, token.IssuedAt.Add(-clockLeeway).UnixMicro()), Index: v.Index(),
	}
	switch revoked, err := account.TokenRevoked(v, login.TokenID); {
	case err != nil:
		return nil, err
	case revoked:
		return nil, errCannotAuthenticate("the token was revoked")
	}
	identity, err := account.GetIdentity(v, account.IdentityOIDC, name)
	if edge.CodeOf(err) == command.CodeIdentityNotFound {
		return nil, errCannotAuthenticate("no account has the identity %.512s", name)
	}
	if err != nil {
		return nil, err
	}
	stands := func(accountName string) (bool, error) {
		from, err := account.TokensValidFrom(v, accountName)
		return login.Issued >= from, err
	}
	// Choose only among the identity's accounts for which this token is not revoked, so that an error response does
	// not reveal the names of the others.
	account, err := chooseAccount(v, identity, req.GetHeader("X-Rucio-Account"), stands)
	if edge.CodeOf(err) == command.CodeCannotAuthenticate && !isAmbiguousAccount(err) {
		return nil, errCannotAuthenticate("the identity %.512s may not act as account %.64s", name, account)
	}
	if err != nil {
		return nil, err
	}
	switch valid, err := stands(account); {
	case err != nil:
		return nil, err
	case !valid:
		return nil, errCannotAuthenticate("the tokens of account %.64s were revoked", account)
	}
	login.Account = account
	encoded, err := login.encode()
	if err != nil {
		return nil, err
	}
	return &edge.Principal{Account: account, Identity: name, Expires: token.Expiry, Login: encoded}, nil
}
