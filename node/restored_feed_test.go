package node_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// No position that a reader got from an earlier cluster is valid after a restore or a recovery, however much the new
// cluster writes. That includes a cluster that was itself restored from the same backup.
func TestEarlierPositionsOfTheFeedAreGone(t *testing.T) {
	t.Parallel()
	one := testcluster.Start(t, 1)
	c := &client{t: t, base: one.URLs()[0]}
	c.login()
	var positions []uint64
	write := func(scope string) {
		c.must(http.MethodPost, "/accounts/root/scopes/"+scope, nil)
		var heartbeat struct{ Revision uint64 }
		require.NoError(t, json.Unmarshal([]byte(c.must(http.MethodGet, "/changes?follow=false", nil)), &heartbeat))
		positions = append(positions, heartbeat.Revision)
	}
	write("before")
	backup := c.must(http.MethodGet, "/cluster/backup", nil)
	write("lost")

	var dir string
	restore := func() {
		dir = filepath.Join(t.TempDir(), "new")
		_, err := node.Restorer{}.Restore(t.Context(), strings.NewReader(backup), dir, "node1")
		require.NoError(t, err)
	}
	recoverFolder := func() {
		_, err := node.Recover(t.Context(), dir, false)
		require.NoError(t, err)
	}
	for round, refound := range []func(){restore, restore, recoverFolder} {
		one.StopNode(0)
		refound()
		one.Configure(0, func(cfg *node.Config) { cfg.DataDir = dir })
		one.StartNode(0)
		one.WaitReady()
		c.login()
		earlier := positions
		for i := range 3 {
			write(fmt.Sprint("new", round, "-", i))
		}
		for _, since := range earlier {
			require.Equal(t, http.StatusGone, c.status(http.MethodGet, fmt.Sprint("/changes?follow=false&since=", since), nil), "round %d", round)
		}
		events := c.must(http.MethodGet, "/changes?follow=false&since=0&kind=scope", nil)
		require.Equal(t, 3, strings.Count(events, "scope.added"), events)
		require.Equal(t, 3, strings.Count(events, fmt.Sprint(`"new`, round)), events)
	}
}

func TestRestoreRefusesAClockBeforeTheLastWrite(t *testing.T) {
	t.Parallel()
	c := &client{t: t, base: testcluster.Start(t, 1).URLs()[0]}
	c.login()
	backup, dir := c.must(http.MethodGet, "/cluster/backup", nil), t.TempDir()
	restoreWith := func(offset time.Duration) error {
		restorer := node.Restorer{Now: func() time.Time { return time.Now().Add(offset) }}
		_, err := restorer.Restore(t.Context(), strings.NewReader(backup), dir, "node1")
		return err
	}
	require.ErrorIs(t, restoreWith(-365*24*time.Hour), node.ErrClockBehind)
	require.NoError(t, restoreWith(-30*time.Second), "the refusal has left the folder empty, and clocks may differ a little")
}
