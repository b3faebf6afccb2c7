//go:build linux

package servers

import (
	"bytes"
	"crypto/md5"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testservers"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// pipeline has the non-deterministic RSE OUT, at which the accounts app and team write with their API keys.
type pipeline struct {
	*catalogue
	moments
	server *testservers.Server // nil for a folder
	// node and store are the URLs that writers use. folder is the RSE's, if it has no server.
	node, store, folder string
	keys                map[string]string
	rounds              int
}

type disturbance struct {
	account string
	kills   bool // otherwise, a second writer overtakes the first
}

var disturbances = []disturbance{{"app", true}, {"team", false}, {"team", true}, {"app", false}}

// Each disturbance hits put --replace within a transfer, and at a sample of its moments. With DAPPLE_LONG=1, it hits all.
func TestReplacingWriterIsKilledOrOvertaken(t *testing.T) {
	withServers(t)
	for _, kind := range []string{"folder", "nginx", "Swift"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			p := startPipeline(t, kind)
			for i, d := range disturbances {
				if t.Failed() { // a request may still be held up
					return
				}
				t.Run(fmt.Sprintf("%s,kills=%t", d.account, d.kills), func(t *testing.T) {
					moment, step := 18+4*i, 16 // the first requests only choose the RSE
					if os.Getenv("DAPPLE_LONG") != "" {
						moment, step = 1, 1
					}
					for p.newRound(t, d).disturbAt(moment) {
						moment += step
					}
					require.Greater(t, moment, 20)
					for !p.newRound(t, d).disturbTransfer() {
						require.Less(t, p.rounds, 1000, "no transfer was caught")
					}
				})
			}
		})
	}
}

func startPipeline(t *testing.T, kind string) *pipeline {
	t.Helper()
	ctx, p := t.Context(), &pipeline{catalogue: startCatalogue(t), folder: t.TempDir(), keys: map[string]string{}}
	p.reached, p.goOn = make(chan string, 1), make(chan bool)
	p.node, p.store = p.proxy(t, p.url), "file://localhost"+p.folder
	if start := kinds[kind]; start != nil {
		p.server = start(site, t)
		p.store = p.proxy(t, p.server.URL)
	}
	t.Cleanup(func() { close(p.goOn) })
	require.NoError(t, p.AddRSE(ctx, "OUT", client.RSESettings{Deterministic: new(false)}))
	p.addProtocol(t, "OUT", p.store)
	for account, accountType := range map[string]string{"app": "SERVICE", "team": client.AccountConfined} {
		require.NoError(t, p.AddAccount(ctx, account, accountType, ""))
		require.NoError(t, p.AddIdentity(ctx, account, client.Identity{Identity: account, Type: "USERPASS"}, testnode.Password))
		require.NoError(t, p.AddPathScope(ctx, account, account))
		require.NoError(t, p.SetAccountLimit(ctx, account, "OUT", 1<<40))
		require.NoError(t, p.SetRSEAttribute(ctx, "OUT", "application_folder."+account, "/of-"+account))
		own, err := client.New(client.Config{URLs: []string{p.url}, User: account, Password: testnode.Password})
		require.NoError(t, err)
		t.Cleanup(own.Close)
		p.keys[account], err = own.AddAPIKey(ctx, account, client.NewAPIKey{Name: "pipeline", Password: testnode.Password})
		require.NoError(t, err)
	}
	require.NoError(t, p.SetRSEAttribute(ctx, "OUT", "application_accounts", "app,team"))
	return p
}

// round has files of its own below a prefix. The writer "earlier" has finished, "first" is disturbed, and "second" overtakes it.
type round struct {
	*pipeline
	disturbance
	t            *testing.T
	prefix, home string
	written      map[string]files // by writer
	acknowledged []files
}

func (p *pipeline) newRound(t *testing.T, d disturbance) *round {
	t.Helper()
	p.rounds++
	// A name with a space is uploaded in place. The second writer's contents look like partial uploads of the first.
	first, second := files{"new": noise(70_001), "changed file": noise(70_002), "equal": noise(70_003), "resumed": noise(70_004)}, files{}
	for name, content := range first {
		second[name] = content[:100]
	}
	r := &round{pipeline: p, disturbance: d, t: t, prefix: fmt.Sprint("run", p.rounds), home: t.TempDir(), written: map[string]files{
		"earlier": {"changed file": "earlier", "equal": first["equal"]}, "first": first, "second": second,
	}}
	r.write("earlier")
	require.NoError(t, p.AddReplicas(t.Context(), "OUT", []client.NewFile{{
		Scope: d.account, Name: r.prefix + "/resumed", Bytes: uint64(len(first["resumed"])), MD5: md5Of(first["resumed"]), State: "C",
		PFN: mover.NewFreshPath(p.store + "/of-" + d.account + "/" + r.prefix + "/resumed"), Meta: map[string]any{"writer": "interrupted"},
	}}))
	return r
}

func md5Of(content string) string { return fmt.Sprintf("%x", md5.Sum([]byte(content))) }

// writer is a running dapple put.
type writer struct {
	*exec.Cmd
	name          string
	out, problems bytes.Buffer
	ended         chan struct{}
}

func (r *round) start(name string) *writer {
	source := r.t.TempDir()
	for file, content := range r.written[name] {
		require.NoError(r.t, os.WriteFile(filepath.Join(source, file), []byte(content), 0o644))
	}
	w := &writer{name: name, ended: make(chan struct{})}
	w.Cmd = exec.CommandContext(r.t.Context(), os.Getenv(programVariable), "put", source, r.account+":outputs-"+r.prefix, "--prefix", r.prefix,
		"--replace", "--meta", "writer="+name, "--json", "--parallel", "1", "--stall", patience.String(),
		"--url", r.node, "--user", r.account, "--folder", r.folder, "--storage-ca", site.Authorities)
	w.Env = environ.Dapple("DAPPLE_PASSWORD="+r.keys[r.account], "XDG_CONFIG_HOME="+r.home, "XDG_CACHE_HOME="+r.home)
	w.Stdout, w.Stderr = &w.out, &w.problems
	require.NoError(r.t, w.Start())
	go func() {
		_ = w.Wait() // await checks the exit code
		close(w.ended)
	}()
	return w
}

