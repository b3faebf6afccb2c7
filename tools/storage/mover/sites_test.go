package mover

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// start runs a mover with only some folders until the test ends or stop is called, which returns what it has done.
func (s *site) start(folders ...string) (stop func() Progress) {
	s.t.Helper()
	cfg := s.cfg
	cfg.Once, cfg.Idle, cfg.Folders = false, 20*time.Millisecond, folders
	m, err := New(cfg)
	require.NoError(s.t, err)
	ctx, cancel := context.WithCancel(s.t.Context())
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx) }()
	s.t.Cleanup(cancel)
	return func() Progress {
		cancel()
		require.NoError(s.t, <-ended)
		return m.Progress()
	}
}

// satisfied waits until rules are.
func (s *site) satisfied(rules ...string) {
	s.t.Helper()
	require.EventuallyWithT(s.t, func(c *assert.CollectT) {
		for _, id := range rules {
			state, reason := s.state(id)
			if !assert.Equal(c, "OK", state, reason) {
				return
			}
		}
	}, time.Minute, 50*time.Millisecond)
}

// Each site runs a mover with its own folder. All copies are made, and none fails because another mover got it.
func TestMoverPerSite(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	objects := s3mem.New()
	require.NoError(t, objects.CreateBucket("disk"))
	store := httptest.NewServer(gofakes3.New(objects).Server())
	t.Cleanup(store.Close)
	s := newSite(t)
	north, south, web := s.folder("NORTH"), s.folder("SOUTH"), t.TempDir()
	s.addRSE("WEB", startWebDAV(t, web))
	s.addRSE("BUCKET", strings.Replace(store.URL, "http", "s3", 1)+"/disk/rse/")

	var rules []string
	for _, c := range []struct{ from, folder, to string }{
		{"NORTH", north, "WEB"},
		{"NORTH", north, "BUCKET"},
		{"SOUTH", south, "WEB"},
		{"SOUTH", south, "BUCKET"},
		{"WEB", web, "NORTH"},
		{"WEB", web, "SOUTH"},
		{"WEB", web, "BUCKET"},
	} {
		for _, n := range "123" {
			rules = append(rules, s.want(s.put(c.from, c.folder, c.from+c.to+string(n), "content"), c.to))
		}
	}
	stuck := s.put("NORTH", north, "far", "content")
	far := s.want(stuck, "SOUTH")
	movers := []func() Progress{s.start(north), s.start(south), s.start()}
	s.satisfied(rules...)
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		waits, err := s.RuleObstacles(t.Context(), far)
		assert.NoError(c, err)
		assert.Equal(c, []string{"no mover can copy from NORTH to SOUTH: none that can write there has the folder " + north + " of NORTH"}, waits)
	}, time.Minute, 50*time.Millisecond)
	state, reason := s.state(far)
	require.Equal(t, "REPLICATING", state, reason)
	require.Equal(t, waitsOnly(t, s, far), s.obstacle(stuck, "SOUTH"))

	both := s.start(north, south)
	s.satisfied(far)
	require.EqualValues(t, 1, both().Copied)
	copied := int64(0)
	for i, stop := range movers {
		done := stop()
		require.Zero(t, done.Failed)
		require.NotZero(t, done.Copied+int64(i/2))
		copied += done.Copied
	}
	require.EqualValues(t, len(rules), copied)
}

func waitsOnly(t *testing.T, s *site, rule string) string {
	t.Helper()
	waits, err := s.RuleObstacles(t.Context(), rule)
	require.NoError(t, err)
	require.Len(t, waits, 1)
	return waits[0]
}

// A folder that is missing keeps nothing else from being done, and is used once it is there.
func TestMissingFolder(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	s.folder("TWO")
	away := filepath.Join(t.TempDir(), "away")
	s.addRSE("AWAY", "file://localhost"+away)
	var log bytes.Buffer
	s.cfg.Folders = append(s.cfg.Folders, away)
	s.cfg.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(&log, t.Output()), nil))
	file := s.put("ONE", one, "f", "content")
	waits, there := s.want(file, "AWAY"), s.want(file, "TWO")
	stop := s.start(s.cfg.Folders...)
	s.satisfied(there)
	require.Contains(t, waitsOnly(t, s, waits), "none has the folder "+away)
	require.NoError(t, os.Mkdir(away, 0o755))
	s.satisfied(waits)
	require.Equal(t, Progress{Copied: 2, Bytes: 14}, stop())
	require.Equal(t, 1, strings.Count(log.String(), "folder is missing"))
	require.Equal(t, 1, strings.Count(log.String(), "folder is back"))
}

// Sites may use the same paths: an expression says which RSEs are in a mover's folders.
func TestSamePathAtTwoSites(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	folder := s.folder("HERE")
	s.addRSE("THERE", "file://localhost"+folder)
	s.addRSE("WEB", startWebDAV(t, t.TempDir()))
	s.cfg.FolderRSEs = "HERE"
	file := s.put("THERE", folder, "f", "content")
	s.want(file, "WEB")
	require.Zero(t, s.run())
	require.Contains(t, s.obstacle(file, "WEB"), "has the folder "+folder+" of THERE")
	dark := filepath.Join(folder, "data", "dark")
	require.NoError(t, os.WriteFile(dark, nil, 0o644))
	require.NoError(t, s.Quarantine(t.Context(), "THERE", []string{"data/dark"}))
	s.cfg.Quarantined = time.Nanosecond
	require.Zero(t, s.run())
	require.FileExists(t, dark, "it is the same path at the other site")

	// With so many hosts, it cannot tell the catalogue what it can do, and gets the jobs of others.
	s.cfg.Hosts = slices.Repeat([]string{"127.0.0.1"}, maxAbilities)
	obsolete := s.put("THERE", folder, "obsolete", "content")
	s.end(s.want(obsolete, "THERE"))
	require.Zero(t, s.run())
	require.FileExists(t, filepath.Join(folder, "data", "obsolete"))
	s.cfg.FolderRSEs = "THERE"
	done := s.run()
	require.EqualValues(t, 1, done.Copied)
	require.EqualValues(t, 2, done.Deleted)
}

// The catalogue compares addresses of IPv6 with their brackets.
func TestHostsOfIPv6(t *testing.T) {
	t.Parallel()
	cfg := Config{Hosts: []string{"[::1]"}}
	require.True(t, cfg.mayUseServer("davs://[::1]:443/f"))
	require.False(t, cfg.mayUseServer("davs://[::2]:443/f"))
	cfg.Hosts = []string{"allowed.invalid"}
	require.False(t, cfg.mayUseServer("davs://[::1%25.allowed.invalid]:443/f"), "a zone is no domain")
}
