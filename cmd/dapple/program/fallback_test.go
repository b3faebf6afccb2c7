package program

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const fallbackWarning = "dapple: warning: the result may miss recent changes"

// A proxy marks every read without a level as a fallback. So a command has used no such read if it prints no warning.
func TestCommandsWarnOfAFallbackOrUseNone(t *testing.T) {
	var named atomic.Int64
	_, node := newProxy(t, func(*http.Request) {})
	target, err := url.Parse(node)
	require.NoError(t, err)
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.ModifyResponse = func(r *http.Response) error {
		switch {
		case r.Header.Get("X-Dapple-Consistency") == "", strings.HasPrefix(r.Request.URL.Path, "/auth/"): // a write or a login
		case r.Request.Header.Get("X-Dapple-Consistency") == "":
			r.Header.Set("X-Dapple-Fallback", "true")
		case r.Request.URL.Path != "/cluster/feature-level":
			named.Add(1)
		}
		return nil
	}
	proxy := httptest.NewServer(forward)
	defer proxy.Close()
	u := newUser(t)
	u.logIn([]string{proxy.URL}, "")
	dir := t.TempDir()
	list := filepath.Join(dir, "list.csv")
	require.NoError(t, os.WriteFile(list, []byte("name,size\nb,10\n"), 0o600))
	warnings := func(line string) int {
		var out, errors bytes.Buffer
		code := run(t.Context(), strings.Fields(line), &out, &errors)
		require.NotEqual(t, exitUsage, code, "%s: %s", line, &errors)
		require.NotContains(t, out.String(), fallbackWarning)
		return strings.Count(errors.String(), fallbackWarning)
	}
	for _, line := range []string{"scope add s", "rse add ONE", "replica add ONE s:a 1000", "did add s:set"} {
		warnings(line)
	}
	for _, line := range []string{"did show s:a", "did list s", "replica list s:a s:set", "rse show ONE", "rule list", "dump -", "changes"} {
		assert.Equal(t, 1, warnings(line), line)
	}
	for _, line := range []string{
		"import --scope s --rse ONE --dry-run " + list, "import --scope s --rse ONE " + list,
		"rse add TWO " + t.TempDir(), "rse mark TWO " + t.TempDir(),
		"rse protocol ONE davs://se.example.org:443/data", "rse protocol ONE --delete davs://se.example.org:443/data",
		"rse release ONE --all", "rse delete TWO", "account add-mover mover ONE", "account identity root --delete joe",
		"rule wait s:a", "rule move 0 ONE", "rule delete 0", "did meta s:set lifetime=1d --yes", "did delete s:set",
		"trash restore --all", "trash empty --all --yes", "cluster check-upgrade",
	} {
		before := named.Load()
		assert.Zero(t, warnings(line), line)
		assert.Greater(t, named.Load(), before, "%s has read nothing", line)
	}
}
