package copycmd

import (
	"bytes"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// evict runs a mover that deletes all copies that nothing keeps.
func (l *lab) evict() {
	m, err := mover.New(mover.Config{Client: l.Client, Delete: true, Greedy: true, Once: true, Parallel: 1})
	if assert.NoError(l.t, err) {
		assert.NoError(l.t, m.Run(l.t.Context()))
	}
}

// endRules deletes an account's rules on a DID.
func (l *lab) endRules(did client.DIDName, account string) {
	l.t.Helper()
	rules, err := client.Collect(l.RulesOf(l.t.Context(), did))
	require.NoError(l.t, err)
	for _, rule := range rules {
		if rule.Account != account {
			continue
		}
		expired := map[string]any{"options": map[string]int{"lifetime": -1}}
		require.NoError(l.t, l.Call(l.t.Context(), http.MethodPut, []string{"rules", rule.ID}, expired, nil))
		require.Eventually(l.t, func() bool {
			_, err := l.GetRule(l.t.Context(), rule.ID)
			return errors.Is(err, client.ErrNotFound)
		}, 30*time.Second, 10*time.Millisecond)
	}
}

func TestPutWritesAStoredFileThatVanishes(t *testing.T) {
	for moment, method := range map[string]string{"before its registration": http.MethodPost, "before it is available": http.MethodPut} {
		t.Run(moment, func(t *testing.T) {
			l := newLab(t)
			server, all := l.addDAV("WEB"), tree{"gone": "1", "stays": "2"}
			all.write(t, server.disk+"/lab")
			remove := sync.OnceFunc(func() { assert.NoError(t, os.Remove(server.disk+"/lab/gone")) })
			racing := l.through(func(_ http.ResponseWriter, r *http.Request) bool {
				if strings.TrimSuffix(r.URL.Path, "/") != "/replicas" {
					return false
				}
				if r.Method == http.MethodPut { // a kill at this point must not leave an available replica without a file
					assert.FileExists(t, server.disk+"/lab/gone")
				}
				if r.Method == method {
					remove()
				}
				return false
			})

			said := racing.dapple(0, "put", all.write(t, t.TempDir()), "lab:all")
			all.requireOnDisk(t, server.disk+"/lab")
			require.Contains(t, said, "uploaded 1 file (1 B) to WEB, 1 already there")
		})
	}
}

// A mover has leased the eviction of a file before put starts. It deletes the file before each request of put in turn.
func TestPutBesideAnEviction(t *testing.T) {
	testrun.Slow(t)
	l := newLab(t)
	server := l.addDAV("WEB")

	for step, reached := 1, true; reached; step++ {
		name := strings.Repeat("f", step)
		all, dataset := tree{name: "content"}, "lab:set-"+name
		source := all.write(t, t.TempDir())
		l.dapple(0, "put", source, dataset)
		l.endRules(named("set-"+name), "root")

		leased, proceed, ended := make(chan struct{}), make(chan struct{}), make(chan struct{})
		wait := sync.OnceFunc(func() { close(leased); <-proceed })
		server.answer(func(_ http.ResponseWriter, r *http.Request) bool {
			if (r.Method == http.MethodDelete || r.Method == "MOVE") && r.URL.Path == "/lab/"+name {
				wait()
			}
			return false
		})
		go func() { defer close(ended); l.evict() }()
		select {
		case <-leased:
		case <-ended:
			require.Fail(t, "the mover has evicted nothing")
		}

		var mu sync.Mutex
		requests, finish := 0, sync.OnceFunc(func() { close(proceed); <-ended })
		racing := l.through(func(_ http.ResponseWriter, r *http.Request) bool {
			mu.Lock()
			defer mu.Unlock()
			if r.Method != http.MethodGet {
				if requests++; requests == step {
					finish()
				}
			}
			return false
		})
		var said bytes.Buffer
		code := run(t.Context(), racing.args("put", source, dataset), &said, &bytes.Buffer{})
		mu.Lock()
		reached = requests >= step
		mu.Unlock()
		finish()

		if code != 0 {
			l.dapple(0, "put", source, dataset)
		}
		l.evict()
		stored, err := os.ReadFile(server.disk + "/lab/" + name)
		require.NoError(t, err, "step %d: %s", step, &said)
		require.Equal(t, "content", string(stored))
	}
}

func TestPutFailsIfItsUploadIsEvictedBeforeARuleLocksIt(t *testing.T) {
	o := newOutputs(t)
	require.NoError(t, o.SetRSEAttribute(t.Context(), "FIXED", "tombstone_delay", "-1"))
	var leasing sync.Once
	racing := o.through(func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/attachments") {
			leasing.Do(func() {
				assert.NoError(t, o.UpdateStates(t.Context(), "FIXED", []client.NewState{{Scope: "lab", Name: "out.csv", State: "B"}}))
			})
		}
		return false
	})
	require.Contains(t, outputs{racing, o.server}.put(1, "content", "lab:all", "--rse", "FIXED"), "no longer available")
}

