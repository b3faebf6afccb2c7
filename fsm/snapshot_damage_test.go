package fsm

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

// TestDamagedTableIsNotSent flips a bit in many places of an old table, which the sender has no other reason to read.
func TestDamagedTableIsNotSent(t *testing.T) {
	fs := vfs.NewMem()
	m := mustOpen(t, testConfig(fs))
	apply(t, m, configuration(1, "a"), entry(t, 2, script(t, "put x 1")))
	takeSnapshot(t, m)
	path := "/state/" + firstStore + "/" + storeFiles(t, fs, ".sst")[0]
	apply(t, m, configuration(3, "a"), entry(t, 4, script(t, "put y 2")))
	require.NoError(t, m.Close())
	whole := readAll(t, fs, path)

	for name, opened := range map[string]bool{"before the checkpoint": false, "after the checkpoint": true} {
		t.Run(name, func(t *testing.T) {
			for at := 0; at < len(whole); at += 1 + len(whole)/60 {
				copied := vfs.NewMem()
				_, err := vfs.Clone(fs, copied, "/state", "/state")
				require.NoError(t, err)
				sender := mustOpen(t, testConfig(copied))
				if !opened {
					flipBit(t, copied, path, at)
				}
				about, from, err := sender.Snapshots().Open(liveID)
				if err == nil {
					if opened {
						flipBit(t, copied, path, at)
					}
					var sent bytes.Buffer
					_, err = io.Copy(&sent, from)
					_, _ = io.Copy(&sent, from) // a reader that tries again gets no more
					require.Less(t, int64(sent.Len()), about.Size, "byte %d", at)
					_ = from.Close() // the next start removes the checkpoint
				}
				require.Error(t, err, "byte %d", at)
				require.ErrorIs(t, sender.Err(), halt.ErrStoreDamaged, "byte %d: %v", at, err)
				_ = sender.Close()
			}
		})
	}
}

// TestBackupFindsDamage covers the other kinds of damage. A backup and a snapshot are the same stream.
func TestBackupFindsDamage(t *testing.T) {
	for name, damage := range map[string]func(t *testing.T, fs vfs.FS, table, manifest string){
		"changed table":    func(t *testing.T, fs vfs.FS, table, _ string) { flipBit(t, fs, table, 9) },
		"changed manifest": func(t *testing.T, fs vfs.FS, _, manifest string) { flipBit(t, fs, manifest, 9) },
		"short table":      func(t *testing.T, fs vfs.FS, table, _ string) { rewrite(t, fs, table, readAll(t, fs, table)[:99]) },
		"missing table":    func(t *testing.T, fs vfs.FS, table, _ string) { require.NoError(t, fs.Remove(table)) },
	} {
		t.Run(name, func(t *testing.T) {
			fs := vfs.NewMem()
			m := mustOpen(t, testConfig(fs))
			apply(t, m, configuration(1, "a"), entry(t, 2, script(t, "put x 1")))
			takeSnapshot(t, m)
			manifests := slices.DeleteFunc(storeFiles(t, fs, ""), func(file string) bool { return !strings.HasPrefix(file, "MANIFEST-") })
			dir := "/state/" + firstStore + "/"
			damage(t, fs, dir+storeFiles(t, fs, ".sst")[0], dir+slices.Max(manifests))
			backup, err := m.Copy(t.Context())
			if err == nil {
				_, err = io.Copy(io.Discard, backup)
				_ = backup.Close()
			}
			require.Error(t, err)
			require.ErrorIs(t, m.Err(), halt.ErrStoreDamaged, "%v", err)
			_ = m.Close()
		})
	}
}

func TestShortageIsNotDamage(t *testing.T) {
	for _, number := range []syscall.Errno{syscall.ENOSPC, syscall.EMFILE} {
		var short atomic.Bool
		m := mustOpen(t, testConfig(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if short.Load() && op.Kind == errorfs.OpOpen && strings.Contains(op.Path, checkpointPrefix) {
				return number
			}
			return nil
		}))))
		apply(t, m, configuration(1, "a"), entry(t, 2, script(t, "put x 1")))
		takeSnapshot(t, m)
		short.Store(true)
		_, _, err := m.Snapshots().Open(liveID)
		require.ErrorIs(t, err, number)
		require.NoError(t, m.Err())
	}
}

// flipBit changes a file in place, so that its hard links change too.
func flipBit(t *testing.T, fs vfs.FS, path string, at int) {
	t.Helper()
	changed := readAll(t, fs, path)[at] ^ 1
	f, err := fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	_, err = f.WriteAt([]byte{changed}, int64(at))
	require.NoError(t, err)
	require.NoError(t, f.Close())
}
