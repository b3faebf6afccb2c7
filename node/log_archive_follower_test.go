package node

import (
	"context"
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// archivedUpTo10 returns a log whose entries 8 to 10 are archived after a backup. start returns the archive of a
// node that starts with a log, and has an interval of one hour.
func archivedUpTo10(t *testing.T) (l *keptLog, start func(*keptLog) *logArchive) {
	t.Helper()
	s, _, _ := newSchedule(t)
	l = &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(2, 1)
	s.backUpIfDue(t.Context(), time.Now())
	l.write(3, 1)
	newArchive(s, l).archiveAsLeader(t.Context(), time.Now())
	return l, func(own *keptLog) *logArchive {
		a := newArchive(s, own)
		a.interval = time.Hour
		a.hold(wholeLog)
		return a
	}
}

func TestFollowerHoldsTheLog(t *testing.T) {
	t.Parallel()
	l, start := archivedUpTo10(t)
	a, now := start(l), time.Now()
	a.place = &fullPlace{Place: a.place, full: true}
	for _, step := range []struct {
		why             string
		hours           time.Duration
		end, term, held uint64
	}{
		{"no leader yet", 9, 0, 0, wholeLog},
		{"the leader reports the end", 9, 10, 1, 10},
		{"the archive stands still", 9, 10, 1, 10},
		{"no leader", 9, 0, 0, 10},
		{"the leader does not know the end", 9, wholeLog, 2, 10},
		{"a leader of an earlier version, at index 16", 9, 0, 3, 10},
		{"two intervals later", 2, 0, 3, 10},
		{"three intervals later", 1, 0, 3, 16},
		{"the next leader reports the end", 0, 12, 4, 12},
	} {
		l.write(1, 1)
		l.leaderHold, l.leaderTerm, now = step.end, step.term, now.Add(step.hours*time.Hour)
		a.follow(t.Context(), now)
		require.Equal(t, step.held, l.held, step.why)
	}
}

func TestLagIsTheAgeOfTheOldestEntry(t *testing.T) {
	t.Parallel()
	for age, lag := range map[time.Duration]time.Duration{40 * time.Minute: 40 * time.Minute, -24 * time.Hour: 0} {
		l, start := archivedUpTo10(t)
		l.write(1, 1)
		synctest.Test(t, func(t *testing.T) {
			l.entries[11].AppendedAt = time.Now().Add(-age)
			a := start(l)
			a.place = &hookedPlace{a.place, func(context.Context) error { return io.ErrClosedPipe }}
			a.archiveAsLeader(t.Context(), time.Now())
			require.Equal(t, lag, a.lag())
			time.Sleep(a.interval - lag - 2*time.Second)
			require.NoError(t, a.writeDueSegments(t.Context(), time.Now()))
			time.Sleep(time.Second)
			require.ErrorIs(t, a.writeDueSegments(t.Context(), time.Now()), io.ErrClosedPipe, "the next check would be too late")
		})
	}
}

// A new leader does not take a missing folder for an empty archive, and knows at once how late the archive is.
func TestNewLeaderDuringAnOutage(t *testing.T) {
	t.Parallel()
	l, start := archivedUpTo10(t)
	l.appended, l.leaderHold, l.leaderTerm = time.Now().Add(-6*time.Hour), 10, 1
	l.write(3, 1)
	a := start(l)
	folder := a.place.Locate("")
	require.NoError(t, os.Rename(folder, folder+".away"))
	a.follow(t.Context(), time.Now())
	a.archiveAsLeader(t.Context(), time.Now())
	require.Contains(t, l.alarm, "the log of the last 6h")
	require.EqualValues(t, 10, l.held)

	require.NoError(t, os.Rename(folder+".away", folder))
	a.archiveAsLeader(t.Context(), time.Now().Add(archiveRetry))
	require.Equal(t, [2]uint64{8, 13}, archived(t, a.place))
	require.Empty(t, l.alarm)
}

// A leader that has received a snapshot in place of unarchived entries relies on the other nodes.
func TestOthersArchiveEntriesThatTheLeaderLacks(t *testing.T) {
	t.Parallel()
	for other, want := range map[string]struct{ last, gaps uint64 }{"leader": {13, 0}, "follower": {13, 0}, "failed leader": {10, 1}} {
		l, start := archivedUpTo10(t)
		l.leaderHold, l.leaderTerm = 10, 1
		l.write(3, 1)
		a := start(l)
		if other == "follower" {
			a.follow(t.Context(), time.Now())
		} else {
			a.archiveAsLeader(t.Context(), time.Now())
		}
		a.failed = func() bool { return other == "failed leader" }
		next := start(&keptLog{t: t, machine: l.machine, entries: map[uint64]*raft.Log{13: l.entries[13]}})
		now := time.Now()
		next.follow(t.Context(), now)
		next.archiveAsLeader(t.Context(), now)
		require.Equal(t, [2]uint64{8, 10}, archived(t, a.place), other)

		l.leaderTerm = 2
		a.follow(t.Context(), time.Now())
		next.archiveAsLeader(t.Context(), time.Now().Add(gapPatience))
		require.Equal(t, [2]uint64{8, want.last}, archived(t, a.place), other)
		require.EqualValues(t, want.gaps, testutil.ToFloat64(next.gaps), other)
	}
}

// hookedPlace calls a function before it stores a file.
type hookedPlace struct {
	storage.Place
	before func(context.Context) error
}

func (p *hookedPlace) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	if err := p.before(ctx); err != nil {
		return err
	}
	return p.Place.Put(ctx, name, write)
}

func TestHandOverHasAFixedEndAndADeadline(t *testing.T) {
	t.Parallel()
	l, start := archivedUpTo10(t)
	l.write(1, 1)
	a := start(l)
	place := &hookedPlace{a.place, func(context.Context) error { l.write(1, 2); return nil }}
	a.place = place
	a.handOver(t.Context())
	require.Equal(t, [2]uint64{8, 11}, archived(t, place))

	place.before = func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		a.follow(t.Context(), began)
		require.Equal(t, handOverTime, time.Since(began))
	})
	require.EqualValues(t, 11, l.held)
}

func TestGapBeforeTheFirstSegmentIsCounted(t *testing.T) {
	t.Parallel()
	s, _, _ := newSchedule(t)
	l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(2, 1)
	s.backUpIfDue(t.Context(), time.Now())
	a := newArchive(s, l)
	a.archiveAsLeader(t.Context(), time.Now())
	l.write(5, 1)
	l.cut(10)
	a.archiveAsLeader(t.Context(), time.Now())
	a.archiveAsLeader(t.Context(), time.Now().Add(archiveRetry))
	require.EqualValues(t, 1, testutil.ToFloat64(a.gaps))
}
