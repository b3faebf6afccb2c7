package mover

import (
	"crypto/md5"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

// newGuardedSite is newSite whose mover reaches the catalogue through a function, which returns true if it has answered.
func newGuardedSite(t *testing.T, intercept func(w http.ResponseWriter, r *http.Request) bool) *site {
	t.Helper()
	s := newSite(t)
	node, err := url.Parse(s.urls[0])
	require.NoError(t, err)
	forward := testproxy.To(node)
	s.cfg.Client = newProxiedClient(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !intercept(w, r) {
			forward.ServeHTTP(w, r)
		}
	}))
	return s
}

// newProxiedClient returns a client whose requests go to a handler.
func newProxiedClient(t *testing.T, handler http.Handler) *client.Client {
	t.Helper()
	proxy := httptest.NewServer(handler)
	t.Cleanup(proxy.Close)
	c, err := client.New(client.Config{URLs: []string{proxy.URL}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return c
}

func (s *site) trash() []client.TrashEntry {
	s.t.Helper()
	entries, err := client.Collect(s.ListTrash(s.t.Context(), client.TrashQuery{}))
	require.NoError(s.t, err)
	return entries
}

func (s *site) turnTrashOff(rse string) {
	s.t.Helper()
	require.NoError(s.t, s.SetRSEAttribute(s.t.Context(), rse, "trash_days", "0"))
}

// makeScratch makes RSEs scratch space, which keeps no last copies.
func (s *site) makeScratch(rses ...string) {
	s.t.Helper()
	for _, rse := range rses {
		require.NoError(s.t, s.SetRSEAttribute(s.t.Context(), rse, client.AttributeKeepLastCopies, false))
	}
}

// destroyAtOnce makes an RSE scratch space without a trash.
func (s *site) destroyAtOnce(rse string) {
	s.t.Helper()
	s.makeScratch(rse)
	s.turnTrashOff(rse)
}

// giveUp sets a tombstone.
func (s *site) giveUp(rse string, file client.DIDName) {
	s.t.Helper()
	body := map[string]any{"replicas": []map[string]string{{"rse": rse, "scope": file.Scope, "name": file.Name}}}
	require.NoError(s.t, s.Call(s.t.Context(), http.MethodPost, []string{"replicas", "tombstone"}, body, nil))
}

func (s *site) declareBad(rse string, file client.DIDName) {
	s.t.Helper()
	body := map[string]any{"reason": "wrong", "replicas": []map[string]string{{"rse": rse, "scope": file.Scope, "name": file.Name}}}
	require.NoError(s.t, s.Call(s.t.Context(), http.MethodPost, []string{"replicas", "bad"}, body, nil))
}

// overwrite writes a file with a modification time that is some time from now.
func overwrite(t *testing.T, path, text string, after time.Duration) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
	require.NoError(t, os.Chtimes(path, time.Time{}, time.Now().Add(after)))
}

func requireText(t *testing.T, want string, path ...string) {
	t.Helper()
	got, err := os.ReadFile(filepath.Join(path...))
	require.NoError(t, err)
	require.Equal(t, want, string(got))
}

// The file at ONE is given up, and the catalogue has another copy at TWO.
func TestDeletionOnlyRenames(t *testing.T) {
	t.Parallel()
	const stays, trashed, destroyed = "stays", "trashed", "destroyed"
	for _, off := range []bool{false, true} {
		s := newSite(t)
		one, two := s.folder("ONE"), s.folder("TWO")
		if off {
			s.destroyAtOnce("ONE")
		}
		cases := map[string]struct {
			change  func(target string)
			on, off string
		}{
			"plain":   {func(string) {}, trashed, destroyed},
			"edited":  {func(target string) { overwrite(t, target, "CONTENT", time.Minute) }, trashed, stays},
			"touched": {func(target string) { overwrite(t, target, "content", time.Minute) }, trashed, destroyed},
			"longer":  {func(target string) { overwrite(t, target, "other content", -time.Hour) }, stays, stays},
		}
		for name := range cases {
			s.want(s.put("ONE", one, name, "content"), "TWO")
		}
		s.run()
		for name, c := range cases {
			c.change(filepath.Join(one, "data", name))
			s.giveUp("ONE", clientName(name))
		}
		s.run()
		got, want := map[string]string{}, map[string]string{}
		for name, c := range cases {
			requireText(t, "content", two, "data", name)
			got[name], want[name] = destroyed, map[bool]string{false: c.on, true: c.off}[off]
			if _, err := os.Stat(filepath.Join(one, "data", name)); err == nil {
				got[name] = stays
			}
			if found, _ := filepath.Glob(filepath.Join(one, ".dapple-trash", "*", "data", name)); len(found) == 1 {
				got[name] = trashed
			}
		}
		require.Equal(t, want, got, "the trash is off: %t", off)
	}
}

// A replica whose path leads to the file of another DID is forgotten, and the file stays.
func TestGateSparesTheFileOfAnotherDID(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	ctx, site := t.Context(), t.TempDir()
	s.cfg.Folders = []string{site}
	s.addRSE("DISK", "file://localhost"+site+"/disk")
	require.NoError(t, os.Mkdir(filepath.Join(site, "disk"), 0o755))
	require.NoError(t, os.Symlink("disk", filepath.Join(site, "link")))
	require.NoError(t, s.AddRSE(ctx, "OUTER", client.RSESettings{Deterministic: new(false)}))
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(t, s.AddProtocol(ctx, "OUTER", client.Protocol{
		Scheme: "file", Hostname: "localhost", Prefix: site, Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
	}))
	s.turnTrashOff("OUTER")
	paths := map[string]string{"plain": "/disk/data/plain", "slashes": "/disk//data///slashes", "linked": "/link/data/linked"}
	for name, path := range paths {
		overwrite(t, site+path+"x", "", 0) // makes the folder
		overwrite(t, site+path, "content", -time.Hour)
		require.NoError(t, s.AddReplicas(ctx, "OUTER", []client.NewFile{{Scope: "data", Name: "alias-" + name, Bytes: 7, PFN: "file://localhost" + site + path}}))
		require.NoError(t, s.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: "data", Name: name, Bytes: 7}}))
		s.giveUp("OUTER", clientName("alias-"+name))
	}
	require.Equal(t, Progress{Deleted: 3}, s.run())
	for _, path := range paths {
		requireText(t, "content", site+path)
	}
}

