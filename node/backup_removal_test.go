package node

import (
	"io"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestScheduleRemovesOnlyItsOwnBackups(t *testing.T) {
	t.Parallel()
	s, place, alarm := newSchedule(t)
	ctx, l := t.Context(), &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}

	manual, err := s.source.Begin(ctx) // at index 5
	require.NoError(t, err)
	require.NoError(t, place.Put(ctx, manual.Name(), func(w io.Writer) error { return manual.Write(ctx, w) }))
	require.NoError(t, manual.Close())

	const (
		ofEarlierRelease = "dapple-01010101-20200101T000000Z-4.backup"
		ofOtherCluster   = "dapple-02020202-20200101T000000Z-4-scheduled.backup"
		logAfterThem     = "dapple-01010101-000000000005-000000000006.log"
		logBeforeThem    = "dapple-01010101-000000000002-000000000004.log"
	)
	for _, name := range []string{ofEarlierRelease, ofOtherCluster, logAfterThem, logBeforeThem} {
		require.NoError(t, place.Put(ctx, name, func(io.Writer) error { return nil }))
	}

	now := time.Now()
	backUp := func() []string {
		l.write(1, 1)
		now = now.Add(2 * s.Interval)
		s.backUpIfDue(ctx, now)
		require.Empty(t, *alarm)

		names, err := place.List(ctx)
		require.NoError(t, err)
		return names
	}
	for range s.Keep + 1 {
		backUp()
	}

	names, others := backUp(), []string{manual.Name(), ofEarlierRelease, ofOtherCluster, logAfterThem}
	require.Subset(t, names, others)
	require.Len(t, names, len(others)+s.Keep)

	// A restore finds both kinds.
	names = slices.DeleteFunc(names, func(name string) bool { return name == ofOtherCluster })
	for _, index := range []uint64{5, 9} {
		chosen, err := chooseBackup(ctx, place, names, "", Point{Index: index})
		require.NoError(t, err)
		require.Equal(t, index, chosen.header.Index)
	}

	require.NoError(t, place.Delete(ctx, manual.Name()))
	require.NoError(t, place.Delete(ctx, ofEarlierRelease))
	require.NotContains(t, backUp(), logAfterThem)
}
