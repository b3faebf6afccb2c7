package auth

import (
	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// KnownAccount returns the account of a request that was refused before Authenticate, for reports only. It waits for
// no other node, and judges the token or API key by this node's state, however old that is. It returns "" if that is not
// valid, and for the token of an OIDC issuer, whose check may need the issuer.
func (s *Service) KnownAccount(req *edge.Request) string {
	if s.shared.CheckStall() != nil { // the store may hang too, and must not delay the refusal
		return s.tokens.lastValidAccount(bearerToken(req))
	}

	held, err := s.tokens.knownClaims(bearerToken(req))
	if err != nil {
		return ""
	}

	isNewerThanState := held.Index > s.shared.Reader().AppliedIndex() // the state may lack even its account
	if !isNewerThanState && s.tokens.checkStillValid(held) != nil {
		return ""
	}
	return held.Subject
}

// lastValidAccount returns the account of a token that this node has accepted before, or "". It reads no record.
func (t *tokens) lastValidAccount(text string) string {
	if held := t.cachedClaims(text); held != nil && held.validIn.Load() != 0 {
		return held.Subject
	}
	return ""
}

// knownClaims returns the claims of this cluster's token or API key, unless it has expired.
func (t *tokens) knownClaims(text string) (*claims, error) {
	if held := t.cachedClaims(text); held != nil {
		return held, nil
	}
	if apikey.Account(text) == "" {
		return t.parseToken(text)
	}

	held, err := t.readAPIKey(text)
	if err != nil {
		return nil, err
	}
	if held.hasExpired(t.now()) {
		return nil, errUnknownAPIKey
	}
	return held, nil
}