func TestRepairKeepsWhatItReplaces(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	file := s.put("ONE", one, "f", "content")
	s.want(file, "ONE")
	s.want(file, "TWO")
	s.run()
	overwrite(t, filepath.Join(one, "data", "f"), "content, typed today", time.Minute)
	s.declareBad("ONE", file)
	s.cfg.Delete = false
	require.EqualValues(t, 1, s.run().Copied)
	requireText(t, "content", one, "data", "f")
	entry := s.trash()[0]
	requireText(t, "content, typed today", one, entry.TrashPath)
	require.Equal(t, []any{"repair", uint64(20), false}, []any{entry.Cause, entry.Bytes, entry.Replica})
	require.ErrorIs(t, s.RestoreTrash(t.Context(), []uint64{entry.ID}), client.ErrConflict)

	// Without a trash, only damage and partial copies are overwritten.
	s.destroyAtOnce("TWO")
	for name, c := range map[string]struct {
		copied     bool
		text, want string
		age        time.Duration
	}{
		"rotten": {true, "CONTENT", "content", -time.Hour}, "edited": {true, "CONTENT", "CONTENT", time.Minute},
		"part": {false, "con", "content", 0}, "dark": {false, "other", "other", -time.Hour},
	} {
		file := s.put("ONE", one, name, "content")
		s.want(file, "TWO")
		if c.copied {
			s.run()
			s.declareBad("TWO", file)
		}
		overwrite(t, filepath.Join(two, "data", name), c.text, c.age)
		s.run()
		requireText(t, c.want, two, "data", name)
	}
	require.Len(t, s.trash(), 1)
}

