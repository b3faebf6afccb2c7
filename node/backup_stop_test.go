package node

import (
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

func TestStopFinishesArchive(t *testing.T) {
	t.Parallel()
	s, place, _ := newSchedule(t)
	l := &keptLog{t: t, machine: s.source.machine, entries: map[uint64]*raft.Log{}}
	l.write(2, 1) // 6 and 7
	s.backUpIfDue(t.Context(), time.Now())
	l.write(3, 1)
	leader := newArchive(s, l)
	leader.interval = time.Hour
	leader.archiveAsLeader(t.Context(), time.Now())
	require.Zero(t, archived(t, place))
	require.NoError(t, leader.finish(t.Context()))
	require.Equal(t, [2]uint64{8, 10}, archived(t, place))

	l.write(2, 1)
	require.NoError(t, newArchive(s, l).finish(t.Context()), "a follower")
	digest, err := restoreIndex(t, place, 12)
	require.NoError(t, err)
	require.Equal(t, digestNow(t, l.machine), digest)

	l.write(3, 1)
	l.cut(14)
	require.NoError(t, newArchive(s, l).finish(t.Context()))
	require.Equal(t, [2]uint64{8, 12}, archived(t, place), "a follower has begun a gap")
}

// hangingPlace ignores its context, as a folder on a hard NFS mount does.
type hangingPlace struct {
	storage.Place
	thaw chan struct{}
}

func (p hangingPlace) List(context.Context) ([]string, error) {
	<-p.thaw
	return nil, io.ErrUnexpectedEOF
}

// alarmedLog sends the alarms of the archive to a channel.
type alarmedLog struct {
	*keptLog
	alarms chan string
}

func (l alarmedLog) ArchiveAlarm(message string) { l.alarms <- message }

func TestHangingFolderRaisesAlarmsAndLetsNodeStop(t *testing.T) {
	s, place, _ := newSchedule(t)
	synctest.Test(t, func(t *testing.T) {
		l := alarmedLog{&keptLog{t: t, machine: s.source.machine}, make(chan string, 4)}
		thaw := make(chan struct{})
		defer close(thaw)
		s.place, s.alarm = hangingPlace{place, thaw}, l.ArchiveAlarm
		a := newArchive(s, l.keptLog)
		a.source = l
		s.running.Go(func() { a.archiveAsLeader(t.Context(), time.Now()) })
		require.Contains(t, <-l.alarms, "archiving the log")
		s.running.Go(func() { s.backUpIfDue(t.Context(), time.Now()) })
		require.Contains(t, <-l.alarms, "listing the backups")

		began := time.Now()
		(&Node{scheduled: s, logger: s.log}).stopBackups(t.Context())
		require.Equal(t, backupStopTime, time.Since(began))
	})
}
