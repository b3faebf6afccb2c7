package program

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// testedProxy names the variable with the proxy's address, which only the child process of the test has.
const testedProxy = "TESTED_PROXY"

// Package http reads the proxy variables once per process, so the commands run in a child.
func TestErrorsNameTheProxy(t *testing.T) {
	testrun.Slow(t)
	if address := os.Getenv(testedProxy); address != "" {
		checkCommandsBehindProxy(t, "the proxy http://"+address)
		return
	}

	node, err := url.Parse(testcluster.Start(t, 1).URLs()[0])
	require.NoError(t, err)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch name, _, _ := strings.Cut(r.Host, "."); name {
		case "node":
			testproxy.To(node).ServeHTTP(w, r)
		case "starting":
			w.Header().Set("X-Dapple-Node", "n1")
			http.Error(w, "no leader", http.StatusServiceUnavailable)
		case "cut":
			panic(http.ErrAbortHandler)
		case "login":
			w.WriteHeader(http.StatusUnauthorized)
		default:
			http.Error(w, "<html>no entry with the password hunter2</html>", http.StatusForbidden)
		}
	}))
	defer proxy.Close()

	address := proxy.Listener.Addr().String()
	withPassword := "http://jane:hunter2@" + address
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = environ.Dapple(testedProxy+"="+address, "HTTP_PROXY="+withPassword, "HTTPS_PROXY="+withPassword, "NO_PROXY=", "no_proxy=")
	out, err := child.CombinedOutput()
	require.NoError(t, err, string(out))
}

func checkCommandsBehindProxy(t *testing.T, proxy string) {
	u := newUser(t)
	u.logIn([]string{"http://node.invalid"}, "--account root")
	login := " --user " + testcluster.User + " --password-file " + filepath.Join(u.home, "password")
	u.secretFile("dapple/config.yaml", "contexts: {saved: {urls: ['http://login.invalid'], account: root, token: any}}")

	for words, c := range map[string]struct {
		code    int
		message string
	}{
		"login --url http://closed.invalid" + login:                     {cli.ExitFailure, "403"},
		"login --url https://closed.invalid" + login:                    {cli.ExitFailure, "403"},
		"rse list --url http://closed.invalid" + login:                  {cli.ExitFailure, "403"},
		"scope add lab --url https://closed.invalid" + login:            {cli.ExitFailure, "403"},
		"whoami --context saved":                                        {cli.ExitLogin, "401"},
		"health --timeout 1m --url http://closed.invalid":               {cli.ExitUnhealthy, "403"},
		"health --timeout 1m --url https://closed.invalid":              {cli.ExitFailure, "Forbidden"},
		"health --timeout 1m --url http://cut.invalid":                  {cli.ExitFailure, "EOF"},
		"health --timeout 1m --url http://a.invalid,http://b.invalid":   {cli.ExitUnhealthy, "403"},
		"health --timeout 1m --url https://a.invalid,https://b.invalid": {cli.ExitUnhealthy, "Forbidden"},
	} {
		code, out, said := u.run(words)
		assert.Equal(t, c.code, code, "%s: %s", words, said)
		assert.Contains(t, out+said, proxy, words)
		assert.Contains(t, out+said, c.message, words)
		assert.NotRegexp(t, "hunter2|jane|not ready", out+said, words)
	}

	assert.Equal(t, "ready\n", u.prints("health --timeout 1m --url http://node.invalid"))
	for words, wanted := range map[string]int{
		"health --timeout 1m --url http://starting.invalid": cli.ExitUnhealthy,
		"rse show NONE --url http://node.invalid" + login:   cli.ExitNotFound,
	} {
		code, _, said := u.run(words)
		assert.Equal(t, wanted, code, said)
		assert.NotContains(t, said, "proxy", "the error is the node's")
	}
}