// With identity, the names f and /f have one path.
func TestCopyDoesNotReplaceAnotherReplica(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	s.put("TWO", two, "/f", "another file")
	file := s.put("ONE", one, "f", "content")
	s.want(file, "TWO")
	s.run()
	requireText(t, "another file", two, "data", "f")
	require.Empty(t, s.trash())
}

func (s *site) setSetting(name, value string) {
	s.t.Helper()
	require.NoError(s.t, s.Call(s.t.Context(), http.MethodPut, append([]string{"cluster", "settings"}, strings.Split(name, "/")...), map[string]string{"value": value}, nil))
}

// A quarantined path has one slash where the PFN of its replica has two, or does not tell the name of its file.
func TestQuarantineKnowsEverySpelling(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.cfg.Copy, s.cfg.Delete, s.cfg.Quarantined = false, false, time.Nanosecond
	digest := func(name string) string { return fmt.Sprintf("%x", md5.Sum([]byte("data:"+name))) }
	algorithms := map[string]func(name string) string{
		"hash":     func(name string) string { return "data/" + digest(name)[:2] + "/" + digest(name)[2:4] + "/" + name },
		"identity": func(name string) string { return "data/" + name },
		"bare":     func(name string) string { return name },
		"mixed":    func(name string) string { return digest(name)[:3] + "/" + name },
		"opaque":   digest,
	}
	for name, template := range map[string]string{"bare": "{name}", "mixed": "{md5[0:3]}/{name}", "opaque": "{md5}"} {
		s.setSetting("path-algorithm/"+name, template)
	}
	var kept, dark []string
	for algorithm, pathOf := range algorithms {
		rse := strings.ToUpper(algorithm)
		folder := s.folder(rse)
		require.NoError(t, s.SetRSEAttribute(t.Context(), rse, "lfn2pfn_algorithm", algorithm))
		for _, name := range []string{"/store/a", "store//c", "store/d", "dark"} {
			path := filepath.Join(folder, pathOf(name))
			overwrite(t, path, "content", -time.Hour)
			require.NoError(t, s.Quarantine(t.Context(), rse, []string{strings.TrimPrefix(path, folder+"/")}))
			if name == "dark" {
				dark = append(dark, path)
				continue
			}
			kept = append(kept, path)
			require.NoError(t, s.AddReplicas(t.Context(), rse, []client.NewFile{{Scope: "data", Name: name, Bytes: 7}}))
		}
	}
	require.Equal(t, Progress{Deleted: int64(len(dark))}, s.run())
	for _, path := range kept {
		require.FileExists(t, path)
	}
	for _, path := range dark {
		require.NoFileExists(t, path)
	}
	require.Len(t, s.trash(), len(dark))
}

func TestQuarantinedFileThatIsRegisteredMeanwhileGoesBack(t *testing.T) {
	t.Parallel()
	var s *site
	s = newGuardedSite(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/trash/add" {
			require.NoError(t, s.AddReplicas(r.Context(), "ONE", []client.NewFile{{Scope: "data", Name: "late", Bytes: 7}}))
		}
		return false
	})
	one := s.folder("ONE")
	s.destroyAtOnce("ONE")
	s.cfg.Copy, s.cfg.Delete, s.cfg.Quarantined = false, false, time.Nanosecond
	for name, age := range map[string]time.Duration{"late": -time.Hour, "dark": -time.Hour, "rewritten": time.Minute} {
		overwrite(t, filepath.Join(one, "data", name), "content", age)
		require.NoError(t, s.Quarantine(t.Context(), "ONE", []string{"data/" + name}))
	}
	require.Equal(t, Progress{Deleted: 1, Failed: 1}, s.run())
	left, err := filepath.Glob(filepath.Join(one, "*", "*", "*"))
	require.NoError(t, err)
	require.Empty(t, left, "nothing is in the trash folder")
	require.Empty(t, s.trash())
	require.NoFileExists(t, filepath.Join(one, "data", "dark"))
	requireText(t, "content", one, "data", "late")
	requireText(t, "content", one, "data", "rewritten")
}
