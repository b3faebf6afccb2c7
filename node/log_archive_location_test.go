package node

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

// unmount leaves an empty folder, as an unmounted share does. What is written there is gone after remount.
func unmount(t *testing.T, folder string) (remount func()) {
	share := t.TempDir() + "/share"
	require.NoError(t, os.Rename(folder, share))
	require.NoError(t, os.Mkdir(folder, 0o700))
	return func() {
		require.NoError(t, os.RemoveAll(folder))
		require.NoError(t, os.Rename(share, folder))
	}
}

func TestEmptyMountPointIsAnOutage(t *testing.T) {
	t.Parallel()
	s, place, _ := newSchedule(t)
	l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(2, 1)
	s.backUpIfDue(t.Context(), time.Now())
	a := newArchive(s, l)
	l.write(2, 1)
	a.archiveAsLeader(t.Context(), time.Now())
	s.backUpIfDue(t.Context(), time.Now())

	remount := unmount(t, place.Locate(""))
	l.write(2, 1)
	during := l.machine.AppliedIndex()
	want := digestNow(t, l.machine)
	a.archiveAsLeader(t.Context(), time.Now())
	s.backUpIfDue(t.Context(), time.Now())
	require.Contains(t, l.alarm, "mount")
	a.handOver(t.Context())
	written, err := os.ReadDir(place.Locate(""))
	require.NoError(t, err)
	require.Empty(t, written)

	l.cut(l.held)
	remount()
	a.archiveAsLeader(t.Context(), time.Now())
	got, err := restoreIndex(t, place, during)
	require.NoError(t, err)
	require.Equal(t, want, got)
	require.Empty(t, l.alarm)
	require.Zero(t, testutil.ToFloat64(a.gaps))
}

// A backup in the empty folder starts a new archive there.
func TestArchiveContinuesOnARemountedShare(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ writes, gaps int }{{1, 0}, {3, 0}, {1, 1}, {3, 1}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			s, place, _ := newSchedule(t)
			l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
			l.write(2, 1)
			s.backUpIfDue(t.Context(), time.Now())
			a := newArchive(s, l)
			write := func(times int) {
				for range times {
					l.write(2, 1)
					a.archiveAsLeader(t.Context(), time.Now())
					s.backUpIfDue(t.Context(), time.Now())
				}
			}
			write(1)
			remount := unmount(t, place.Locate(""))
			s.next = time.Time{}
			write(1 + c.writes)
			require.Empty(t, l.alarm)
			if c.gaps > 0 {
				l.cut(l.held)
			}
			remount()
			write(2)

			got, err := restoreIndex(t, place, l.machine.AppliedIndex())
			require.NoError(t, err)
			require.Equal(t, digestNow(t, l.machine), got)
			require.EqualValues(t, 1+c.gaps, testutil.ToFloat64(a.gaps), "the start in the empty folder counts too")
		})
	}
}

func TestExpiredSegmentsAreNoGap(t *testing.T) {
	t.Parallel()
	s, place, _ := newSchedule(t)
	l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(2, 1)
	s.backUpIfDue(t.Context(), time.Now())
	a := newArchive(s, l)
	l.write(3, 1)
	a.archiveAsLeader(t.Context(), time.Now())
	s.Keep = 1
	s.backUpIfDue(t.Context(), time.Now().Add(s.Interval))
	require.Equal(t, [2]uint64{}, archived(t, place))

	l.cut(l.held)
	l.write(1, 1)
	s.Keep = 2
	s.backUpIfDue(t.Context(), time.Now().Add(3*s.Interval)) // the entry between the two backups is still needed
	a.archiveAsLeader(t.Context(), time.Now())
	require.Equal(t, [2]uint64{11, 11}, archived(t, place))
	require.Zero(t, testutil.ToFloat64(a.gaps))
	require.Empty(t, l.alarm)
}

func TestShareReturnsBeforeTheFirstSegment(t *testing.T) {
	t.Parallel()
	s, place, _ := newSchedule(t)
	l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(2, 1)
	s.backUpIfDue(t.Context(), time.Now())

	remount := unmount(t, place.Locate(""))
	l.write(2, 1)
	a := newArchive(s, l)
	a.archiveAsLeader(t.Context(), time.Now())
	s.backUpIfDue(t.Context(), time.Now().Add(s.Interval/2))
	remount()
	l.write(2, 1)
	require.ErrorContains(t, a.finish(t.Context()), "changed", "a stopping node must warn")

	a.archiveAsLeader(t.Context(), time.Now())
	got, err := restoreIndex(t, place, l.machine.AppliedIndex())
	require.NoError(t, err)
	require.Equal(t, digestNow(t, l.machine), got)

	s.backUpIfDue(t.Context(), time.Now().Add(s.Interval))
	backups, err := filepath.Glob(filepath.Join(place.Locate(""), "*.backup"))
	require.NoError(t, err)
	require.Len(t, backups, 2, "the hidden backup must not delay the next")
}
