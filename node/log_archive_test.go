package node

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/node/backup"
	"github.com/dapple-catalogue/dapple/node/backup/segment"
)

// keptLog is the log of a leader whose entries have all been applied.
type keptLog struct {
	t       *testing.T
	machine *fsm.Machine
	entries map[uint64]*raft.Log
	held    uint64
	alarm   string

	appended               time.Time // of new entries
	leaderHold, leaderTerm uint64
}

// write appends and applies n entries.
func (l *keptLog) write(n int, term uint64) {
	l.t.Helper()
	for range n {
		payload, err := proto.Marshal(&command.TermStart{Leader: "n1"})
		require.NoError(l.t, err)
		index := l.machine.AppliedIndex() + 1
		data, err := command.EncodeEntry(command.Entry{Time: int64(index) * 1e6, Commands: []command.Command{{Type: command.TypeTermStart, Payload: payload}}})
		require.NoError(l.t, err)
		l.entries[index] = &raft.Log{Index: index, Term: term, Type: raft.LogCommand, Data: data, AppendedAt: l.appended}
		l.machine.Apply(l.entries[index])
		require.NoError(l.t, l.machine.Err())
	}
}

// cut removes the entries before an index.
func (l *keptLog) cut(before uint64) {
	for index := range l.entries {
		if index < before {
			delete(l.entries, index)
		}
	}
}

func (l *keptLog) ReadLog(from uint64, visit func(*raft.Log) bool) error {
	for index := from; index <= l.machine.AppliedIndex(); index++ {
		entry, found := l.entries[index]
		if !found {
			return raft.ErrLogNotFound
		}
		if !visit(entry) {
			return nil
		}
	}
	return nil
}

func (l *keptLog) Ready(context.Context) error { return nil }

func (l *keptLog) HoldLog(from uint64) { l.held = from }

func (l *keptLog) LeaderHold() (from, term uint64) { return l.leaderHold, l.leaderTerm }

func (l *keptLog) ArchiveAlarm(message string) { l.alarm = message }

// newArchive returns an archive beside the backups of a schedule, as a node that begins to lead has it.
func newArchive(s *scheduledBackups, l *keptLog) *logArchive {
	a := &logArchive{
		interval: time.Nanosecond, place: s.place, source: l, machine: l.machine, node: "n1", log: s.log,
		gaps: prometheus.NewCounter(prometheus.CounterOpts{Name: "gaps"}), failed: func() bool { return false },
	}
	s.archive = a
	return a
}

// archived returns the first and the last entry of the archive without a gap.
func archived(t *testing.T, place storage.Place) [2]uint64 {
	t.Helper()
	names, err := place.List(t.Context())
	require.NoError(t, err)
	first, last := segment.Chain(segment.Of("01010101", names))
	return [2]uint64{first, last}
}

// restoreIndex restores a state and returns its digest.
func restoreIndex(t *testing.T, place storage.Place, index uint64) (string, error) {
	t.Helper()
	r, err := Restorer{}.RestoreTo(t.Context(), place, "", Point{Index: index}, filepath.Join(t.TempDir(), "new"), "n1", func(float64) {})
	return r.Digest, err
}

// digestNow returns the digest of the state.
func digestNow(t *testing.T, m *fsm.Machine) string {
	t.Helper()
	v, err := m.View()
	require.NoError(t, err)
	digest, err := fsm.Digest(t.Context(), v)
	require.NoError(t, errors.Join(err, v.Close()))
	return digest
}

// The archive continues the latest backup. A new leader resumes where the last one stopped, even if
// that one wrote more in the end, and the log is kept until it is archived.
func TestNewLeaderContinuesArchive(t *testing.T) {
	t.Parallel()
	s, place, _ := newSchedule(t)
	l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(2, 1) // 6 and 7
	s.backUpIfDue(t.Context(), time.Now())
	l.write(3, 1)
	first := newArchive(s, l)
	first.archiveAsLeader(t.Context(), time.Now())
	require.Equal(t, [2]uint64{8, 10}, archived(t, place))
	require.EqualValues(t, 10, l.held)

	l.write(2, 2)
	second := newArchive(s, l)
	second.archiveAsLeader(t.Context(), time.Now())
	l.write(2, 2)
	want, index := digestNow(t, l.machine), l.machine.AppliedIndex()
	first.archiveAsLeader(t.Context(), time.Now()) // it does not know yet that it is deposed
	l.write(1, 2)
	second.archiveAsLeader(t.Context(), time.Now())
	require.Equal(t, [2]uint64{8, 15}, archived(t, place))
	require.Zero(t, testutil.ToFloat64(second.gaps))
	got, err := restoreIndex(t, place, index)
	require.NoError(t, err)
	require.Equal(t, want, got)
	_, err = restoreIndex(t, place, 16)
	require.ErrorIs(t, err, ErrNotArchived)
	require.ErrorContains(t, err, "it ends at index 15")
	_, err = restoreIndex(t, place, 6)
	require.ErrorIs(t, err, ErrNotArchived)
	require.ErrorContains(t, err, "is after index 6")

	// The backups that stay bound the archive.
	s.Keep = 1
	s.backUpIfDue(t.Context(), time.Now().Add(s.Interval))
	require.Equal(t, [2]uint64{}, archived(t, place))
	l.write(1, 2)
	newArchive(s, l).archiveAsLeader(t.Context(), time.Now())
	require.Equal(t, [2]uint64{16, 16}, archived(t, place))
}