// freeze returns once the writer has stopped or ended.
func (w *writer) freeze() {
	_ = w.Process.Signal(syscall.SIGSTOP)
	_ = unix.Waitid(unix.P_PID, w.Process.Pid, new(unix.Siginfo), unix.WSTOPPED|unix.WEXITED|unix.WNOWAIT, nil)
}

// await waits until a writer ends with one of the codes, and notes the files that it has acknowledged.
func (r *round) await(w *writer, codes ...int) {
	<-w.ended
	require.Contains(r.t, codes, w.ProcessState.ExitCode(), "%s: %s", w.name, &w.problems)
	var summary struct{ Failures []struct{ File string } }
	require.NoError(r.t, json.Unmarshal(w.out.Bytes(), &summary))
	stored := maps.Clone(r.written[w.name])
	for _, failure := range summary.Failures {
		delete(stored, filepath.Base(failure.File))
	}
	r.acknowledged = append(r.acknowledged, stored)
}

// write runs a writer, which must win all its files.
func (r *round) write(name string) {
	r.await(r.start(name), 0)
	winners := r.checkDisks()
	for file := range r.written[name] {
		require.Equal(r.t, name, winners[file], file)
	}
}

// disturbAt returns false if the writer has ended before the moment.
func (r *round) disturbAt(moment int) bool {
	r.left.Store(int64(moment))
	w := r.start("first")
	select {
	case name := <-r.reached:
		w.freeze() // or it could repeat the request
		r.disturb(w, name, func() { r.goOn <- !r.kills })
		return true
	case <-w.ended:
		r.left.Store(0)
		r.await(w, 0)
		return false
	}
}

// disturbTransfer holds the writer up within the transfer of a changed file. It returns false if it came too late.
func (r *round) disturbTransfer() bool {
	r.written["first"] = files{"changed file": noise(4 << 20)}
	if r.server != nil {
		r.onlyTransfers.Store(true)
		defer r.onlyTransfers.Store(false)
		return r.disturbAt(1)
	}
	w := r.start("first")
	hasPart := func() bool {
		parts, _ := filepath.Glob(filepath.Join(r.folder, "*", r.account, r.prefix, ".dapple-*.part"))
		return len(parts) > 0
	}
	for !hasPart() {
		select {
		case <-w.ended:
			r.await(w, 0)
			return false
		case <-time.After(time.Millisecond):
		}
	}
	w.freeze()
	caught := hasPart()
	r.disturb(w, "within a transfer", func() {})
	return caught
}

// disturb kills or overtakes a frozen writer, whose request waits for release.
func (r *round) disturb(w *writer, moment string, release func()) {
	r.t.Logf("%s: %+v %s", r.prefix, r.disturbance, moment)
	if !r.kills {
		r.write("second")
		release()
		_ = w.Process.Signal(syscall.SIGCONT)
		r.await(w, 0, 8)
		r.checkDisks()
		return
	}
	_ = w.Process.Kill()
	<-w.ended
	release()
	r.checkDisks()
	r.write(map[string]string{"app": "first", "team": "second"}[r.account]) // the step runs again, with equal or other content
}

// checkDisks requires that each available file has the whole content of the writer that its metadata names, and that
// each acknowledged content is current or in the trash. It returns these writers by file.
func (r *round) checkDisks() map[string]string {
	ctx, read, winners := r.t.Context(), r.diskReader(), map[string]string{}
	for name := range r.written["second"] {
		did := client.DIDName{Scope: r.account, Name: r.prefix + "/" + name}
		var kept []string
		for f, err := range r.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{did}}) {
			if errors.Is(err, client.ErrNotFound) {
				break
			}
			require.NoError(r.t, err)
			if f.States["OUT"] != "AVAILABLE" {
				break
			}
			meta, err := r.AllMetadata(ctx, did)
			require.NoError(r.t, err)
			winners[name], kept = fmt.Sprint(meta["writer"]), []string{read(f.RSEs["OUT"][0])}
			require.Equal(r.t, f.MD5, kept[0], name)
			require.Equal(r.t, md5Of(r.written[winners[name]][name]), kept[0], "%s has the metadata of %s", name, winners[name])
		}
		for entry, err := range r.ListTrash(ctx, client.TrashQuery{Scope: did.Scope, Name: did.Name}) {
			require.NoError(r.t, err)
			kept = append(kept, read(entry.TrashPath))
		}
		for _, stored := range r.acknowledged {
			if content, has := stored[name]; has {
				require.Contains(r.t, winners, name)
				require.Contains(r.t, kept, md5Of(content), name)
			}
		}
	}
	return winners
}

// diskReader returns a function that reads the file of a path or PFN from the disk, and returns its MD5.
func (r *round) diskReader() func(string) string {
	var paths map[string][]string
	if r.server != nil {
		paths = r.server.Paths(r.t)
	}
	return func(address string) string {
		name := address[strings.LastIndex(address, "of-"+r.account):]
		file := filepath.Join(r.folder, name)
		if r.server != nil {
			require.Len(r.t, paths[name], 1, name)
			file = paths[name][0]
		}
		content, err := os.ReadFile(file)
		require.NoError(r.t, err)
		return md5Of(string(content))
	}
}
