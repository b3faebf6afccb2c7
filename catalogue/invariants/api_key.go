package invariants

import (
	"bytes"
	"crypto/sha256"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/apikey"
)

// checkAPIKey checks that a key is within the limits, and has outlived neither its account nor its login.
func (c *invariants) checkAPIKey(key, value []byte) {
	owner, digest, _ := bytes.Cut(key, []byte{0})
	require(len(digest) == sha256.Size, "the digest has %d bytes", len(digest))
	k := mustGet(apikey.Parse(digest, value))
	requireCanonical(value, k.Encode())
	require(apikey.CheckName(k.Name) == nil, "the name %q is invalid", k.Name)
	lifetime := k.Expires - k.Created
	require(lifetime > 0 && lifetime <= apikey.MaxSeconds*time.Second.Microseconds(), "the lifetime is %d microseconds", lifetime)

	a, found := mustGet2(account.Find(c.v, string(owner)))
	require(found && a.Status != account.StatusDeleted, "account %q does not exist", owner)
	require(mustGet(account.IdentityHasAccount(c.v, account.IdentityUserpass, k.Identity, a.Name)), "%q cannot log in to the account", k.Identity)
	maker, err := account.GetIdentity(c.v, account.IdentityUserpass, k.Identity)
	require(err == nil && maker.Created <= k.Created, "the password of %q is newer than the key: %v", k.Identity, err)

	all := mustGet(apikey.List(c.v, a.Name))
	require(len(all) <= apikey.MaxPerAccount, "the account has %d keys", len(all))
	for _, other := range all {
		require(other.Name != k.Name || bytes.Equal(other.Digest, digest), "another key has the name %q", k.Name)
	}
}
