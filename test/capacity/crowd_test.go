package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/testkit/testrun"
)

func TestCrowd(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts real processes")
	}
	dir := t.TempDir()
	binary, err := testrun.Program(dir)
	require.NoError(t, err)
	c := &crowdCmd{
		common:      common{Binary: binary, Dir: dir, JSON: filepath.Join(dir, "report.json"), Serve: []string{"--stop-delay=0s"}},
		Connections: 20, Followers: 70, Changes: 40, Duration: time.Second,
	}
	require.NoError(t, c.Validate())
	require.NoError(t, c.Run(t.Context()))
	var report crowdReport
	require.NoError(t, readReportFile(c.JSON, &report))
	require.EqualValues(t, 20, report.Connections.Lookups.Count)
	require.Positive(t, report.Connections.Cost.RSS)
	require.EqualValues(t, 70*40, report.Followers.Delivery.Count)
	require.Zero(t, report.Followers.Missed)
}

// A feed with a gap, a repetition or an early end is an error. Heartbeats do not count.
func TestDeliveriesAreChecked(t *testing.T) {
	follow := func(d *deliveries, revisions ...int) error {
		var feed strings.Builder
		for _, revision := range revisions {
			fmt.Fprintf(&feed, `{"revision":%d,"time":"2026-01-01T10:00:00.000000Z"}`+"\n"+`{"kind":"heartbeat"}`+"\n", revision)
		}
		return d.follow(strings.NewReader(feed.String()), 3)
	}
	d := &deliveries{late: newHistogram()}
	require.NoError(t, follow(d, 1, 2, 4))
	require.NoError(t, follow(d, 1, 2, 4))
	require.EqualValues(t, 6, d.late.TotalCount())
	require.ErrorContains(t, follow(d, 1, 4, 5), "change 2 differs between followers")
	require.ErrorContains(t, follow(d, 1, 2), "a feed ended after 2 of 3 changes")
	require.ErrorContains(t, follow(&deliveries{late: newHistogram()}, 1, 1, 2), "revision 1 came after 1")
}
