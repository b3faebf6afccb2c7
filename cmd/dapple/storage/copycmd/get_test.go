package copycmd

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"hash/adler32"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestGetTakesOneRequestPerFileAndSkipsFinishedOnes(t *testing.T) {
	testrun.Slow(t)
	l := newLab(t)
	server, all, target := l.addDAV("WEB"), tree{}, t.TempDir()
	for i := range batchFiles + 1 {
		all[fmt.Sprintf("d%d/%d", i%3, i)] = fmt.Sprint(i)
	}
	l.stock("WEB", server.disk, "lab", all)
	require.NoError(t, l.AddDIDs(t.Context(), []client.NewDID{
		{Scope: "lab", Name: "some", Type: "DATASET", Children: []client.DIDName{named("d0/0")}},
		{Scope: "lab", Name: "top", Type: "CONTAINER", Children: []client.DIDName{named("all"), named("some")}},
	}))
	var got summary
	require.NoError(t, json.NewDecoder(strings.NewReader(l.dapple(0, "get", "lab:top", "lab:d1/1", target, "--json"))).Decode(&got))
	require.Equal(t, summary{Copied: 501, Bytes: 1393, Failures: []failure{}}, got)
	require.Len(t, server.asked(), len(all))
	all.requireOnDisk(t, target)

	require.NoError(t, os.Remove(filepath.Join(target, "d0/3")))
	out := l.dapple(0, "get", "lab:all", target)
	require.Contains(t, out, "downloaded 1 file (1 B) to "+target+", 500 already there, 0 failed\n")
	require.Len(t, server.asked(), 1)
}

func TestGetFallsBackToTheNextReplica(t *testing.T) {
	l := newLab(t)
	a, b, all := l.addDAV("A"), l.addDAV("B"), tree{}
	for _, name := range []string{"rotten", "short", "long", "missing", "broken", "refused", "good"} {
		all[name+"-a"], all[name+"-b"] = name+" at A", name+" at B"
	}
	for suffix, server := range map[string]*dav{"a": a, "b": b} {
		l.stock(strings.ToUpper(suffix), server.disk, "lab", all)
		tree{"rotten-" + suffix: "ROTTEN at A", "short-" + suffix: "short", "long-" + suffix: all["long-"+suffix] + "er"}.write(t, server.disk+"/lab")
		require.NoError(t, os.Remove(server.disk+"/lab/missing-"+suffix))
		server.answer(func(w http.ResponseWriter, r *http.Request) bool {
			switch r.URL.Path {
			case "/lab/broken-" + suffix:
				breakAfter(w, "BROKEN at A", 3)
			case "/lab/refused-" + suffix:
				w.WriteHeader(http.StatusForbidden)
				return true
			}
			return false
		})
	}
	target := t.TempDir()
	require.Contains(t, l.dapple(0, "get", "lab:all", target), "after a failure")
	all.requireOnDisk(t, target)

	target = t.TempDir()
	out := l.dapple(cli.ExitFailure, "get", "lab:rotten-a", "lab:long-a", "lab:good-a", target, "--rses", "A")
	require.Contains(t, out, "lab:rotten-a: at A: the file is damaged: its Adler-32 is")
	tree{"good-a": all["good-a"]}.requireOnDisk(t, target)
}

func TestGetFailsForAnIncompleteDataset(t *testing.T) {
	l := newLab(t)
	server, target := l.addDAV("WEB"), t.TempDir()
	l.addRSE("GRID", "root://localhost:1/data")
	l.stock("WEB", server.disk, "lab", tree{"good": "1", "away": "2", "lost": "3"})
	l.stock("GRID", t.TempDir(), "lab", tree{"foreign": "4"})
	require.NoError(t, l.UpdateStates(t.Context(), "WEB", []client.NewState{{Scope: "lab", Name: "away", State: "U"}}))
	_, err := l.DeclareBadAt(t.Context(), "WEB", []client.DIDName{named("lost")}, "test")
	require.NoError(t, err)
	out := l.dapple(cli.ExitFailure, "get", "lab:all", target)
	for _, want := range []string{
		"lab:away: it has no available replica", "lab:lost: it has no available replica", "lab:foreign: no RSE with a replica can be read by",
		"incomplete: 3 of 4 files",
	} {
		require.Contains(t, out, want)
	}
	tree{"good": "1"}.requireOnDisk(t, target)
	require.Contains(t, l.dapple(cli.ExitFailure, "get", "lab:good", t.TempDir(), "--storage-hosts", "other.invalid"), "--storage-hosts")
	require.Contains(t, l.dapple(cli.ExitFailure, "get", "lab:good", t.TempDir(), "--rses", "GRID"), "--rses")

	l.dapple(cli.ExitNotFound, "get", "lab:good", "lab:typo", target+"/new")
	require.NoDirExists(t, target+"/new")
}

