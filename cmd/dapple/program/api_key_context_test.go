package program

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// transcript records a command's messages and its requests, in their order.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (r *transcript) Write(b []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.Write(b)
}

// take returns the text so far, and forgets it.
func (r *transcript) take() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer r.text.Reset()
	return r.text.String()
}

func TestKeyWarnsIfItOverridesANamedLogin(t *testing.T) {
	testrun.Slow(t)
	node, err := url.Parse(testcluster.Start(t, 1).URLs()[0])
	require.NoError(t, err)
	var events transcript
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = events.Write([]byte("request\n"))
		testproxy.To(node).ServeHTTP(w, r)
	}))
	defer front.Close()

	u := newUser(t)
	u.logIn([]string{front.URL}, "--account root")
	password := filepath.Join(u.home, "password")
	u.prints("rse add DISK --protocol https://disk.example.org:443/data")
	u.prints("account add-reader portal --new-password-file " + password)
	rootKey, portalKey := u.addKey(testcluster.User, "job"), u.addKey("portal", "job")
	u.prints("login --context team --url " + front.URL + " --user portal --password-file " + password)
	keyFile, table := u.secretFile("key", rootKey), u.secretFile("files.csv", "scope,name,bytes,rse\nlab,a,1,DISK\n")

	// succeeds returns the output and the transcript of a command.
	succeeds := func(t *testing.T, words string, variables map[string]string) (string, string) {
		for name, value := range variables {
			t.Setenv(name, value)
		}
		events.take()
		var out strings.Builder
		code := run(t.Context(), strings.Fields(words), &out, &events)
		said := events.take()
		require.Zero(t, code, said)
		return out.String(), said
	}
	const whoami = "whoami -o {{.account}}"

	for _, c := range []struct {
		name, words string
		variables   map[string]string
		account     string
	}{
		{"the login's own key", whoami + " --context team", map[string]string{"DAPPLE_PASSWORD": portalKey}, "portal"},
		{"a password", whoami + " --context team", map[string]string{"DAPPLE_PASSWORD_FILE": password}, "portal"},
		{"no login is named", whoami, map[string]string{"DAPPLE_PASSWORD": rootKey}, "root"},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, said := succeeds(t, c.words, c.variables)
			assert.Equal(t, c.account+"\n", out)
			assert.NotContains(t, said, "warning")
		})
	}

	const warning = "dapple: warning: this command acts as the account root, because an API key overrides the saved login team"
	for _, c := range []struct {
		name, words string
		variables   map[string]string
		output      string
	}{
		{"variable", whoami + " --context team", map[string]string{"DAPPLE_PASSWORD": rootKey}, "root\n"},
		{"file", whoami + " --context team", map[string]string{"DAPPLE_PASSWORD_FILE": keyFile}, "root\n"},
		{"with its user", whoami + " --context team", map[string]string{"DAPPLE_PASSWORD": rootKey, "DAPPLE_USER": "root"}, "root\n"},
		{"login in a variable", whoami, map[string]string{"DAPPLE_PASSWORD": rootKey, "DAPPLE_CONTEXT": "team"}, "root\n"},
		{"import", "import --dry-run --create --context team " + table, map[string]string{"DAPPLE_PASSWORD": rootKey}, ""},
		{"mover", "mover --once --context team", map[string]string{"DAPPLE_PASSWORD": rootKey}, ""},
		{"login", "login --context team", map[string]string{"DAPPLE_PASSWORD": rootKey}, " as root "}, // replaces team, so it is last
	} {
		t.Run(c.name, func(t *testing.T) {
			out, said := succeeds(t, c.words, c.variables)
			assert.Contains(t, out, c.output)
			assert.True(t, strings.HasPrefix(said, warning), said)
			assert.Equal(t, 1, strings.Count(said, warning), said)
			assert.NotContains(t, said, strings.TrimSpace(rootKey))
		})
	}

	t.Run("login with the key's user", func(t *testing.T) {
		u.prints("login --context team --url " + front.URL + " --user portal --account portal --password-file " + password)
		_, said := succeeds(t, "login --context team", map[string]string{"DAPPLE_PASSWORD": rootKey, "DAPPLE_USER": "root"})
		assert.True(t, strings.HasPrefix(said, warning), said)
	})

	t.Run("a new login overrides none", func(t *testing.T) {
		_, said := succeeds(t, "login --context new --url "+front.URL, map[string]string{"DAPPLE_PASSWORD": portalKey})
		assert.NotContains(t, said, "warning")
	})
}

func TestOnlyTheBeginningOfAKeyIsRefusedAsAPassword(t *testing.T) {
	urls := testcluster.Start(t, 1).URLs()
	u := newUser(t)
	u.logIn(urls, "--account root")
	key := strings.TrimSpace(u.addKey(testcluster.User, "job"))

	for _, password := range []string{"dapple_2026", "dapple_", "dapple_root", "dapple_Winter2026", "dapple_2026!_x", " dapple_2026"} {
		t.Setenv("DAPPLE_PASSWORD", password)
		code, out, said := u.run("whoami -o {{.account}}")
		assert.Zero(t, code, password)
		assert.Equal(t, "root\n", out, password)
		assert.Empty(t, said, password)
	}

	cut := []string{"dapple_my-team_2_ABC", " " + key[:20] + "\r\n"}
	for length := len("dapple_root_"); length < len(key); length++ {
		cut = append(cut, key[:length])
	}
	u.prints("login --context token --url " + urls[0] + " --token-file " + u.secretFile("key", key)) // without a user, no login fails
	for _, text := range cut {
		t.Setenv("DAPPLE_PASSWORD", text)
		u.fails(cli.ExitUsage, "keep only the complete key", "whoami")
	}
}
