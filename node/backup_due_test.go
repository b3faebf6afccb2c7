package node

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// badPlace is a place whose files can be read back changed.
type badPlace struct {
	storage.Place
	bad bool
}

func (p *badPlace) Open(ctx context.Context, name string) (io.ReadCloser, error) {
	file, err := p.Place.Open(ctx, name)
	if err != nil || !p.bad {
		return file, err
	}
	b, err := io.ReadAll(file)
	b[len(b)/2] ^= 1
	return io.NopCloser(bytes.NewReader(b)), errors.Join(err, file.Close())
}

// newSchedule returns a schedule of daily backups of a small state. alarm is the last one it raised.
func newSchedule(t *testing.T) (s *scheduledBackups, place *badPlace, alarm *string) {
	t.Helper()
	m, err := fsm.Open(fsm.Config{Dir: filepath.Join(t.TempDir(), "state")})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, m.Close()) })
	genesis, err := proto.Marshal(&command.Genesis{
		ClusterId: bytes.Repeat([]byte{1}, 16), RootIdentity: "ddmlab", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32),
		Schema: kv.SchemaVersion,
	})
	require.NoError(t, err)
	data, err := command.EncodeEntry(command.Entry{Time: 1, Commands: []command.Command{{Type: command.TypeGenesis, Payload: genesis}}})
	require.NoError(t, err)
	m.Apply(&raft.Log{Index: 5, Term: 1, Type: raft.LogCommand, Data: data})
	folder, err := storage.Open(t.TempDir(), storage.S3{})
	require.NoError(t, err)
	place, alarm = &badPlace{Place: folder}, new(string)
	return &scheduledBackups{
		BackupSchedule: BackupSchedule{To: "there", Interval: 24 * time.Hour, Keep: 2}, place: place,
		source: &backupSource{machine: m, node: "n1", made: func(time.Time) {}}, log: slog.New(slog.DiscardHandler), metrics: newBackupMetrics(),
		alarm: func(message string) { *alarm = message },
	}, place, alarm
}

// A backup that is damaged when it is read back does not count as the latest one, here or on the
// next leader.
func TestDamagedBackupIsMadeAgain(t *testing.T) {
	t.Parallel()
	s, place, alarm := newSchedule(t)
	now := time.Now()
	place.bad = true
	s.backUpIfDue(t.Context(), now)
	require.Contains(t, *alarm, "damaged")
	names, err := place.List(t.Context())
	require.NoError(t, err)
	require.Empty(t, names)

	place.bad = false
	s.backUpIfDue(t.Context(), now.Add(s.Interval/backupChecks))
	require.Empty(t, *alarm)
	names, err = place.List(t.Context())
	require.NoError(t, err)
	require.Len(t, names, 1)
}

// A backup that a node with a wrong clock has dated years ahead does not hold up the next ones.
func TestBackupFromTheFuture(t *testing.T) {
	s, place, _ := newSchedule(t)
	future := "dapple-01010101-20990101T000000Z-4.backup"
	require.NoError(t, place.Put(t.Context(), future, func(io.Writer) error { return nil }))
	now := time.Now()
	for range 2 { // the second time, nothing is due
		s.backUpIfDue(t.Context(), now)
		names, err := place.List(t.Context())
		require.NoError(t, err)
		require.Len(t, names, 2, strings.Join(names, " "))
	}
}

func TestNewLeaderAlarmsOnceABackupIsDue(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for name, c := range map[string]struct {
		last  time.Time
		quiet time.Duration
	}{
		"recent": {now.Add(-time.Hour), 23 * time.Hour}, "old": {now.Add(-25 * time.Hour), 0}, "none": {}, "future": {now.Add(time.Hour), 0},
	} {
		s, place, alarm := newSchedule(t)
		require.NoError(t, os.Remove(place.Locate("")))
		s.beginLeading(c.last, now)
		if c.quiet > 0 {
			s.backUpIfDue(t.Context(), now)
			s.backUpIfDue(t.Context(), now.Add(c.quiet-time.Second))
			require.Empty(t, *alarm, name)
		}
		s.backUpIfDue(t.Context(), now.Add(c.quiet))
		require.Contains(t, *alarm, "does not exist", name)
	}
}

// The last reported backup may have gone elsewhere, so it excuses no failure at a location that has none.
func TestReportedBackupHidesNoFailedBackup(t *testing.T) {
	t.Parallel()
	s, place, alarm := newSchedule(t)
	place.bad = true
	s.beginLeading(time.Now(), time.Now())
	s.backUpIfDue(t.Context(), time.Now())
	require.Contains(t, *alarm, "damaged")
}