func TestGetKeepsWhatIsInTheTarget(t *testing.T) {
	l := newLab(t)
	server, outside := l.addDAV("WEB"), tree{"victim": "mine"}.write(t, t.TempDir())
	require.NoError(t, l.AddPathScope(t.Context(), "root", "other"))
	l.stock("WEB", server.disk, "lab", tree{"edited": "aca", "link": "x", "out/victim": "x", "plain/x": "x", "folder": "x", "twin": "lab", "a": "file", "b/c": "c"})
	l.stock("WEB", server.disk, "other", tree{"twin": "other", "a/b": "x", "b": "x"})
	// "bab" has the Adler-32 of "aca".
	mine := tree{"edited": "bab", "plain": "mine", "folder/mine": "mine"}
	target := mine.write(t, t.TempDir())
	require.NoError(t, os.Symlink(outside+"/victim", target+"/link"))
	require.NoError(t, os.Symlink(outside, target+"/out"))

	out := l.dapple(cli.ExitConflict, "get", "lab:all", target)
	for _, want := range []string{
		"lab:edited: the folder has another file of that name: add --overwrite", "lab:link: a folder, symbolic link", "lab:folder: a folder",
		"lab:out/victim: it needs the folder out, and a symbolic link", "lab:plain/x: it needs the folder plain, and a file",
		"other:twin: another file", "other:a/b: another file", "other:b: another file",
	} {
		require.Contains(t, out, want)
	}
	mine["twin"], mine["a"], mine["b/c"] = "lab", "file", "c"
	mine.requireOnDisk(t, target)

	l.dapple(cli.ExitConflict, "get", "lab:all", target, "--overwrite")
	mine["edited"] = "aca"
	mine.requireOnDisk(t, target)
	tree{"victim": "mine"}.requireOnDisk(t, outside)
}

func TestTargetPath(t *testing.T) {
	for name, want := range map[string]string{
		"a/b": "a/b", "/store//a/./b": "store/a/b", "..a": "..a",
		"../a": "", "a/../../b": "", "/": "", ".": "", "a\x00b": "", ".dapple-1.part": "", "a/.dapple-trash/b": "",
	} {
		got, err := targetPath(name)
		require.Equal(t, want, got, name)
		require.Equal(t, want == "", err != nil, name)
	}
}

func TestGetResumesALargeFile(t *testing.T) {
	testrun.Slow(t)
	l := newLab(t)
	const sent = keptPart + 5
	server, all := l.addDAV("WEB"), tree{"large": noise(2 * keptPart)}
	l.stock("WEB", server.disk, "lab", all)
	interrupted := func() (target, part string) {
		target = t.TempDir()
		server.answer(func(w http.ResponseWriter, _ *http.Request) bool { breakAfter(w, all["large"], sent); return true })
		l.dapple(cli.ExitFailure, "get", "lab:all", target)
		parts, _ := filepath.Glob(target + "/*")
		require.Len(t, parts, 1)
		require.NotEqual(t, "large", filepath.Base(parts[0]))
		server.answer(nil)
		server.asked()
		return target, parts[0]
	}
	finish := func(target string, requests ...string) {
		t.Helper()
		l.dapple(0, "get", "lab:all", target)
		all.requireOnDisk(t, target)
		require.Equal(t, requests, server.asked())
	}
	whole, rest := "GET /lab/large ", fmt.Sprintf("GET /lab/large bytes=%d-", sent)
	target, _ := interrupted()
	finish(target, rest)

	target, _ = interrupted()
	server.answer(func(_ http.ResponseWriter, r *http.Request) bool { r.Header.Del("Range"); return false })
	finish(target, rest)

	for content, requests := range map[string][]string{strings.Repeat("x", sent): {rest, whole}, all["large"]: nil, all["large"] + "x": {whole}} {
		into, part := interrupted()
		require.NoError(t, os.WriteFile(part, []byte(content), 0o644))
		finish(into, requests...)
		require.NoError(t, os.WriteFile(part, nil, 0o644))
		finish(into)
	}

	target, part := interrupted()
	all["mine"] = "mine"
	tree{"mine": "mine"}.write(t, target)
	require.NoError(t, os.Remove(part))
	require.NoError(t, os.Symlink("mine", part))
	finish(target, whole)
}

