package node

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/node/backup"
)

// twoBackups makes backups of the indexes 7 and 12, and archives the log up to an index. Entry N has the time N seconds.
func twoBackups(t *testing.T, archivedTo int) (place storage.Place, older, newer string) {
	t.Helper()
	s, place, _ := newSchedule(t)
	l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(2, 1)
	s.backUpIfDue(t.Context(), time.Now())

	if archivedTo > 7 {
		l.write(archivedTo-7, 1)
		newArchive(s, l).archiveAsLeader(t.Context(), time.Now())
		s.archive = nil
	}
	l.write(12-archivedTo, 1)
	s.backUpIfDue(t.Context(), time.Now().Add(s.Interval))

	names, err := place.List(t.Context())
	require.NoError(t, err)
	made := backup.Of("01010101", names)
	require.Len(t, made, 2)
	return place, made[0].Name, made[1].Name
}

func TestRestoreToATimeSkipsNoLaterBackup(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		archivedTo int
		truncated  bool
		to         time.Time
		missing    string // if the restore must fail
		index      uint64 // if it must succeed
	}{
		"a truncated backup":                       {archivedTo: 7, truncated: true, to: time.Now(), missing: "the entries 8 to 12"},
		"a truncated backup after a short archive": {archivedTo: 9, truncated: true, to: time.Now(), missing: "the entries 10 to 12"},
		"a time between two backups":               {archivedTo: 7, to: time.Unix(10, 0), missing: "the entries 8 to 12"},
		"the archive replaces a truncated backup":  {archivedTo: 12, truncated: true, to: time.Now(), index: 12},
		"the archive reaches the time":             {archivedTo: 10, to: time.Unix(9, 0), index: 9},
		"a time after the last backup":             {archivedTo: 7, to: time.Now(), index: 12},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			place, older, newer := twoBackups(t, c.archivedTo)
			if c.truncated {
				require.NoError(t, os.Truncate(place.Locate(newer), 10))
			}
			dir := filepath.Join(t.TempDir(), "new")

			r, err := Restorer{}.RestoreTo(t.Context(), place, "", Point{Time: c.to}, dir, "n1", func(float64) {})
			if c.missing == "" {
				require.NoError(t, err)
				require.Equal(t, c.index, r.Index)
				return
			}
			require.ErrorIs(t, err, ErrNotArchived)
			require.ErrorContains(t, err, c.missing)
			require.ErrorContains(t, err, place.Locate(newer))

			// The failure has left the folder usable for the restore that the message advises.
			r, err = Restorer{}.RestoreTo(t.Context(), place, older, Point{Time: c.to}, dir, "n1", func(float64) {})
			require.NoError(t, err)
			require.EqualValues(t, c.archivedTo, r.Index)
			require.True(t, r.Ended)
		})
	}
}
