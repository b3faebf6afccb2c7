//go:build !windows

package program

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

// watchReads puts a proxy before the node. The returned function runs a command, and returns the paths of its reads,
// by the consistency level that they have asked for.
func (l *laboratory) watchReads() func(code int, words string) map[string][]string {
	l.t.Helper()
	node, err := url.Parse(l.urls[0])
	require.NoError(l.t, err)
	var mu sync.Mutex
	reads, forward := map[string][]string{}, testproxy.To(node)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && !strings.HasPrefix(r.URL.Path, "/auth/") || r.URL.Path == "/replicas/list" {
			mu.Lock()
			level := r.Header.Get("X-Dapple-Consistency")
			reads[level] = append(reads[level], r.URL.Path)
			mu.Unlock()
		}
		forward.ServeHTTP(w, r)
	}))
	l.t.Cleanup(proxy.Close)
	l.logIn([]string{proxy.URL}, "")
	return func(code int, words string) map[string][]string {
		l.t.Helper()
		mu.Lock()
		reads = map[string][]string{}
		mu.Unlock()
		l.expect(words, code, "")
		mu.Lock()
		defer mu.Unlock()
		return reads
	}
}

// A node that is cut off refuses a linearizable read, whatever its default level is.
func TestStorageCommandsAskOnlyForFreshData(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	readsOf := l.watchReads()
	for _, words := range []string{"add data lab:all", "rse add DISK2 backup", "rule add lab:all 2 *"} {
		l.prints(words)
	}
	for _, words := range []string{
		"mover --once --folder data --folder backup --scrub-every 1ms --check-every 1d", "verify lab:all", "check --rse DISK2 --declare-lost --quarantine-dark",
		"get lab:all copy --overwrite", "put data lab:all --rse DISK2",
	} {
		reads := readsOf(0, words)
		require.NotEmpty(t, reads["linearizable"], words)
		require.Empty(t, reads[""], words)
	}
}