func TestPutDoesNotCountItsSourceAsACopy(t *testing.T) {
	all := tree{"a": "1", "sub/b": "2"}
	for name, reach := range map[string]func(l *lab, folder string) (source string){
		"the folder": func(_ *lab, folder string) string { return folder },
		"a link to the folder": func(l *lab, folder string) string {
			link := filepath.Join(l.t.TempDir(), "link")
			require.NoError(l.t, os.Symlink(folder, link))
			return link
		},
		"another mount point": func(l *lab, folder string) string {
			other := filepath.Join(l.t.TempDir(), "mount")
			require.NoError(l.t, os.Rename(folder, other))
			return other
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			folder := all.write(t, t.TempDir()+"/data")
			l.dapple(0, "add", folder, "lab:all", "--rse", "PLACE")
			server, source := l.addDAV("NAS"), reach(l, folder)

			said := l.dapple(0, "put", source, "lab:all")
			all.requireOnDisk(t, server.disk+"/lab")
			require.Contains(t, said, "uploaded 2 files (2 B) to NAS, 0 already there")

			l.evict()
			all.requireOnDisk(t, server.disk+"/lab")
			require.NotContains(t, l.dapple(0, "put", source, "lab:all"), "skipped")
		})
	}
}

func TestPutDoesNotCountASourceThatAServerExports(t *testing.T) {
	l := newLab(t)
	all, exported := tree{"a": "1"}, l.addDAV("EXPORT")
	l.stock("EXPORT", exported.disk, "lab", all)
	l.evict() // a mover gives the storage its marker
	require.NoError(t, l.DeleteAccountLimit(t.Context(), "root", "EXPORT"))
	server := l.addDAV("NAS")

	l.dapple(0, "put", exported.disk+"/lab", "lab:all")
	all.requireOnDisk(t, server.disk+"/lab")
}

func TestPutCountsASourceAtItsPathInTheDestination(t *testing.T) {
	l := newLab(t)
	all := tree{"a": "1"}
	folder := all.write(t, t.TempDir())
	l.dapple(0, "add", folder, "lab:all", "--rse", "PLACE")

	said := l.dapple(0, "put", folder+"/a", "lab:all")
	require.Contains(t, said, "uploaded 0 files (0 B) to PLACE, 1 already there")
	require.NotContains(t, said, "skipped")
	all.requireOnDisk(t, folder)
}

func TestPutNamesTheRSEThatHasASkippedFile(t *testing.T) {
	l := newLab(t)
	folder, clone := tree{"a": "1", "b": "2"}.write(t, t.TempDir()), t.TempDir()
	l.dapple(0, "add", folder, "lab:all", "--rse", "PLACE")
	require.NoError(t, os.CopyFS(clone, os.DirFS(folder))) // with its marker
	server := l.addDAV("NAS")

	var out, problems bytes.Buffer
	require.Zero(t, run(t.Context(), l.args("put", clone+"/a", clone+"/b", "lab:all"), &out, &problems), &problems)
	require.Equal(t, "uploaded 0 files (0 B) to NAS, 2 already there, 0 failed\n", out.String())
	require.Contains(t, problems.String(), "skipped 2 files that PLACE already has; for a copy at NAS too, add --rse NAS\n")
	tree{}.requireOnDisk(t, server.disk)
}

// addRuleOf adds an account, and its rule that keeps the dataset lab:all at an RSE.
func (l *lab) addRuleOf(account, rse string) {
	l.t.Helper()
	ctx := l.t.Context()
	require.NoError(l.t, l.AddAccount(ctx, account, "USER", account+"@example.org"))
	require.NoError(l.t, l.SetAccountLimit(ctx, account, rse, -1))
	if err := l.AddDID(ctx, named("all"), "DATASET"); err != nil {
		require.ErrorIs(l.t, err, client.ErrConflict)
	}
	_, err := l.AddRules(ctx, []client.DIDName{named("all")}, client.NewRule{Copies: 1, RSEExpression: rse, Account: account})
	require.NoError(l.t, err)
}

// rulesOfRoot returns the number of root's rules.
func (l *lab) rulesOfRoot() int {
	l.t.Helper()
	rules, err := client.Collect(l.ListRules(l.t.Context(), map[string]string{"account": "root"}))
	require.NoError(l.t, err)
	return len(rules)
}

func TestPutBesideAStrangersRule(t *testing.T) {
	for name, c := range map[string]struct {
		delay, otherFile bool
		rules            int
	}{
		"the copies outlive the rule":           {},
		"the copies have tombstones":            {delay: true, rules: 1},
		"the dataset has a file at another RSE": {delay: true, otherFile: true, rules: 2},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			server, all := l.addDAV("WEB"), tree{"a": "1", "b": "2"}
			if c.delay {
				require.NoError(t, l.SetRSEAttribute(t.Context(), "WEB", "tombstone_delay", "-1"))
			}
			if c.otherFile {
				l.stock("OTHER", l.addDAV("OTHER").disk, "lab", tree{"old": "0"})
			}
			l.addRuleOf("joe", "WEB")

			source := all.write(t, t.TempDir())
			for range 2 {
				require.NotContains(t, l.dapple(0, "put", source, "lab:all", "--rse", "WEB"), "only the rule")
			}
			l.endRules(named("all"), "joe")
			l.evict()
			all.requireOnDisk(t, server.disk+"/lab")
			require.Equal(t, c.rules, l.rulesOfRoot())
		})
	}
}

