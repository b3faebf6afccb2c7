package readme

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// loginLine returns the command of the API guide that logs in, with another server in the place of the first node.
func loginLine(t *testing.T, url string) string {
	t.Helper()
	for _, l := range sessions(t, apiGuide) {
		if strings.HasPrefix(l.command, "login() { AUTH=") {
			require.Contains(t, l.command, "http://127.0.0.1:8080")
			return strings.ReplaceAll(l.command, "http://127.0.0.1:8080", url)
		}
	}
	require.Fail(t, apiGuide+" does not log in")
	return ""
}

// TestLoginLine runs the login of the API guide as it stands, over HTTP, over HTTPS, and over HTTPS with HTTP/2, whose names of headers are in
// lower case.
func TestLoginLine(t *testing.T) {
	for _, tool := range []string{"bash", "curl", "grep", "cut", "tr"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("%s is not here", tool)
		}
	}
	files := testcert.Loopback(t)
	t.Setenv("SSL_CERT_FILE", files.CA) // testcluster asks the node whether it is ready
	https := func(http2 bool) func(*node.Config) {
		return func(cfg *node.Config) {
			cfg.HTTPTLSCert, cfg.HTTPTLSKey, cfg.HTTP2 = files.Cert, files.Key, http2
			cfg.HTTPAdvertise = strings.Replace(cfg.HTTPAdvertise, "http:", "https:", 1)
		}
	}
	for name, c := range map[string]struct {
		option func(*node.Config)
		// spelled is how the header's name arrives.
		spelled string
	}{
		"HTTP":               {func(*node.Config) {}, "X-Rucio-Auth-Token: "},
		"HTTPS":              {https(false), "X-Rucio-Auth-Token: "},
		"HTTPS, with HTTP/2": {https(true), "\nx-rucio-auth-token: "},
	} {
		t.Run(name, func(t *testing.T) {
			url := testcluster.Start(t, 1, c.option).URLs()[0]
			shell := func(script string) string {
				cmd := exec.CommandContext(t.Context(), "bash", "-c", script)
				cmd.Env = append(os.Environ(), "CURL_CA_BUNDLE="+files.CA)
				out, err := cmd.CombinedOutput()
				require.NoError(t, err, string(out))
				return string(out)
			}
			login := loginLine(t, url)
			require.Contains(t, shell(login+`; login ddmlab secret; curl -sS -H "X-Rucio-Auth-Token: $AUTH" `+url+"/accounts/whoami"), `"account": "root"`)
			command, _, _ := strings.Cut(strings.TrimPrefix(login, "login() { AUTH=$("), "|")
			require.Contains(t, shell("set -- ddmlab secret; "+command), c.spelled)
		})
	}
}
