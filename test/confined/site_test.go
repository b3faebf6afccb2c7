package confined

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/console"
	"github.com/dapple-catalogue/dapple/httpapi"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/operate"
	"github.com/dapple-catalogue/dapple/httpapi/signing"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// site is the API and the console over catalogues in memory, so that every request starts from the same state.
type site struct {
	*apitest.Fixture
	api, console http.Handler
	signer       signing.Signer
	// The catalogues are the states after ownScript, foreignScript and entanglingScript.
	alone, beside, entangled *txtest.Tx
	// tokens and cookies are by account, and rules has one id by scope.
	tokens, rules map[string]string
	cookies       map[string][]*http.Cookie
}

type readyCluster struct{ operate.Cluster }

func (readyCluster) ReadyWithout(context.Context) ([]cluster.Missing, error) { return nil, nil }

func newSite(t *testing.T) *site {
	s := &site{Fixture: apitest.NewFixture(t), tokens: map[string]string{}, rules: map[string]string{}, cookies: map[string][]*http.Cookie{}}
	s.startServer()
	s.Found()
	s.AddUsers()
	s.logIn("root")
	s.logIn("joe")
	s.run(ownScript)
	for _, account := range []string{"team", "guest"} {
		s.Command(command.TypeAddIdentity, &command.AddIdentity{Account: account, Type: "USERPASS", Identity: "ddmlab"})
		s.logIn(account)
	}
	s.addKey("team", "colour", "ddmlab", false)
	s.fillTrash()
	s.alone = s.Store.Tx.Clone()
	s.run(foreignScript)
	s.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "hushowner", Type: "USERPASS", Identity: "hushlogin", PasswordHash: apitest.HashOfSecret()})
	s.addKey("hushowner", "hushportal", "hushlogin", false)
	s.fillTrash()
	for _, scope := range []string{"team", "lent", "hushscope"} {
		var rule struct{ ID string }
		require.NoError(t, json.Unmarshal([]byte(s.run("GET /rules?scope="+scope)), &rule))
		s.rules[scope] = rule.ID
	}
	s.beside = s.Store.Tx.Clone()
	s.run(entanglingScript)
	s.entangled = s.Store.Tx.Clone()
	return s
}

func (s *site) startServer() {
	// No account of the sweep may ask for a digest or a backup.
	operator := operate.Config{
		Cluster: readyCluster{}, Backups: struct{ operate.BackupSource }{},
		StateDigest: func(context.Context, uint64) (string, error) { return "hushdigest", nil },
	}
	server, err := httpapi.New(httpapi.Config{Operate: operator, Signer: s.signer, Config: edge.Config{
		Node: "n1", ClusterID: func() ([16]byte, bool) { return apitest.ClusterID, true },
		Proposer: s.Store, Reader: s.Store, Freshness: s.Freshness, Logger: slog.New(slog.DiscardHandler),
	}})
	require.NoError(s.T, err)
	s.Bind(server)
	if s.api = server.Handler(); s.console != nil {
		return
	}
	s.console, err = console.New(console.Config{
		API:     http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.api.ServeHTTP(w, r) }),
		Metrics: prometheus.NewRegistry(), Load: prometheus.NewRegistry(), FollowerLag: func(context.Context) uint64 { return 0 },
	})
	require.NoError(s.T, err)
}

func (s *site) logIn(account string) { s.useToken(account, s.Token(account)) }

// useToken makes the requests of a caller carry a token or key, at the API and in the console.
func (s *site) useToken(account, token string) {
	s.tokens[account] = token
	form := url.Values{"method": {"token"}, "token": {s.tokens[account]}}
	s.cookies[account] = s.serve(account, request{method: "POST", target: "/ui/login", body: form.Encode()}).Result().Cookies()
	require.NotEmpty(s.T, s.cookies[account])
}

func (s *site) addKey(account, name, user string, readOnly bool) (key string) {
	key = apikey.Text(account, rand.Text())
	s.CommandAs(account, command.TypeAddAPIKey, &command.AddAPIKey{
		Name: name, Digest: apikey.Digest(key), Lifetime: 86400, ReadOnly: readOnly, Identity: user, PasswordHash: apitest.HashOfSecret(),
	})
	return key
}

// run sends a script, and returns the last response.
func (s *site) run(script string) (last string) {
	for _, r := range requestsOf(script) {
		got := s.serve("root", r)
		last = got.Body.String()
		assert.Less(s.T, got.Code, 300, "%s: %s", r, last)
	}
	return last
}

// fillTrash acts as a mover that moves the replicas with a tombstone to the trash.
func (s *site) fillTrash() {
	var leased struct {
		Jobs []struct {
			Scope, Name string
			Lease       uint64
		}
	}
	require.NoError(s.T, json.Unmarshal([]byte(s.run(`POST /deletions/lease {"greedy": true, "keeps_last_copies": true}`)), &leased))
	assert.NotEmpty(s.T, leased.Jobs)
	for _, j := range leased.Jobs {
		job := fmt.Sprintf(`"rse": "STORE", "scope": %q, "name": %q, "lease": %d`, j.Scope, j.Name, j.Lease)
		s.run(fmt.Sprintf(`POST /trash/add {%s, "bytes": 1, "mover_time": %d}`, job, s.Store.Time))
		s.run(`POST /deletions/report {"reports": [{` + job + `, "outcome": "done"}]}`)
	}
}

// send serves a request from a catalogue, which stays unchanged.
func (s *site) send(catalogue *txtest.Tx, account string, r request) *httptest.ResponseRecorder {
	if r.method != http.MethodGet {
		catalogue = catalogue.Clone()
	}
	s.Store.Mu.Lock()
	s.Store.Tx, s.Store.Revision = catalogue, 1000
	s.Store.Index++
	s.Store.Mu.Unlock()
	got := s.serve(account, r)
	if got.Code == http.StatusTooManyRequests { // a node limits an account's denied writes
		s.startServer()
		got = s.serve(account, r)
	}
	return got
}

func (s *site) serve(account string, r request) (got *httptest.ResponseRecorder) {
	got = httptest.NewRecorder()
	defer func() {
		if cause := recover(); cause != nil {
			require.Equal(s.T, http.ErrAbortHandler, cause, r)
			got.Body.WriteString("(broken off)")
		}
	}()
	out := httptest.NewRequest(r.method, r.target, strings.NewReader(r.body))
	if !strings.HasPrefix(r.target, console.Root) {
		out.Header.Set("X-Rucio-Auth-Token", s.tokens[account])
		s.api.ServeHTTP(got, out)
		return got
	}
	out.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	for _, cookie := range s.cookies[account] {
		out.AddCookie(cookie)
	}
	s.console.ServeHTTP(got, out)
	return got
}
