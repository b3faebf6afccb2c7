package apitest

import (
	"net/http"
	"sync"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/internal/password"
)

// HashOfSecret is made once: hashing is slow by design.
var HashOfSecret = sync.OnceValue(func() string {
	hash, err := password.Hash("secret")
	if err != nil {
		panic(err)
	}
	return hash
})

// Credentials sends a login instead of a token; what is "" is left out.
func Credentials(account, user, secret string) Option {
	return func(r *http.Request) {
		r.Header.Del(rucio.HeaderToken)
		for key, value := range map[string]string{"X-Rucio-Account": account, "X-Rucio-Username": user, "X-Rucio-Password": secret} {
			if value != "" {
				r.Header.Set(key, value)
			}
		}
	}
}

// Bearing sends a request with a token.
func Bearing(token string) Option { return Header(rucio.HeaderToken, token) }

// Token logs in.
func (ts *Fixture) Token(account string) string {
	ts.T.Helper()
	got := ts.Do("GET", "/auth/userpass", "", Credentials(account, "ddmlab", "secret")).Want(ts.T, 200, "")
	return got.Header().Get(rucio.HeaderToken)
}

// Found begins a cluster with the identity ddmlab / secret for root and joe.
func (ts *Fixture) Found() {
	ts.T.Helper()
	ts.Command(command.TypeGenesis, &command.Genesis{
		Schema:    kv.SchemaVersion,
		ClusterId: ClusterID[:], RootIdentity: "ddmlab", RootPassword: HashOfSecret(), KeyId: "k1", KeySeed: make([]byte, 32),
	})
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "joe", Type: "USER"})
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "USERPASS", Identity: "ddmlab"})
}

// AddUsers raises the cluster to the newest feature level and adds the user anna / secret of the
// account ann, an admin, and the user joes / secret of joe.
func (ts *Fixture) AddUsers() {
	ts.T.Helper()
	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.NewestFeatureLevel})
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "ann", Type: "USER"})
	ts.Command(command.TypeSetAccountAttribute, &command.SetAccountAttribute{Account: "ann", Key: "admin", Value: "true"})
	for account, user := range map[string]string{"ann": "anna", "joe": "joes"} {
		ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: account, Type: "USERPASS", Identity: user, PasswordHash: HashOfSecret()})
	}
}

// LoginAs returns the status of a login, and its token.
func (ts *Fixture) LoginAs(account, user, secret string) (int, string) {
	got := ts.Do("GET", "/auth/userpass", "", Credentials(account, user, secret))
	return got.Code, got.Header().Get(rucio.HeaderToken)
}
