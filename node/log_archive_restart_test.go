package node

import (
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testlog"
)

// succession is a leader's schedule and archive, and a follower that can take both over.
type succession struct {
	t        *testing.T
	s        *scheduledBackups
	l        *keptLog
	a        *logArchive
	log      *testlog.Buffer
	folder   string
	follower *logArchive
}

func newSuccession(t *testing.T) *succession {
	t.Helper()
	s, place, _ := newSchedule(t)
	c := &succession{t: t, s: s, log: &testlog.Buffer{}, folder: place.Locate("")}
	s.log = slog.New(slog.NewTextHandler(c.log, nil))
	c.l = &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}, held: wholeLog}
	c.follower = newArchive(s, c.l)
	c.a = newArchive(s, c.l)
	c.l.write(2, 1)
	return c
}

func (c *succession) backUp() { c.s.backUpIfDue(c.t.Context(), time.Now()) }

func (c *succession) archive() {
	c.l.write(2, 1)
	c.a.archiveAsLeader(c.t.Context(), time.Now())
}

// changeLeader lets the follower learn the leader's hold, and then lead.
func (c *succession) changeLeader(leaderHold uint64) {
	c.l.leaderHold, c.l.leaderTerm = leaderHold, 1
	c.follower.follow(c.t.Context(), time.Now())
	c.follower.patient = time.Time{}
	c.a, c.s.archive, c.s.next = c.follower, c.follower, time.Time{}
}

func (c *succession) requireRestarts(count int) {
	c.t.Helper()
	require.EqualValues(c.t, count, testutil.ToFloat64(c.a.gaps))
	require.Equal(c.t, count, strings.Count(c.log.String(), "level=ERROR"), c.log.String())
}

func TestArchiveThatStartsAgainCountsAGap(t *testing.T) {
	t.Parallel()
	for name, next := range map[string]func(*succession){
		"a new leader archives first":    func(c *succession) { c.changeLeader(c.l.held); c.archive() },
		"a new leader backs up first":    func(c *succession) { c.changeLeader(c.l.held); c.backUp() },
		"the leader's backup falls due":  func(c *succession) { c.archive(); c.s.next = time.Time{}; c.backUp() },
		"an idle new leader looks first": func(c *succession) { c.changeLeader(c.l.held); c.a.archiveAsLeader(c.t.Context(), time.Now()) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newSuccession(t)
			c.backUp()
			c.archive()
			unmount(t, c.folder)
			next(c)
			c.requireRestarts(1)
			for range 2 {
				c.backUp()
				c.archive()
			}
			c.requireRestarts(1)
			got, err := restoreIndex(t, c.s.place, c.l.machine.AppliedIndex())
			require.NoError(t, err)
			require.Equal(t, digestNow(t, c.l.machine), got)
		})
	}
}

func TestMissingFolderStaysAnOutage(t *testing.T) {
	t.Parallel()
	c := newSuccession(t)
	c.backUp()
	c.archive()
	end := c.l.held
	require.NoError(t, os.RemoveAll(c.folder))
	c.changeLeader(end)
	c.archive()
	c.backUp()
	require.Contains(t, c.l.alarm, "mount its share")
	require.NotContains(t, c.l.alarm+c.log.String(), "create")
	require.Equal(t, end, c.l.held)
	c.requireRestarts(0)

	require.NoError(t, os.Mkdir(c.folder, 0o700))
	c.archive()
	c.requireRestarts(1)
}

func TestNewLeaderOfAnIntactArchiveCountsNoGap(t *testing.T) {
	t.Parallel()
	for name, before := range map[string]func(*succession){
		"nothing is stored yet": func(c *succession) {
			c.a.archiveAsLeader(c.t.Context(), time.Now())
			c.changeLeader(c.l.held)
		},
		"the last leader had no archive": func(c *succession) {
			c.backUp()
			c.l.write(2, 1)
			c.follower.mark = c.l.machine.AppliedIndex()
			c.changeLeader(0)
		},
		"all segments have expired": func(c *succession) {
			c.backUp()
			c.archive()
			c.s.Keep = 1
			c.s.backUpIfDue(c.t.Context(), time.Now().Add(c.s.Interval))
			require.Equal(c.t, [2]uint64{}, archived(c.t, c.s.place))
			c.changeLeader(c.l.held)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newSuccession(t)
			before(c)
			c.archive()
			c.backUp()
			c.requireRestarts(0)
		})
	}
}