// Entries that the cluster has lost stay in the archive of a leader that had them, and no restore applies
// them. A damaged segment is skipped in the same way: the leader archives its entries again.
func TestLostAndDamagedEntriesAreNotRestored(t *testing.T) {
	t.Parallel()
	for name, write := range map[string]func(io.Writer, segment.Header) error{
		"lost": func(w io.Writer, h segment.Header) error {
			return segment.Write(w, h, []segment.Entry{{Term: 5}, {Term: 5}, {Term: 5}})
		},
		"damaged": func(w io.Writer, _ segment.Header) error {
			_, err := w.Write([]byte("nothing of the kind"))
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, place, _ := newSchedule(t)
			l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
			l.write(2, 1)
			s.backUpIfDue(t.Context(), time.Now())
			l.write(3, 1)
			a := newArchive(s, l)
			a.archiveAsLeader(t.Context(), time.Now())
			last := a.header
			last.First, last.Last, last.Before = 11, 13, 5
			require.NoError(t, place.Put(t.Context(), segment.Name(&last), func(w io.Writer) error { return write(w, last) }))
			l.write(5, 2)
			a = newArchive(s, l)
			a.archiveAsLeader(t.Context(), time.Now())
			require.Zero(t, testutil.ToFloat64(a.gaps), "all is archived again, from the backup on")
			got, err := restoreIndex(t, place, 15)
			require.NoError(t, err)
			require.Equal(t, digestNow(t, l.machine), got)
		})
	}
}

// If the log was cut before it was archived, a new backup is made at once, and the states that are lost
// are named.
func TestGapInTheArchive(t *testing.T) {
	t.Parallel()
	s, place, _ := newSchedule(t)
	l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(2, 1)
	now := time.Now()
	s.backUpIfDue(t.Context(), now)
	l.write(3, 1)
	a := newArchive(s, l)
	a.archiveAsLeader(t.Context(), now)
	l.write(5, 1) // 11 to 15
	l.cut(13)
	a.archiveAsLeader(t.Context(), now) // finds that the next entry is gone
	a.retry = time.Time{}
	a.archiveAsLeader(t.Context(), now)
	require.EqualValues(t, 1, testutil.ToFloat64(a.gaps))
	require.EqualValues(t, 15, a.minBackupIndex())
	l.write(3, 1)
	s.backUpIfDue(t.Context(), now.Add(time.Minute)) // the next backup is not due for a day
	l.write(2, 1)
	want, index := digestNow(t, l.machine), l.machine.AppliedIndex()
	a.archiveAsLeader(t.Context(), now)
	require.Equal(t, [2]uint64{16, index}, archived(t, place))

	got, err := restoreIndex(t, place, index)
	require.NoError(t, err)
	require.Equal(t, want, got)
	_, err = restoreIndex(t, place, 12)
	require.ErrorContains(t, err, "the entries 11 to 15 are missing")
	r, err := Restorer{}.RestoreTo(t.Context(), place, "", Point{Time: time.Unix(9, 0)}, filepath.Join(t.TempDir(), "new"), "n1", func(float64) {})
	require.NoError(t, err)
	require.EqualValues(t, 9, r.Index)
	require.False(t, r.Ended)
	r, err = Restorer{}.RestoreTo(t.Context(), place, "", Point{Time: time.Now()}, filepath.Join(t.TempDir(), "new"), "n1", func(float64) {})
	require.NoError(t, err)
	require.Equal(t, index, r.Index)
	require.True(t, r.Ended, "what was written later is unknown")
	_, err = Restorer{}.RestoreTo(t.Context(), place, "", Point{Time: time.Unix(12, 0)}, filepath.Join(t.TempDir(), "new"), "n1", func(float64) {})
	require.ErrorContains(t, err, "the entries 11 to 15 are missing")
}

// fullPlace is a place that takes nothing.
type fullPlace struct {
	storage.Place
	full bool
}

func (p *fullPlace) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	if p.full {
		return errors.New("no room")
	}
	return p.Place.Put(ctx, name, write)
}

// If the archive cannot be written, the leader raises an alarm, keeps the log, and later continues
// without a gap.
func TestArchiveIsLate(t *testing.T) {
	t.Parallel()
	s, place, _ := newSchedule(t)
	l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(1, 1)
	s.backUpIfDue(t.Context(), time.Now())
	a := newArchive(s, l)
	broken := &fullPlace{Place: place, full: true}
	a.place = broken
	l.write(3, 1)
	a.archiveAsLeader(t.Context(), time.Now())
	require.Contains(t, l.alarm, "no room")
	require.EqualValues(t, 6, l.held)
	require.NotZero(t, a.lag())
	broken.full = false
	l.write(1, 1)
	a.archiveAsLeader(t.Context(), time.Now().Add(time.Second))
	require.Empty(t, l.alarm)
	require.Zero(t, a.lag())
	require.Equal(t, [2]uint64{7, 10}, archived(t, place))
}

func TestRestoreAmongTwoClustersNamesAUsableBackup(t *testing.T) {
	t.Parallel()
	s, place, _ := newSchedule(t)
	l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(2, 1) // 6 and 7
	s.backUpIfDue(t.Context(), time.Now())
	l.write(3, 1)
	s.backUpIfDue(t.Context(), time.Now().Add(s.Interval))
	names, err := place.List(t.Context())
	require.NoError(t, err)
	own := backup.Of("01010101", names)
	require.Len(t, own, 2)

	names = append(names, strings.Replace(own[0].Name, "01010101", "02020202", 1))
	_, err = chooseBackup(t.Context(), place, names, "", Point{Index: 8})
	require.ErrorContains(t, err, "the newest are "+place.Locate(own[0].Name)+", none of 02020202")
}
