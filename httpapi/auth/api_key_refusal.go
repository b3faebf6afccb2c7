package auth

import (
	"errors"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// refusedKey describes an API key that has expired, or that the catalogue does not have.
type refusedKey struct {
	account string
	// name is "" if only the text of the key names the account. The key was then revoked, or is made up.
	name       string
	hasExpired bool
}

// loadLabel returns the name under which the request counts in the load. Anybody can make up a key, so an unknown one
// must not count like the account's own requests.
func (k refusedKey) loadLabel() string {
	if k.name == "" {
		return "(unknown key of " + k.account + ")"
	}
	return k.account
}

// noteRefusedKey logs and counts a refusal if its cause is an expired or revoked API key, and reports whether it has.
// text is a key, or a token that may be issued for one.
func (s *Service) noteRefusedKey(req *edge.Request, text string) bool {
	key, found := s.tokens.findRefusedKey(text)
	if !found {
		return false
	}
	req.RefusedAccount = key.loadLabel()

	log := s.refusedTokens
	if key.hasExpired {
		log = s.expiredKeys
	}
	log.Add(func() []any {
		fields := []any{"address", req.ClientAddress().String(), "route", req.RoutePath(), "account", key.account}
		if key.name != "" {
			fields = append(fields, "api_key", key.name)
		}
		return fields
	})
	return true
}

// findRefusedKey returns false if a text has no key behind it, if that key is valid, or if its account does not exist.
func (t *tokens) findRefusedKey(text string) (refusedKey, bool) {
	owner := apikey.Account(text)
	if owner == "" {
		return t.findRevokedKeyOfToken(text)
	}

	held, err := t.readAPIKey(text)
	if errors.Is(err, errUnknownAPIKey) {
		return t.findOwnerOfUnknownKey(owner)
	}
	if err != nil {
		return refusedKey{}, false
	}
	return refusedKey{account: held.Subject, name: held.APIKey.Name, hasExpired: true}, held.hasExpired(t.now())
}

// findOwnerOfUnknownKey checks that the account exists, which keeps the text of strangers out of the log and the load.
func (t *tokens) findOwnerOfUnknownKey(owner string) (refusedKey, bool) {
	v, err := t.shared.Reader().View()
	if err != nil {
		return refusedKey{}, false
	}
	defer v.Close()

	_, found, _ := account.Find(v, owner) // an account that cannot be read is not found
	return refusedKey{account: strings.Clone(owner)}, found
}

// findRevokedKeyOfToken looks only in the cache, which has every token whose signature and expiry are good.
func (t *tokens) findRevokedKeyOfToken(text string) (refusedKey, bool) {
	held := t.cachedClaims(text)
	if held == nil || held.APIKey == nil {
		return refusedKey{}, false
	}

	v, err := t.shared.Reader().View()
	if err != nil {
		return refusedKey{}, false
	}
	defer v.Close()

	exists, err := held.APIKey.exists(v, held.Subject)
	if err != nil {
		return refusedKey{}, false
	}
	return refusedKey{account: held.Subject, name: held.APIKey.Name}, !exists
}
