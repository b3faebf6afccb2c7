package mover

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// A disk that does not answer keeps no worker, and the mover can end.
func TestHangingDiskKeepsNoWorker(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.cfg.Parallel, s.cfg.Lease = 1, 3*time.Second // renewed every second
	one, three := s.folder("ONE"), s.folder("THREE")
	s.folder("TWO")
	s.folder("FOUR")
	id := s.want(s.put("ONE", one, "hangs", "content"), "TWO")
	s.want(s.put("THREE", three, "works", "content"), "FOUR")
	pipe := filepath.Join(one, "data", "hangs") // who reads it waits for a writer
	require.NoError(t, os.Remove(pipe))
	require.NoError(t, syscall.Mkfifo(pipe, 0o644))

	m, err := New(s.cfg)
	require.NoError(t, err)
	m.hangs = func(files ...storage.Replica) bool {
		hanging, err := m.replicas.Find([]string{"file://localhost" + pipe})
		return err == nil && storage.SameFile(files[0], hanging)
	}
	ended := make(chan error, 1)
	go func() { ended <- m.Run(t.Context()) }()
	var writer *os.File
	require.Eventually(t, func() bool { // it can be opened once the mover reads
		writer, err = os.OpenFile(pipe, os.O_WRONLY|syscall.O_NONBLOCK, 0)
		return err == nil
	}, time.Minute, 5*time.Millisecond)
	s.end(id) // so the lease is lost
	require.NoError(t, <-ended)
	require.Equal(t, []int64{1, 1}, []int64{m.Progress().Copied, m.Progress().Hanging})

	require.NoError(t, writer.Close())
	require.Eventually(t, func() bool { return m.Progress().Hanging == 0 }, time.Minute, 5*time.Millisecond)
}

// newPipe makes a file that hangs its readers, until the test ends.
func newPipe(t *testing.T, name string) {
	t.Helper()
	require.NoError(t, syscall.Mkfifo(name, 0o600))
	t.Cleanup(func() { // opening it for both ends no reader, and closing it ends all
		pipe, err := os.OpenFile(name, os.O_RDWR, 0)
		require.NoError(t, err)
		require.NoError(t, pipe.Close())
	})
}

// A disk mounted below a folder may hang while the folder answers. The mover gives up there too, at
// the latest some time after it was stopped.
func TestHangingDiskBelowAFolder(t *testing.T) {
	t.Parallel()
	for name, stop := range map[string]bool{"stalled": false, "stopped": true} {
		t.Run(name, func(t *testing.T) {
			m, folder, _ := newDeleter(t)
			m.cfg.Stall = 10 * time.Millisecond
			if stop {
				m.cfg.Stall = time.Hour
				close(m.overdue)
			}
			file := filepath.Join(folder, "d", "f")
			newPipe(t, file)
			replica, err := m.replicas.Find([]string{"file://localhost" + file})
			require.NoError(t, err)
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			require.ErrorIs(t, m.awaitWork(ctx, func() error {
				_, err := replica.Open(ctx, true)
				return err
			}, replica), errHanging)
			require.EqualValues(t, 1, m.Progress().Hanging)

			m.hanging.Add(mostHanging)
			require.ErrorContains(t, m.awaitWork(t.Context(), func() error { panic("begun") }, replica), "start the mover again")
		})
	}
}
