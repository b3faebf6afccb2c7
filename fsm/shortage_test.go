package fsm

import (
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

// The host's file table fills up at each operation in turn that opens a file. The error keeps its cause, is not
// damage, and the store opens afterwards.
func TestShortageKeepsItsCause(t *testing.T) {
	opens := map[errorfs.OpKind]bool{errorfs.OpCreate: true, errorfs.OpOpen: true, errorfs.OpOpenDir: true, errorfs.OpList: true, errorfs.OpLock: true}
	for allowed := int64(0); ; allowed++ {
		memory := vfs.NewMem()
		cfg := testConfig(memory)
		cfg.Dir = filepath.Join("/", "state")
		m := mustOpen(t, cfg)
		apply(t, m, configuration(1, "a"), entry(t, 2, script(t, "put x 1")))
		require.NoError(t, m.Close())

		var opened atomic.Int64
		short := errorfs.Wrap(memory, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if opens[op.Kind] && opened.Add(1) > allowed {
				return syscall.ENFILE
			}
			return nil
		}))
		m, err := Open(cfg.On(short))
		if err == nil {
			m.Apply(entry(t, 3, script(t, "put y 2")))
			err = m.Close()
		}
		if err != nil {
			require.ErrorIs(t, err, syscall.ENFILE, "after %d files", allowed)
			require.NotErrorIs(t, err, halt.ErrStoreDamaged, "after %d files", allowed)
		}

		m = mustOpen(t, cfg)
		require.GreaterOrEqual(t, m.AppliedIndex(), uint64(2))
		require.NoError(t, m.Close())
		if opened.Load() <= allowed {
			require.Greater(t, allowed, int64(5))
			return
		}
	}
}