func TestGetEndsWhenStorageIsSilentOrSlow(t *testing.T) {
	l := newLab(t)
	server, all := l.addDAV("WEB"), tree{}
	for i := range 50 {
		all[fmt.Sprint(i)] = noise(100_000)
	}
	l.stock("WEB", server.disk, "lab", all)
	trickle := func(w http.ResponseWriter, r *http.Request) bool {
		for ticks := time.Tick(time.Millisecond); r.Context().Err() == nil; <-ticks {
			_, _ = io.WriteString(w, "x")
			w.(http.Flusher).Flush()
		}
		return true
	}
	for _, h := range []hook{silent, trickle} {
		server.answer(h)
		target := t.TempDir()
		out := l.dapple(cli.ExitFailure, "get", "lab:all", target, "--stall", "100ms", "--parallel", "4")
		require.Contains(t, out, "at WEB: the storage is silent or too slow")
		require.Contains(t, out, "50 of 50 files")
		require.Less(t, len(server.asked()), 10)
		tree{}.requireOnDisk(t, target)
	}
}

func TestGetWithoutChecksums(t *testing.T) {
	l := newLab(t)
	disk, target := tree{"lab/plain": "abc"}.write(t, t.TempDir()), t.TempDir()
	l.addRSE("DISK", "file://localhost"+disk)
	l.register("DISK", client.NewFile{Scope: "lab", Name: "plain", Bytes: 3})
	require.Contains(t, l.dapple(cli.ExitFailure, "get", "lab:all", target), "add --folder")
	require.Contains(t, l.dapple(0, "get", "lab:all", target, "--folder", disk), "no checksum for 1 file")
	require.Contains(t, l.dapple(0, "get", "lab:all", target, "--folder", disk), "1 already there")
	tree{"plain": "xyz"}.write(t, target)
	l.dapple(cli.ExitConflict, "get", "lab:all", target, "--folder", disk)
	tree{"plain": "xyz"}.requireOnDisk(t, target)
}

// The second run finds the file locked, and then finished.
func TestTwoGetsIntoOneFolder(t *testing.T) {
	l := newLab(t)
	server, all, target := l.addDAV("WEB"), tree{"file": "content"}, t.TempDir()
	l.stock("WEB", server.disk, "lab", all)
	var second sync.WaitGroup
	var hurried, patient atomic.Int64
	server.answer(func(http.ResponseWriter, *http.Request) bool {
		server.answer(nil)
		hurried.Store(int64(run(t.Context(), l.args("get", "lab:all", target, "--stall", "1ms"), io.Discard, io.Discard)))
		second.Go(func() {
			patient.Store(int64(run(t.Context(), l.args("get", "lab:all", target), io.Discard, io.Discard)))
		})
		return false
	})
	l.dapple(0, "get", "lab:all", target)
	second.Wait()
	require.Equal(t, []int64{cli.ExitFailure, 0}, []int64{hurried.Load(), patient.Load()})
	all.requireOnDisk(t, target)
}

func TestWrongArguments(t *testing.T) {
	l := &lab{t: t, url: "http://127.0.0.1:1", user: "unused"}
	for want, args := range map[string][]string{
		"a DID and a folder":        {"get", "lab:all"},
		"looks like a DID":          {"get", "lab:a", "lab:b"},
		`"all" is not SCOPE:NAME`:   {"get", "all", "copy"},
		"--parallel":                {"get", "lab:all", "copy", "--parallel", "0"},
		"--stall":                   {"put", ".", "lab:all", "--stall", "0s"},
		"--storage-hosts":           {"get", "lab:all", "copy", "--storage-token-file", "token"},
		"a file and a dataset":      {"put", "lab:all"},
		`"./a:b" is not SCOPE:NAME`: {"put", ".", "./a:b"},
		"no such file":              {"put", "missing", "lab:all"},
		"neither a regular file":    {"put", os.DevNull, "lab:all"},
		"must be a relative path":   {"put", ".", "lab:all", "--prefix", "../up"},
	} {
		require.Contains(t, l.dapple(cli.ExitUsage, args...), want)
	}
}

func TestGetChecksTheMD5(t *testing.T) {
	l := newLab(t)
	server, target := l.addDAV("WEB"), t.TempDir()
	l.stock("WEB", server.disk, "lab", tree{"file": "aca"})
	tree{"lab/file": "bab"}.write(t, server.disk) // the same Adler-32
	require.Contains(t, l.dapple(cli.ExitFailure, "get", "lab:all", target), "its MD5 is")
	tree{}.requireOnDisk(t, target)
}

