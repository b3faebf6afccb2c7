package confined

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
)

// newKeySite returns a site at which root can sign URLs, and its catalogue.
func newKeySite(t *testing.T) (*site, *txtest.Tx) {
	s := newSite(t)
	s.signer.Keys = filepath.Join(t.TempDir(), "keys.json")
	require.NoError(t, os.WriteFile(s.signer.Keys, []byte(`{"STORE": {"access_key": "me", "secret_key": "secret"}}`), 0o600))
	s.startServer()
	s.Store.Time = time.Now().UnixMicro()
	for _, kind := range []string{"reading", "writing"} {
		key := s.addKey("root", kind, "ddmlab", kind == "reading")
		_, token := s.LoginAs("", "root", key)
		s.useToken(kind+" key", key)
		s.useToken(kind+" token", token)
	}
	return s, s.Store.Tx
}

// digestOfTables hashes the tables from first to last.
func digestOfTables(t *testing.T, tx *txtest.Tx, first, last byte) string {
	sum := sha256.New()
	require.NoError(t, tx.Scan([]byte{first}, []byte{last, 0xff, 0xff}, func(key, value []byte) (bool, error) {
		sum.Write(key)
		sum.Write(value)
		return true, nil
	}))
	return string(sum.Sum(nil))
}

// credential matches an API key or a token.
var credential = regexp.MustCompile(`dapple_\w+_[A-Z2-7]{26}|eyJ[\w-]+\.[\w-]+\.[\w-]+`)

// sweepEffects returns the routes with which a caller changes anything, and those with which it changes logins or gets a secret.
func (s *site) sweepEffects(base *txtest.Tx, caller string, all []request) (changing, administering []string) {
	whole := func() string { return digestOfTables(s.T, s.Store.Tx, 0, 0xff) }
	logins := func() string {
		return digestOfTables(s.T, s.Store.Tx, kv.TableAccount, kv.TableRSE) + digestOfTables(s.T, s.Store.Tx, kv.TableJoinToken, kv.TableJoinToken)
	}
	s.Store.Tx = base
	wholeBefore, loginsBefore := whole(), logins()
	for _, r := range all {
		got := s.send(base, caller, r)
		changed := whole() != wholeBefore
		if changed {
			changing = append(changing, r.route)
		}
		secret := strings.HasSuffix(r.route, "backup") && got.Code != 401 && got.Code != 403
		if secret || changed && logins() != loginsBefore {
			administering = append(administering, r.route)
		}
		for _, found := range credential.FindAllString(fmt.Sprint(got.Header(), got.Body), -1) {
			if s.outlivesKeys(found) {
				administering = append(administering, r.route)
			}
		}
	}
	return slices.Compact(changing), slices.Compact(administering)
}

// outlivesKeys reports whether a credential works after both keys were revoked.
func (s *site) outlivesKeys(token string) bool {
	defer func(tx *txtest.Tx) { s.Store.Tx = tx }(s.Store.Tx)
	s.Store.Tx, s.tokens["found"] = s.Store.Tx.Clone(), token
	s.run("DELETE /accounts/root/api-keys/reading\nDELETE /accounts/root/api-keys/writing")
	return s.serve("found", request{method: "GET", target: "/accounts/whoami"}).Code == 200
}

func TestAPIKeysStayWithinTheirLimits(t *testing.T) {
	s, base := newKeySite(t)
	subjects := s.subjects("root")
	subjects = []subject{subjects[0], subjects[2], subjects[5]} // a file, a dataset and a new name
	for _, one := range subjects {
		one["password"], one["current"], one["content"] = "secret", "secret", "team:loose"
	}
	all := s.allRequests(subjects)
	for _, form := range []string{" key", " token"} {
		changing, administering := s.sweepEffects(base, "reading"+form, all)
		require.Empty(t, changing, form)
		require.Empty(t, administering, form)

		changing, administering = s.sweepEffects(base, "writing"+form, all)
		require.Subset(t, changing, []string{"POST /replicas", "action add-did"}, form)
		require.Empty(t, administering, form)

		for operation, status := range map[string]int{"read": 200, "write": 401, "delete": 401} {
			sign := request{method: "GET", target: "/credentials/signurl?rse=STORE&svc=s3&op=" + operation + "&url=" + url.QueryEscape(pfnOf("team", "file"))}
			require.Equal(t, status, s.send(base, "reading"+form, sign).Code, operation)
			require.Equal(t, 200, s.send(base, "writing"+form, sign).Code, operation)
		}
	}
	t.Logf("%d requests per credential", len(all))

	// The sweep must be able to see what it looks for.
	open := []string{"POST /cluster/signing-keys", "GET /auth/renew", "action add-api-key", "action add-account"}
	_, administering := s.sweepEffects(base, "root", slices.DeleteFunc(all, func(r request) bool { return !slices.Contains(open, r.route) }))
	require.Subset(t, administering, open)
}
