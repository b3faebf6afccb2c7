package copycmd

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// killer runs commands as processes, and sends SIGKILL at one of the moments that servers announce.
type killer struct {
	*lab
	// env gives the processes a cache of their own. proxy is their catalogue.
	env   []string
	proxy string
	left  atomic.Int64

	mu     sync.Mutex
	victim *os.Process
}

// newKiller takes each request to the catalogue that is no GET for a moment, if atRequests is set.
func newKiller(t *testing.T, atRequests bool) *killer {
	t.Helper()
	k := &killer{lab: newLab(t), env: append(os.Environ(), asCommand+"=1", "XDG_CACHE_HOME="+t.TempDir())}
	node, err := url.Parse(k.url)
	require.NoError(t, err)
	forward := testproxy.To(node)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if atRequests && r.Method != http.MethodGet && k.isDue() {
			k.kill()
		}
		if body, _ := io.ReadAll(r.Body); len(body) > 0 { // the next run waits for the leases of the killed one
			body = bytes.Replace(body, []byte(`"seconds":15`), []byte(`"seconds":`+k.leaseSeconds()), 1)
			r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	k.proxy = proxy.URL
	return k
}

func (k *killer) leaseSeconds() string {
	if k.left.Load() > 0 {
		return "1"
	}
	return "15"
}

// isDue counts a moment, and reports whether it is the one for the kill.
func (k *killer) isDue() bool { return k.left.Add(-1) == 0 }

// kill ends the process, and the handler that calls it.
func (k *killer) kill() {
	k.mu.Lock()
	defer k.mu.Unlock()
	_ = k.victim.Kill()
	panic(http.ErrAbortHandler)
}

// killAt runs a command until a moment. It returns false if the command has succeeded before; 0 is never.
func (k *killer) killAt(moment int, args ...string) bool {
	k.t.Helper()
	var out bytes.Buffer
	command := exec.CommandContext(k.t.Context(), os.Args[0], (&lab{url: k.proxy, user: k.user}).args(args...)...)
	command.Env, command.Stdout, command.Stderr = k.env, &out, &out
	k.left.Store(int64(moment))
	k.mu.Lock()
	err := command.Start()
	k.victim = command.Process
	k.mu.Unlock()
	require.NoError(k.t, err)
	err = command.Wait()
	if k.left.Swap(0) <= 0 && moment > 0 {
		return true
	}
	require.NoError(k.t, err, out.String())
	return false
}

// killInTheMiddle sends half of a file, and kills the process when a part in a folder has that half.
func (k *killer) killInTheMiddle(w http.ResponseWriter, content, folder string) {
	w.Header().Set("Content-Length", strconv.Itoa(len(content)))
	_, _ = io.WriteString(w, content[:len(content)/2])
	w.(http.Flusher).Flush()
	assert.Eventually(k.t, func() bool {
		parts, _ := filepath.Glob(folder + "/.dapple-*.part")
		if len(parts) == 0 {
			return false
		}
		info, err := os.Stat(parts[0])
		return err == nil && (info.Size() > 0 || len(content) < keptPart)
	}, time.Minute, time.Millisecond)
	k.kill()
}

// Each round kills put one step later: before each request that changes the catalogue or the storage, and
// in the middle of an upload. "b c" is a name that is uploaded in place. Like nginx, the server lists no parts.
func TestPutIsKilledAtEachStep(t *testing.T) {
	testrun.Slow(t)
	k := newKiller(t, true)
	server, all := k.addDAV("WEB"), tree{"a": "first file", "b c": "second file"}
	source := all.write(t, t.TempDir())
	server.answer(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == "PROPFIND" && r.Header.Get("Depth") == "1" {
			r.Header.Set("Depth", "0")
		}
		if r.Method == http.MethodGet || r.Method == http.MethodHead || r.Method == "PROPFIND" || !k.isDue() {
			return false
		}
		if r.Method == http.MethodPut {
			half := map[int64]string{int64(len(all["a"])): "first", int64(len(all["b c"])): "second"}[r.ContentLength]
			_ = os.WriteFile(server.disk+r.URL.Path, []byte(half), 0o644)
		}
		k.kill()
		return true
	})
	for step := 1; ; step++ {
		prefix := fmt.Sprint("round", step)
		args := []string{"put", source, "lab:" + prefix, "--prefix", prefix, "--parallel", "1"}
		if !k.killAt(step, args...) {
			require.Greater(t, step, 8)
			return
		}
		for name, content := range all {
			if k.states(named(prefix + "/" + name))[prefix+"/"+name+"@WEB"] == "AVAILABLE" {
				stored, _ := os.ReadFile(server.disk + "/lab/" + prefix + "/" + name)
				require.Equal(t, content, string(stored), step)
			}
		}
		k.killAt(0, args...)
		all.requireOnDisk(t, server.disk+"/lab/"+prefix)
		require.Equal(t, map[string]string{prefix + "/a@WEB": "AVAILABLE", prefix + "/b c@WEB": "AVAILABLE"}, k.states(named(prefix)), step)
		require.Equal(t, []string{"lab:" + prefix + " at WEB"}, k.rulesKeeping(client.DIDName{Scope: "lab", Name: prefix + "/a"}), step)
	}
}

