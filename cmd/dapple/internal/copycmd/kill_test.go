package copycmd

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// Each round kills put one step later: before each request that changes the catalogue or the storage, and
// in the middle of an upload. "b c" is a name that is uploaded in place.
func TestPutIsKilledAtEachStep(t *testing.T) {
	l := newLab(t)
	server, all := l.addDAV("WEB"), tree{"a": "first file", "b c": "second file"}
	source := all.write(t, t.TempDir())
	var left atomic.Int64
	var victim atomic.Pointer[os.Process]
	started := make(chan struct{}, 1)
	kills := func(r *http.Request) bool {
		if r.Method == http.MethodGet || r.Method == http.MethodHead || r.Method == "PROPFIND" || left.Add(-1) != 0 {
			return false
		}
		<-started
		_ = victim.Load().Kill()
		return true
	}
	server.answer(func(_ http.ResponseWriter, r *http.Request) bool {
		if !kills(r) {
			return false
		}
		if r.Method == http.MethodPut {
			half := map[int64]string{int64(len(all["a"])): "first", int64(len(all["b c"])): "second"}[r.ContentLength]
			_ = os.WriteFile(server.disk+r.URL.Path, []byte(half), 0o644)
		}
		_, _ = io.Copy(io.Discard, r.Body)
		panic(http.ErrAbortHandler)
	})
	node, err := url.Parse(l.url)
	require.NoError(t, err)
	forward := httputil.NewSingleHostReverseProxy(node)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if kills(r) {
			panic(http.ErrAbortHandler)
		}
		forward.ServeHTTP(w, r)
	}))
	defer proxy.Close()

	for step := int64(1); ; step++ {
		prefix := fmt.Sprint("round", step)
		args := []string{"put", source, "lab:" + prefix, "--prefix", prefix, "--parallel", "1"}
		command := exec.CommandContext(t.Context(), os.Args[0], (&lab{url: proxy.URL, user: l.user}).args(args...)...)
		command.Env = append(os.Environ(), asCommand+"=1")
		left.Store(step)
		require.NoError(t, command.Start())
		victim.Store(command.Process)
		started <- struct{}{}
		if err := command.Wait(); left.Swap(-1) > 0 {
			require.NoError(t, err)
			require.Greater(t, step, int64(8))
			return
		}
		for name, content := range all {
			if l.states(named(prefix + "/" + name))[prefix+"/"+name+"@WEB"] == "AVAILABLE" {
				stored, _ := os.ReadFile(server.disk + "/lab/" + prefix + "/" + name)
				require.Equal(t, content, string(stored), step)
			}
		}
		l.dapple(0, args...)
		all.requireOnDisk(t, server.disk+"/lab/"+prefix)
		require.Equal(t, map[string]string{prefix + "/a@WEB": "AVAILABLE", prefix + "/b c@WEB": "AVAILABLE"}, l.states(named(prefix)), step)
		require.Equal(t, []string{"lab:" + prefix + " at WEB"}, l.rulesKeeping(client.DIDName{Scope: "lab", Name: prefix + "/a"}), step)
	}
}