func TestGetChecksTheMD5OfALargeFile(t *testing.T) {
	testrun.Slow(t)
	l := newLab(t)
	server, target, rest := l.addDAV("WEB"), t.TempDir(), strings.Repeat("x", 64<<20-2)
	right, edited := "aca"+rest, "bab"+rest // the same Adler-32
	refused := func(want string, args ...string) {
		t.Helper()
		require.Contains(t, l.dapple(cli.ExitFailure, append([]string{"get"}, args...)...), want)
		tree{}.requireOnDisk(t, target)
	}
	l.stock("WEB", server.disk, "lab", tree{"large": right})
	l.register("WEB", client.NewFile{
		Scope: "lab", Name: "sha256", Bytes: uint64(len(right)),
		Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(right))), SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(right))),
	})
	tree{"lab/large": edited, "lab/sha256": edited}.write(t, server.disk)
	refused("its MD5 is", "lab:large", target)
	refused("its SHA-256 is", "lab:sha256", target)

	// The download is resumed, fails, and is repeated from its start.
	server.answer(func(w http.ResponseWriter, _ *http.Request) bool {
		server.answer(nil)
		breakAfter(w, edited, 2<<20)
		return true
	})
	refused("its MD5 is", "lab:large", target)

	tree{"lab/large": "abc" + rest}.write(t, server.disk)
	refused("its Adler-32 is", "lab:large", target)
}

func TestStorageHostsNameTheServerThatIsAsked(t *testing.T) {
	l := newLab(t)
	server, on := l.addDAV("WEB"), client.Priorities{Read: 1, Write: 1}
	source := tree{"new": "new"}.write(t, t.TempDir())
	for rse, sign := range map[string]string{"FRAGMENT": "#", "QUERY": "?"} {
		require.NoError(t, l.AddRSE(t.Context(), rse, client.RSESettings{PathAlgorithm: client.PathsByScope}))
		require.NoError(t, l.AddProtocol(t.Context(), rse, client.Protocol{
			Scheme: "http", Hostname: strings.TrimPrefix(server.url, "http://") + sign + ".allowed.invalid", Prefix: "/", Impl: "any", LAN: on, WAN: on,
		}))
		l.stock(rse, server.disk, "lab", tree{rse: "content"})
		l.dapple(cli.ExitFailure, "get", "lab:"+rse, t.TempDir(), "--storage-hosts", "allowed.invalid")
		l.dapple(cli.ExitFailure, "put", source, "lab:all", "--rse", rse, "--storage-hosts", "allowed.invalid")
	}
	require.Empty(t, server.asked())
}

// A stranger can store other content with the same Adler-32, and register it as a replica of any file.
func TestGetRefusesAStrangersForgeryOfALargeFile(t *testing.T) {
	testrun.Slow(t)
	l := newLab(t)
	ctx, rest := t.Context(), strings.Repeat("x", 64<<20-2)
	own, other, target := l.addDAV("OWN"), l.addDAV("SCRATCHDISK"), t.TempDir()
	l.stock("OWN", own.disk, "lab", tree{"large": "aca" + rest})
	tree{"lab/large": "bab" + rest}.write(t, other.disk)
	require.NoError(t, l.AddAccount(ctx, "joe", "USER", "joe@example.org"))
	require.NoError(t, l.AddIdentity(ctx, "joe", client.Identity{Identity: "joe", Type: "USERPASS", Email: "joe@example.org"}, testcluster.Password))
	require.NoError(t, l.SetAccountLimit(ctx, "joe", "SCRATCHDISK", -1))
	joe, err := client.New(client.Config{URLs: []string{l.url}, User: "joe", Password: testcluster.Password, Account: "joe"})
	require.NoError(t, err)
	defer joe.Close()
	sum := fmt.Sprintf("%08x", adler32.Checksum([]byte("bab"+rest)))
	require.NoError(t, joe.AddReplicas(ctx, "SCRATCHDISK", []client.NewFile{{Scope: "lab", Name: "large", Bytes: 64<<20 + 1, Adler32: sum}}))

	require.Contains(t, l.dapple(cli.ExitFailure, "get", "lab:large", target, "--rses", "SCRATCHDISK"), "its MD5 is")
	tree{}.requireOnDisk(t, target)
}

func TestGetRetriesABusyServer(t *testing.T) {
	l := newLab(t)
	server, all := l.addDAV("WEB"), tree{"a": "one"}
	l.stock("WEB", server.disk, "lab", all)
	get := func(code, requests int, statuses ...int) string {
		t.Helper()
		var served atomic.Int32
		server.answer(func(w http.ResponseWriter, _ *http.Request) bool {
			n := int(served.Add(1))
			if n <= len(statuses) {
				w.WriteHeader(statuses[n-1])
			}
			return n <= len(statuses)
		})
		target := t.TempDir()
		l.dapple(code, "get", "lab:all", target)
		require.EqualValues(t, requests, served.Load())
		return target
	}
	all.requireOnDisk(t, get(0, 3, 503, 429))
	get(cli.ExitFailure, 4, 500, 502, 503, 504)
	get(cli.ExitFailure, 1, 400)
}
