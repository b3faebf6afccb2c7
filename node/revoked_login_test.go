package node_test

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testissuer"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A follower whose disk hangs still accepts every token that it knew, and forwards the writes.
func TestRevokedLoginCannotWriteAtALaggingNode(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	issuer := testissuer.Start(t)
	var hanging atomic.Bool
	release := make(chan struct{})
	c := testcluster.Start(t, 3, func(cfg *node.Config) {
		cfg.Auth.OIDC = map[string]string{issuer.URL: "rucio"}
		cfg.Timing.Heartbeat, cfg.Timing.Election, cfg.Timing.Lease, cfg.Timing.StallLimit = 2*time.Second, 2*time.Second, 2*time.Second, time.Hour
		if cfg.NodeID == "node3" {
			cfg.RefuseAppend = func() error {
				if hanging.Load() {
					<-release
				}
				return nil
			}
		}
	})
	defer close(release)
	root := &client{t: t, base: c.URLs()[0]}
	root.login()
	type object = map[string]any
	type user struct {
		*client
		name     string
		identity object
	}
	addUser := func(name string, oidc bool) user {
		u := user{&client{t: t, base: c.URLs()[2]}, name, object{"identity": name, "authtype": "USERPASS", "password": "long enough", "email": ""}}
		if oidc {
			u.identity = object{"identity": "SUB=" + name + ", ISS=" + issuer.URL, "authtype": "OIDC", "email": ""}
		}
		root.must(http.MethodPost, "/accounts/"+name, object{"type": "USER", "email": ""})
		root.must(http.MethodPost, "/accounts/"+name+"/scopes/"+name, nil)
		root.must(http.MethodPost, "/accounts/"+name+"/identities", u.identity)
		if u.token = issuer.Sign(jwt.MapClaims{"sub": name}, issuer.Key); !oidc {
			response, _ := u.do(http.MethodGet, "/auth/userpass", nil, map[string]string{"X-Rucio-Account": name, "X-Rucio-Username": name, "X-Rucio-Password": "long enough"})
			u.token = response.Header.Get("X-Rucio-Auth-Token")
		}
		u.must(http.MethodGet, "/accounts/"+name, nil)
		return u
	}
	revocations := map[string]func(user){
		"token":   func(u user) { root.must(http.MethodPost, "/auth/revoke", object{"token": u.token}) },
		"account": func(u user) { root.must(http.MethodPost, "/auth/revoke", object{"account": u.name}) },
		"identity": func(u user) {
			identity := object{"identity": u.identity["identity"], "authtype": u.identity["authtype"]}
			root.must(http.MethodDelete, "/accounts/"+u.name+"/identities", identity)
		},
		"status": func(u user) { root.must(http.MethodPut, "/accounts/"+u.name, object{"status": "SUSPENDED"}) },
		"password": func(u user) {
			root.must(http.MethodPut, "/auth/password", object{"identity": u.name, "password": "another password"})
		},
	}
	users, honest := map[string][]user{}, []user{addUser("honest", false), addUser("honest_oidc", true)}
	for kind := range revocations {
		if users[kind] = []user{addUser(kind, false)}; kind != "password" {
			users[kind] = append(users[kind], addUser(kind+"_oidc", true))
		}
		withKey := addUser(kind+"_key", false)
		withKey.token = withKey.addAPIKey(withKey.name, "long enough")
		withKey.must(http.MethodGet, "/accounts/whoami", nil)
		users[kind] = append(users[kind], withKey)
	}
	require.Eventually(t, func() bool {
		return root.status(http.MethodPut, "/cluster/leader", object{"member": "node1"}) == http.StatusOK
	}, 2*time.Minute, 50*time.Millisecond)
	honest[0].must(http.MethodPost, "/dids/honest/first", object{"type": "DATASET"})

	hanging.Store(true)
	write := func(u user, dataset string) (int, string) {
		response, text := u.do(http.MethodPost, "/dids/"+u.name+"/"+dataset, object{"type": "DATASET"}, nil)
		return response.StatusCode, text
	}
	for kind, revoke := range revocations {
		for _, u := range users[kind] {
			status, text := write(u, "before")
			require.Equal(t, http.StatusCreated, status, "%s: %s", u.name, text)
			revoke(u)
			require.Equal(t, http.StatusOK, u.status(http.MethodGet, "/accounts/"+u.name+"?consistency=local", nil), "the node does not lag")
			status, text = write(u, "after")
			assert.Equal(t, http.StatusUnauthorized, status, "%s: %s", u.name, text)
			assert.Contains(t, text, "CannotAuthenticate")
			assert.Equal(t, http.StatusNotFound, root.status(http.MethodGet, "/dids/"+u.name+"/after", nil), u.name)
			for _, other := range honest {
				status, text = write(other, fmt.Sprint("beside.", u.name))
				assert.Equal(t, http.StatusCreated, status, "%s: %s", other.name, text)
			}
		}
	}
}
