package mover

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestLastCopyIsRestoredAndPurged(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	ctx, web, below := t.Context(), t.TempDir(), t.TempDir()
	s.addRSE("WEB", startWebDAV(t, web))
	s.addRSE("BELOW", "file://localhost"+below)
	require.NoError(t, os.Mkdir(filepath.Join(below, "data"), 0o755))
	s.cfg.Folders = append(s.cfg.Folders, filepath.Join(below, "data")) // not the whole RSE
	for rse, folder := range map[string]string{"LOCAL": s.folder("LOCAL"), "WEB": web, "BELOW": below} {
		file, path := s.put(rse, folder, rse, "content"), filepath.Join(folder, "data", rse)
		rule := s.want(file, rse)
		s.end(rule)
		require.Eventually(t, func() bool { return s.run().Deleted == 1 }, time.Minute, 10*time.Millisecond)
		require.NoFileExists(t, path)
		entry := s.trash()[0]
		require.Equal(t, []string{"rule " + rule + " of root ended", "root", client.TrashKept}, []string{entry.Reason, entry.DeletedBy, entry.State})

		overwrite(t, path, "a new file", 0)
		require.NoError(t, s.RestoreTrash(ctx, []uint64{entry.ID}))
		require.EqualValues(t, 1, s.run().Failed)
		require.Contains(t, s.trash()[0].Error, "the path is in use")
		requireText(t, "a new file", path)

		require.NoError(t, os.Remove(path))
		require.NoError(t, s.RestoreTrash(ctx, []uint64{entry.ID}))
		s.run()
		require.Zero(t, s.run(), "it is not deleted again")
		requireText(t, "content", path)
		require.Equal(t, map[string]string{rse: "AVAILABLE"}, s.states(file))
		require.Empty(t, s.trash())

		s.giveUp(rse, file)
		s.run()
		entry = s.trash()[0]
		require.NoError(t, s.EmptyTrash(ctx, []uint64{entry.ID}))
		requireText(t, "content", folder, entry.TrashPath)
		s.run()
		require.NoFileExists(t, filepath.Join(folder, entry.TrashPath))
		require.Empty(t, s.trash())
	}
}

func TestAccountsSeeTheirOwnTrash(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	ctx, one := t.Context(), s.folder("ONE")
	s.giveUp("ONE", s.put("ONE", one, "f", "content"))
	s.run()
	ann := s.account("ann")
	listed := func(c *client.Client, q client.TrashQuery) int {
		entries, err := client.Collect(c.ListTrash(ctx, q))
		require.NoError(t, err)
		return len(entries)
	}
	require.Zero(t, listed(ann, client.TrashQuery{}))
	require.NoError(t, s.Call(ctx, http.MethodPut, []string{"scopes", "ann", "data"}, nil, nil))
	require.Equal(t, 1, listed(ann, client.TrashQuery{RSEExpression: "ONE"}))
	require.Equal(t, 1, listed(ann, client.TrashQuery{Scope: "data"}))
	require.Zero(t, listed(ann, client.TrashQuery{Scope: "data", Name: "g"}))
	_, err := client.Collect(ann.ListTrash(ctx, client.TrashQuery{Name: "f"}))
	require.ErrorIs(t, err, client.ErrInvalid)
	usages, err := ann.TrashUsages(ctx)
	require.NoError(t, err)
	require.Equal(t, []client.TrashUsage{{RSE: "ONE", Files: 1, Bytes: 7, Days: 7, KeepsLastCopies: true, KeepsByDefault: true}}, usages)
}

// account adds an ordinary account, and returns its client.
func (s *site) account(name string) *client.Client {
	s.t.Helper()
	return s.accountOfType(name, "USER")
}

func (s *site) accountOfType(name, kind string) *client.Client {
	s.t.Helper()
	ctx := s.t.Context()
	require.NoError(s.t, s.Call(ctx, http.MethodPost, []string{"accounts", name}, map[string]string{"type": kind, "email": "a@b.example"}, nil))
	identity := map[string]string{"identity": name, "authtype": "USERPASS", "email": "a@b.example", "password": "a long password"}
	require.NoError(s.t, s.Call(ctx, http.MethodPost, []string{"accounts", name, "identities"}, identity, nil))
	c, err := client.New(client.Config{URLs: s.urls, User: name, Password: "a long password", Account: name})
	require.NoError(s.t, err)
	s.t.Cleanup(c.Close)
	return c
}

// To the catalogue, a mover whose reports are lost has crashed after its renames.
func TestCrashBeforeTheReportLosesNothing(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var crashed atomic.Bool
	s := newGuardedSite(t, func(_ http.ResponseWriter, r *http.Request) bool {
		return crashed.Load() && strings.HasSuffix(r.URL.Path, "/report")
	})
	one := s.folder("ONE")
	file, path := s.put("ONE", one, "f", "content"), filepath.Join(one, "data", "f")
	crash := func(until func() bool) {
		crashed.Store(true)
		s.cfg.Lease = 2 * time.Second
		require.Eventually(t, func() bool { s.run(); return until() }, 2*time.Minute, 10*time.Millisecond)
		crashed.Store(false)
		s.cfg.Lease = 0
	}
	finish := func(until func() bool) {
		require.Eventually(t, func() bool { s.run(); return until() }, 2*time.Minute, 200*time.Millisecond)
	}
	exists := func() bool { _, err := os.Stat(path); return err == nil }

	s.giveUp("ONE", file)
	crash(func() bool { return !exists() })
	require.Equal(t, client.TrashMoving, s.trash()[0].State)
	finish(func() bool {
		entries := s.trash()
		return len(entries) == 1 && entries[0].State == client.TrashKept && s.RestoreTrash(t.Context(), []uint64{entries[0].ID}) == nil
	})
	crash(exists)
	finish(func() bool { return len(s.trash()) == 0 })
	requireText(t, "content", path)
	require.Equal(t, map[string]string{"ONE": "AVAILABLE"}, s.states(file))
}

// A storage that reports too little space raises the alarm, and keeps a file that is younger than a day.
func TestFullStorageRaisesTheTrashAlarm(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	ctx := t.Context()
	s.giveUp("ONE", s.put("ONE", s.folder("ONE"), "f", "content"))
	s.run()
	require.NoError(t, s.SetRSELimit(ctx, "ONE", "MinFreeSpace", 100))
	report := map[string]any{"source": "storage", "used": 1000, "free": 0}
	require.NoError(t, s.Call(ctx, http.MethodPut, []string{"rses", "ONE", "usage"}, report, nil))
	usages, err := s.TrashUsages(ctx)
	require.NoError(t, err)
	require.Contains(t, usages[0].Alarm, "less free space than its limit MinFreeSpace")
	var leased struct{ Jobs, Alarms []any }
	lease := map[string]any{"mover_time": time.Now().UnixMicro(), "purge": true}
	require.NoError(t, s.Call(ctx, http.MethodPost, []string{"trash", "lease"}, lease, &leased))
	require.Len(t, leased.Alarms, 1)
	require.Empty(t, leased.Jobs)
}
