package console_test

import (
	"bufio"
	"html"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testissuer"
)

// newIssuerCluster starts three nodes whose users log in at an issuer. It sends them back to the last node.
func newIssuerCluster(t *testing.T) (urls []string, issuer *testissuer.Issuer) {
	t.Helper()
	issuer = testissuer.Start(t)
	urls = testcluster.Start(t, 3, func(cfg *node.Config) {
		cfg.Auth.OIDCClients = issuer.ClientFile("http://" + cfg.HTTPAddr)
	}).URLs()
	root, err := client.New(client.Config{URLs: urls, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(root.Close)
	require.NoError(t, root.AddAccount(t.Context(), "joe", "USER", ""))
	require.NoError(t, root.Call(t.Context(), "POST", []string{"accounts", "joe", "identities"},
		map[string]any{"identity": "SUB=u1, ISS=" + issuer.URL, "authtype": "OIDC", "email": ""}, nil))
	return urls, issuer
}

var links = regexp.MustCompile(`href="([^"]+)"[^>]*>([^<]+)</a>`)

// linkTo returns where the link of a page with a text leads to.
func linkTo(t *testing.T, page, text string) string {
	t.Helper()
	for _, link := range links.FindAllStringSubmatch(page, -1) {
		if strings.Contains(link[2], text) {
			return html.UnescapeString(link[1])
		}
	}
	require.Fail(t, "the page has no such link", "%s in %s", text, page)
	return ""
}

// A user of the console logs in at an issuer, comes back to another node, and sees the page that was asked for.
func TestLoginAtIssuer(t *testing.T) {
	urls, _ := newIssuerCluster(t)
	v := newVisitor(t, urls[0])
	_, page, at := v.get("/ui/accounts/joe?from=here")
	require.Equal(t, "/ui/login", at.Path)
	status, page, at := v.get(linkTo(t, page, "Log in with lab"))
	require.Equal(t, 200, status, page)
	require.Equal(t, urls[2]+"/ui/accounts/joe?from=here", at.String())
	require.Contains(t, page, "joe")

	status, page, _ = v.get("/ui/login/issuer?name=other&next=https://elsewhere.test/")
	require.Equal(t, 401, status)
	require.Contains(t, page, "only lab")
}

// Rucio's client begins at one node, its user's browser goes through two others, and the client finds out at any.
func TestLoginOfAClientThroughAllNodes(t *testing.T) {
	urls, _ := newIssuerCluster(t)
	ask := func(url string, headers ...string) *http.Response {
		t.Helper()
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
		require.NoError(t, err)
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		answer, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		defer answer.Body.Close()
		return answer
	}
	begun, err := url.Parse(ask(urls[0]+"/auth/oidc", "X-Rucio-Client-Authorize-Polling", "True").Header.Get("X-Rucio-OIDC-Auth-URL"))
	require.NoError(t, err)
	v := newVisitor(t, urls[1])
	_, page, _ := v.get(begun.RequestURI())
	answer, err := v.http.Get(linkTo(t, page, "log in at lab"))
	require.NoError(t, err)
	status, page, at := v.read(answer)
	require.Equal(t, 200, status, page)
	require.Equal(t, urls[2], "http://"+at.Host)
	var token string
	require.Eventually(t, func() bool {
		token = ask(urls[1]+begun.RequestURI(), "X-Rucio-Client-Fetch-Token", "True").Header.Get("X-Rucio-Auth-Token")
		return token != ""
	}, time.Minute, 20*time.Millisecond)
	for _, node := range urls {
		require.Equal(t, 200, ask(node+"/accounts/whoami", "X-Rucio-Auth-Token", token).StatusCode)
	}
	require.Equal(t, 401, ask(urls[1]+begun.RequestURI(), "X-Rucio-Client-Fetch-Token", "True").StatusCode, "a login gives one token")
}

// Rucio's command line logs in with either of its two ways, and does not ask again at the next command.
func TestRucioLogsInAtIssuer(t *testing.T) {
	source := os.Getenv("RUCIO_SOURCE")
	if source == "" {
		t.Skip("RUCIO_SOURCE names no tree of Rucio's source; use scripts/with-rucio")
	}
	urls, _ := newIssuerCluster(t)
	for _, polling := range []string{"True", "False"} {
		home := t.TempDir()
		require.NoError(t, os.Mkdir(filepath.Join(home, "etc"), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(home, "etc", "rucio.cfg"), []byte("[client]\nrucio_host = "+urls[0]+"\nauth_host = "+urls[1]+
			"\nauth_type = oidc\naccount = joe\nauth_oidc_refresh_active = True\noidc_polling = "+polling+
			"\nauth_token_file_path = "+filepath.Join(home, "token")+"\n"), 0o600))
		for _, first := range []bool{true, false} {
			cmd := exec.CommandContext(t.Context(), "/usr/bin/python3", filepath.Join(source, "bin", "rucio"), "whoami")
			cmd.Env = append(os.Environ(), "RUCIO_HOME="+home, "PYTHONUNBUFFERED=1", "PYTHONDONTWRITEBYTECODE=1",
				"PYTHONPATH="+filepath.Join(source, "lib")+string(os.PathListSeparator)+os.Getenv("PYTHONPATH"))
			cmd.Stderr = t.Output()
			input, err := cmd.StdinPipe()
			require.NoError(t, err)
			output, err := cmd.StdoutPipe()
			require.NoError(t, err)
			require.NoError(t, cmd.Start())
			var text strings.Builder
			for lines := bufio.NewScanner(output); lines.Scan(); {
				text.WriteString(lines.Text() + "\n")
				if address := strings.TrimSpace(lines.Text()); strings.HasPrefix(address, "http") {
					require.True(t, first, "a second login")
					logInProgram(t, address, input)
				}
			}
			require.NoError(t, cmd.Wait(), text.String())
			require.Contains(t, text.String(), "joe")
		}
	}
}

// logInProgram does what a user does with the address that a program shows.
func logInProgram(t *testing.T, address string, input io.Writer) {
	t.Helper()
	v := newVisitor(t, "")
	_, page, _ := v.get(address)
	if _, rest, found := strings.Cut(page, "<code>"); found {
		code, _, _ := strings.Cut(rest, "<")
		_, err := io.WriteString(input, code+"\n")
		require.NoError(t, err)
		return
	}
	answer, err := v.http.Get(linkTo(t, page, "log in at lab"))
	require.NoError(t, err)
	status, page, _ := v.read(answer)
	require.Equal(t, 200, status, page)
}
