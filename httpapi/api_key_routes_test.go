package httpapi

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// Root's keys send the requests of the role rows, which succeed for root.
func TestKeysOfRootOnEveryRoute(t *testing.T) {
	administers := regexp.MustCompile(`^GET /cluster/(backup|debug|digest|signing-keys)|` +
		`^(POST|PUT|DELETE) /(account|auth|cluster|config|identities|import|requests|rses|scopes|subscriptions)`)
	ts := newRoleServer(t)
	ts.Store.Time = time.Now().UnixMicro()
	ts.authenticateBy(ts.api.authService)
	readOnlyOf := map[string]bool{}
	for _, readOnly := range []bool{false, true} {
		body := fmt.Sprintf(`{"password": "secret", "read_only": %t}`, readOnly)
		made := ts.Do("POST", fmt.Sprint("/accounts/root/api-keys/", readOnly), body, apitest.Bearing(ts.Token("root"))).Want(t, 201, "")
		key := made.Value(t).(map[string]any)["key"].(string)
		_, token := ts.LoginAs("", "root", key)
		readOnlyOf[key], readOnlyOf[token] = readOnly, readOnly
	}
	routes := map[string]*edge.Route{}
	for _, r := range ts.api.routes() {
		routes[r.Method+" "+r.Path] = &r
	}
	base := ts.Store.Tx
	for _, row := range roleRows {
		name := row.method + " " + row.path
		for credential, readOnly := range readOnlyOf {
			ts.Store.Tx = base.Clone()
			ts.Store.Advance(ts.Store.Index + 1)
			before := ts.Store.Index
			got := ts.Do(row.method, row.target, row.body, apitest.Bearing(credential), identityHeaders(row))
			closed := administers.MatchString(name) && name != "PUT /rses/:rse/usage" || readOnly && !routes[name].Reads() && row.may != everybody
			if closed {
				assert.Equal(t, "AccessDenied", got.Class(), name)
			} else {
				assert.NoError(t, row.check(role{rank: rootOnly}, got), "%s, which api_key_routes.go should list: %s", name, got.Body)
			}
			if closed || readOnly {
				assert.Equal(t, before, ts.Store.Index, "%s has reached the log", name)
			}
		}
	}
	for _, list := range []map[string]string{anyKeyRoutes, writingKeyRoutes} {
		for method, paths := range list {
			for path := range strings.FieldsSeq(paths) {
				require.NotNil(t, routes[method+" "+path], "%s %s is listed, and no route", method, path)
			}
		}
	}
}
