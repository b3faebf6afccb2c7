package httpapi

import (
	"encoding/hex"
	"strconv"
	"testing"
	"time"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// farAhead is an index that no node comes to.
const farAhead = 1 << 60

// A request without a valid token is refused at once. It does not wait for an index or a
// consistency level.
func TestInvalidTokenIsRefusedBeforeWaiting(t *testing.T) {
	ts := newAuthServer(t, func(c *Config) { c.Limits.Wait = time.Hour })
	ts.Freshness.Index = farAhead
	far := apitest.Header("X-Dapple-Min-Index", strconv.Itoa(farAhead))
	session := apitest.Header("Cookie", "dapple-session="+hex.EncodeToString(apitest.ClusterID[:])+":"+strconv.Itoa(farAhead))
	for name, request := range map[string]struct {
		method, path string
		options      []apitest.Option
	}{
		"default":      {"GET", "/accounts/whoami", nil},
		"index":        {"GET", "/accounts/whoami", []apitest.Option{far}},
		"session":      {"GET", "/accounts/whoami", []apitest.Option{session}},
		"write":        {"POST", "/accounts/ann", []apitest.Option{session}},
		"linearizable": {"GET", "/accounts/whoami", []apitest.Option{apitest.Header("X-Dapple-Consistency", "linearizable")}},
		"bounded":      {"GET", "/accounts/whoami?max_stale=1s&consistency=bounded", nil},
	} {
		for kind, token := range map[string]string{"none": "", "nonsense": "nonsense"} {
			t.Run(name+" "+kind, func(t *testing.T) {
				ts.Do(request.method, request.path, "", append(request.options, apitest.Bearing(token))...).Want(t, 401, "CannotAuthenticate")
			})
		}
	}
	for _, path := range []string{"/healthz", "/readyz", "/metrics", "/ping", "/"} {
		ts.Do("GET", path, "", session, far).Want(t, 200, "")
	}
}