func TestPutIsKilledDuringTheCopyForARule(t *testing.T) {
	testrun.Slow(t)
	k := newKiller(t, false)
	server, disk, all := k.addDAV("WEB"), t.TempDir(), tree{"file": "content"}
	k.addRSE("DISK", "file://localhost"+disk)
	require.NoError(t, k.AddDID(t.Context(), named("all"), "DATASET"))
	_, err := k.AddRules(t.Context(), []client.DIDName{named("all")}, client.NewRule{Copies: 2, RSEExpression: "*"})
	require.NoError(t, err)
	server.answer(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet && r.URL.Path == "/lab/file" && k.isDue() {
			k.killInTheMiddle(w, "content", disk+"/lab")
		}
		return false
	})
	args := []string{"put", all.write(t, t.TempDir()), "lab:all", "--rse", "WEB", "--folder", disk}
	require.True(t, k.killAt(1, args...))
	k.killAt(0, args...)
	all.requireOnDisk(t, disk+"/lab")
	require.Equal(t, map[string]string{"file@WEB": "AVAILABLE", "file@DISK": "AVAILABLE"}, k.states(named("all")))
}

func TestGetIsKilledAtEachStep(t *testing.T) {
	testrun.Slow(t)
	k := newKiller(t, true)
	server, all := k.addDAV("WEB"), tree{"a": "first file", "b/c d": "second file", "large": noise(2 * keptPart)}
	k.stock("WEB", server.disk, "lab", all)
	var target atomic.Value
	server.answer(func(w http.ResponseWriter, r *http.Request) bool {
		if name := strings.TrimPrefix(r.URL.Path, "/lab/"); k.isDue() {
			k.killInTheMiddle(w, all[name], filepath.Join(target.Load().(string), filepath.Dir(name)))
		}
		return false
	})
	for step := 1; ; step++ {
		folder := t.TempDir()
		target.Store(folder)
		if !k.killAt(step, "get", "lab:all", folder, "--parallel", "1") {
			require.Greater(t, step, len(all))
			return
		}
		for name, content := range all {
			if got, err := os.ReadFile(filepath.Join(folder, name)); err == nil {
				require.True(t, string(got) == content, "%s is not complete after step %d", name, step)
			}
		}
		k.dapple(0, "get", "lab:all", folder)
		all.requireOnDisk(t, folder)
	}
}

func TestAddIsKilledAtEachStep(t *testing.T) {
	testrun.Slow(t)
	k := newKiller(t, true)
	all := tree{"empty": "", "a b/Größe+1 #2.csv": "odd"}
	for step := 1; ; step++ {
		rse, dataset := fmt.Sprint("F", step), client.DIDName{Scope: fmt.Sprint("s", step), Name: "all"}
		folder := all.write(t, filepath.Join(t.TempDir(), rse))
		if !k.killAt(step, "add", folder, didText(dataset)) {
			require.Greater(t, step, 8)
			return
		}
		k.killAt(0, "add", folder, didText(dataset))
		all.requireOnDisk(t, folder)
		require.Equal(t, map[string]string{"empty@" + rse: "AVAILABLE", "a b/Größe+1 #2.csv@" + rse: "AVAILABLE"}, k.states(dataset), step)
		target := t.TempDir()
		k.dapple(0, "get", didText(dataset), target)
		all.requireOnDisk(t, target)
	}
}
