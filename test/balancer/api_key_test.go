package balancer

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// Both balancers add an Idempotency-Key to every write that has none.
func TestAPIKeyThroughLoadBalancers(t *testing.T) {
	testbalancer.Need(t)
	nodes, files := startNodes(t, threeCertificates(t)), testcert.Loopback(t)
	login, err := rootOf(t, nodes).LogIn(t.Context())
	require.NoError(t, err)
	web := trusting(t, files)

	for _, name := range testbalancer.Names {
		t.Run(name, func(t *testing.T) {
			root := caller{testbalancer.Start(t, name, nodes.backends(), files, nil), login.Token, web}
			for _, once := range []string{"", "once-" + name} {
				path := "/accounts/root/api-keys/k-" + name + once
				program := caller{root.url, "", web}
				var made struct{ Key string }
				require.NoError(t, json.Unmarshal([]byte(root.makeKey(t, path, once, 201)), &made))
				program.token = made.Key
				for range nodes.Members {
					repeat := root.makeKey(t, path, once, 409)
					require.Contains(t, repeat, "exists")
					require.NotContains(t, repeat, "dapple_root_")
				}
				for range nodes.Members {
					require.Contains(t, program.want(t, 200, "GET /accounts/whoami", ""), `"root"`)
				}
				root.want(t, 200, "DELETE "+path, "")
				program.want(t, 401, "POST /dids/none/set", `{"type": "DATASET"}`)
				root.makeKey(t, path, "", 201)
			}
		})
	}
}

// makeKey asks for a key with the Idempotency-Key once, unless that is "". It requires a status, and returns the body.
func (c caller) makeKey(t *testing.T, path, once string, status int) string {
	t.Helper()
	body := fmt.Sprintf(`{"password": %q}`, testnode.Password)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, c.url+path, strings.NewReader(body))
	require.NoError(t, err)
	request.Header.Set("Authorization", "Bearer "+c.token)
	if once != "" {
		request.Header.Set("Idempotency-Key", once)
	}
	response, err := c.web.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Equal(t, status, response.StatusCode, "%s", text)
	return string(text)
}
