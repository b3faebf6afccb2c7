package auth

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

var errUnknownAPIKey = errCannotAuthenticate("the API key is unknown: it is wrong, was revoked, or has expired and was replaced")

// keyClaim is the part of a token's claims that ties it to an API key.
type keyClaim struct {
	// Digest and Created identify the key. A client can add the same digest again, with other limits.
	Digest   []byte `json:"digest"`
	Created  int64  `json:"created"`
	Expires  int64  `json:"expires"`
	Name     string `json:"name"`
	ReadOnly bool   `json:"read_only"`
}

// exists reports whether the account still has the key.
func (k *keyClaim) exists(v kv.View, owner string) (bool, error) {
	stored, err := apikey.Find(v, owner, k.Digest)
	if err != nil {
		return false, err
	}
	return stored != nil && stored.Created == k.Created, nil
}

// capExpiry returns t, or the key's expiry if that is earlier. k may be nil.
func (k *keyClaim) capExpiry(t time.Time) time.Time {
	if k != nil && k.Expires < t.UnixMicro() {
		return time.UnixMicro(k.Expires).Truncate(time.Second)
	}
	return t
}

// verifyAPIKey returns the claims of a valid key. They are cached and checked like those of a token.
func (t *tokens) verifyAPIKey(req *edge.Request, text string) (*claims, error) {
	if held := t.cachedClaims(text); held != nil && t.checkStillValid(held) == nil {
		return held, nil
	}
	t.cache.Remove(text)
	held, err := t.readAPIKey(text)
	if errors.Is(err, errUnknownAPIKey) && req.Principal == nil { // the key of a running request is not new
		held, err = t.awaitAPIKey(req, text)
	}
	if err != nil {
		return nil, err
	}
	if held.hasExpired(t.now()) {
		expired := errCannotAuthenticate("the API key has expired: %s ended on %s", held.APIKey.Name, rucio.FormatTime(held.APIKey.Expires))
		return nil, cmp.Or(t.mayJudgeExpiry(), expired)
	}
	if err := t.checkStillValid(held); err != nil {
		return nil, err
	}
	t.cacheClaims(text, held)
	return held, nil
}

// awaitAPIKey is readAPIKey after this node has caught up with the leader. Unlike a token, a key names no log index.
func (t *tokens) awaitAPIKey(req *edge.Request, text string) (*claims, error) {
	if err := req.WaitFor(t.shared.Freshness().ReadIndex); err != nil {
		return nil, err
	}
	return t.readAPIKey(text)
}

// readAPIKey returns the claims of a key that this node has, even if the key has expired, or else errUnknownAPIKey.
func (t *tokens) readAPIKey(text string) (*claims, error) {
	v, err := t.shared.Reader().View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	owner := apikey.Account(text)
	k, err := apikey.Find(v, owner, apikey.Digest(text))
	if err != nil {
		return nil, err
	}
	if k == nil {
		return nil, errUnknownAPIKey
	}
	held := &claims{
		Subject: strings.Clone(owner), ExpiresAt: &jwt.NumericDate{Time: time.UnixMicro(k.Expires)},
		Identity: k.Identity, IdentityType: account.IdentityUserpass.String(), Index: v.Index(), LogTime: k.Created,
		APIKey: &keyClaim{Digest: k.Digest, Created: k.Created, Expires: k.Expires, Name: k.Name, ReadOnly: k.ReadOnly},
	}
	return held, held.setPrincipal()
}

// proveAPIKey is Service.Prove for a key that is not in the cache.
func (t *tokens) proveAPIKey(text string) (client string, err error) {
	held, err := t.readAPIKey(text)
	switch {
	case errors.Is(err, errUnknownAPIKey):
		return "", nil
	case err != nil:
		return "", err
	case held.hasExpired(t.now()):
		return "", nil
	}
	return held.Subject, nil
}
