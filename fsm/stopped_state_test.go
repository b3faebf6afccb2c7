package fsm

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

// stoppedFolder returns the folder of a closed machine whose store has two tables, and the digest of
// the state.
func stoppedFolder(t *testing.T) (dir, digest string) {
	t.Helper()
	cfg := testConfig(nil)
	cfg.Dir = filepath.Join(t.TempDir(), "state")
	for i, line := range []string{"put x 1", "put y 2"} {
		m := mustOpen(t, cfg)
		apply(t, m, configuration(uint64(2*i+1), "a"), entry(t, uint64(2*i+2), script(t, line)))
		digest = stateDigest(t, m)
		require.NoError(t, m.Close())
	}
	return cfg.Dir, digest
}

// content returns every file below a folder with the time of its last change.
func content(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		require.NoError(t, err)
		info, err := entry.Info()
		all[path] = info.ModTime().String() + string(b)
		return err
	}))
	return all
}

func openStopped(t *testing.T, dir string) (*Stopped, error) {
	t.Helper()
	before := content(t, dir)
	s, damage, err := OpenStopped(t.Context(), dir, func(float64) {})
	require.NoError(t, err)
	if s != nil {
		t.Cleanup(func() {
			require.NoError(t, s.Close())
			require.Equal(t, before, content(t, dir), "something was changed")
		})
	}
	require.Equal(t, before, content(t, dir), "something was changed")
	return s, errors.Join(damage...)
}

// A stopped state shows what the machine had, and nothing in its folder changes. It needs no file that
// a start does without.
func TestStoppedState(t *testing.T) {
	dir, digest := stoppedFolder(t)
	tables, err := filepath.Glob(filepath.Join(dir, "store-1", "*.sst"))
	require.NoError(t, err)
	require.Len(t, tables, 2)
	logs, err := filepath.Glob(filepath.Join(dir, "store-1", "*.log"))
	require.NoError(t, err)
	require.NotEmpty(t, logs)
	require.NoError(t, os.WriteFile(logs[0], []byte("garbage"), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "store-1", "999999.sst"), []byte("half of a table"), 0o600))
	require.NoError(t, os.Remove(filepath.Join(dir, "LOCK")))

	s, err := openStopped(t, dir)
	require.NoError(t, err)
	require.Equal(t, uint64(4), s.Index)
	require.Equal(t, uint64(1), s.Term)
	require.NotZero(t, s.Keys)
	got, err := Digest(t.Context(), s.View())
	require.NoError(t, err)
	require.Equal(t, digest, got)
}

// Each damaged table is named, whether the store can be opened or not.
func TestStoppedStateNamesDamage(t *testing.T) {
	flip := func(b []byte) []byte { b[len(b)/3] ^= 1; return b }
	cut := func(b []byte) []byte { return b[:len(b)/2] }
	for name, tt := range map[string]map[string]func([]byte) []byte{
		"flipped bits":     {"store-1/000004.sst": flip, "store-1/000008.sst": flip},
		"short and lost":   {"store-1/000004.sst": cut, "store-1/000008.sst": nil},
		"lost and flipped": {"store-1/000004.sst": nil, "store-1/000008.sst": flip},
		"manifest":         {"store-1/MANIFEST-000007": nil, "store-1/000008.sst": flip},
		"pointer":          {"CURRENT": nil},
	} {
		t.Run(name, func(t *testing.T) {
			dir, _ := stoppedFolder(t)
			for file, damage := range tt {
				path := filepath.Join(dir, file)
				b, err := os.ReadFile(path)
				require.NoError(t, err)
				require.NoError(t, os.Remove(path))
				if damage != nil {
					require.NoError(t, os.WriteFile(path, damage(bytes.Clone(b)), 0o600))
				}
			}
			s, err := openStopped(t, dir)
			require.Nil(t, s)
			require.ErrorIs(t, err, halt.ErrStoreDamaged)
			require.Equal(t, len(tt), strings.Count(err.Error(), halt.ErrStoreDamaged.Error()), err)
			for file := range tt {
				require.ErrorContains(t, err, filepath.Base(file))
			}
			t.Log(err)
		})
	}
}
