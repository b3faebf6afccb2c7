package world

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// stateDisk fails one operation on the files of the state. An error that comes only once is the one that code can
// overlook: everything after it works.
type stateDisk struct {
	member *member

	mu     sync.Mutex
	kinds  []errorfs.OpKind // of which one will fail; nil if none will
	spared int              // how many of them succeed before
}

// operations are the groups of which an operation fails. Without groups, it would nearly always be a write to a table.
var operations = [][]errorfs.OpKind{
	{errorfs.OpFileRead, errorfs.OpFileReadAt},
	{errorfs.OpFileRead, errorfs.OpFileReadAt},
	{errorfs.OpFileWrite, errorfs.OpFileWriteAt},
	{errorfs.OpFileSync, errorfs.OpFileSyncData},
	{errorfs.OpOpen, errorfs.OpOpenDir, errorfs.OpList, errorfs.OpStat, errorfs.OpFileStat},
	{errorfs.OpCreate, errorfs.OpLink, errorfs.OpRename, errorfs.OpMkdirAll, errorfs.OpRemove, errorfs.OpRemoveAll},
}

// failState lets one of the next operations on the state of a node fail. The node may stop, and must then start again.
func (w *world) failState(m *member) func() {
	disk := m.stateDisk
	disk.arm(operations[w.rand.IntN(len(operations))], w.rand.IntN(6))
	return func() { disk.arm(nil, 0) }
}

func (d *stateDisk) arm(kinds []errorfs.OpKind, spared int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.kinds, d.spared = kinds, spared
}

// inject is called before each operation.
func (d *stateDisk) inject(op errorfs.Op) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !slices.Contains(d.kinds, op.Kind) {
		return nil
	}
	if d.spared--; d.spared >= 0 {
		return nil
	}
	d.kinds = nil
	d.member.stateErrors.Add(1)
	d.member.world.log.Info("STATE DISK FAILS", "at", d.member.name, "kind", op.Kind, "path", op.Path)
	return &fs.PathError{Op: failedOperation, Path: op.Path, Err: syscall.EIO}
}

// failedOperation is in the text of each such error. Pebble passes some of them on as text only.
const failedOperation = "failed operation on"

// isStateError reports whether an error of a node comes from a failed operation on its state.
func isStateError(err error) bool { return strings.Contains(fmt.Sprint(err), failedOperation) }