func TestPutKeepsACopyElsewhereThatOnlyAStrangersRuleKeeps(t *testing.T) {
	l := newLab(t)
	far, all := l.addDAV("FAR"), tree{"a": "1"}
	l.addDAV("A")
	require.NoError(t, l.SetRSEAttribute(t.Context(), "FAR", "tombstone_delay", "-1"))
	l.stock("FAR", far.disk, "lab", all)
	l.addRuleOf("joe", "FAR")
	require.NoError(t, l.Call(t.Context(), http.MethodPut, []string{"rses", "FAR"}, map[string]bool{"volatile": true}, nil)) // not a destination

	require.Contains(t, l.dapple(0, "put", all.write(t, t.TempDir()), "lab:all"), "skipped 1 file that FAR already has")
	l.endRules(named("all"), "joe")
	l.evict()
	all.requireOnDisk(t, far.disk+"/lab")
}

func TestPutWarnsIfItsRuleBesideAStrangersIsRefused(t *testing.T) {
	l := newLab(t)
	server, all := l.addDAV("WEB"), tree{"a": "1", "b": "2"}
	require.NoError(t, l.SetRSEAttribute(t.Context(), "WEB", "tombstone_delay", "-1"))
	require.NoError(t, l.DeleteAccountLimit(t.Context(), "root", "WEB"))
	l.addRuleOf("joe", "WEB")

	source := all.write(t, t.TempDir())
	for range 2 {
		said := l.dapple(0, "put", source, "lab:all", "--json")
		require.Regexp(t, `(?s)"complete": true.*warning: only the rule of another account keeps 2 files at WEB, such as lab:[ab]`, said)
	}

	require.NoError(t, l.SetAccountLimit(t.Context(), "root", "WEB", -1))
	require.NotContains(t, l.dapple(0, "put", source, "lab:all"), "only the rule")
	l.endRules(named("all"), "joe")
	l.evict()
	all.requireOnDisk(t, server.disk+"/lab")
}

func TestPutReliesOnTheRuleOfAnAdministrator(t *testing.T) {
	l := newLab(t)
	l.addDAV("WEB")
	require.NoError(t, l.SetRSEAttribute(t.Context(), "WEB", "tombstone_delay", "-1"))
	l.addRuleOf("ann", "WEB")
	require.NoError(t, l.Call(t.Context(), http.MethodPost, []string{"accounts", "ann", "attr", "admin"}, map[string]any{"key": "admin", "value": "true"}, nil))
	require.NoError(t, l.SetMetadata(t.Context(), named("all"), map[string]any{"lifetime": 3600}))

	l.dapple(0, "put", tree{"a": "1"}.write(t, t.TempDir()), "lab:all")
	require.Zero(t, l.rulesOfRoot())
}

// The account is an application of FREE, where its replicas get no tombstone. At FIXED, it is an ordinary account.
func TestPutUsesAQuotaBesideAStrangersRuleOnlyIfItMust(t *testing.T) {
	for rse, c := range map[string]struct {
		folder string
		rules  int
	}{"FREE": {"/free/app", 0}, "FIXED": {"/app", 1}} {
		t.Run(rse, func(t *testing.T) {
			o := newOutputs(t).asApplication()
			ctx, dataset := t.Context(), client.DIDName{Scope: "app", Name: "all"}
			require.NoError(t, o.SetAccountLimit(ctx, "app", rse, 11))
			require.NoError(t, o.SetRSEAttribute(ctx, rse, "tombstone_delay", "-1"))
			require.NoError(t, o.AddDID(ctx, dataset, "DATASET"))
			require.NoError(t, o.AddAccount(ctx, "joe", "USER", "joe@example.org"))
			require.NoError(t, o.SetAccountLimit(ctx, "joe", rse, -1))
			_, err := o.AddRules(ctx, []client.DIDName{dataset}, client.NewRule{Copies: 1, RSEExpression: rse, Account: "joe"})
			require.NoError(t, err)

			require.NotContains(t, o.put(0, "0123456789", "app:all", "--rse", rse), "only the rule") // the quota suffices only if the file counts once
			o.endRules(dataset, "joe")
			o.evict()
			tree{"out.csv": "0123456789"}.requireOnDisk(t, o.server.disk+c.folder)

			own, err := client.Collect(o.ListRules(ctx, map[string]string{"account": "app"}))
			require.NoError(t, err)
			require.Len(t, own, c.rules)
		})
	}
}
