package job

import (
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
)

// Since feature level 19, a copy waits while its file is being restored at its destination. If the copy came first, the
// restore would fail, and could leave a second stored file that the catalogue does not know.

const (
	// restoreHeadStart is the time, in microseconds, for which a copy waits for a restore that no mover has leased. It
	// counts from the restore's request, or from the end of its last lease.
	restoreHeadStart = oneDay / 24
	// restoreLooks is the maximum number of a file's trash entries in which a lease looks for a restore.
	restoreLooks = 1000
)

// mayHaveRestores reports whether copies to an RSE must look for restores. Most RSEs have no urgent trash job.
func mayHaveRestores(v kv.View, element uint32) (bool, error) {
	level19, err := kv.Reached(v, kv.Level19)
	if err != nil {
		return false, err
	}
	if !level19 {
		return false, nil
	}

	for _, err := range trash.Due(v, element, false, math.MaxInt64-1) {
		return err == nil, err
	}
	return false, nil
}

// awaitsRestore reports whether the copy of a file to an RSE must wait for a restore there.
func (l *copyLease) awaitsRestore(element uint32, file kv.Ref) (bool, error) {
	if !l.hasRestores {
		return false, nil
	}

	examined := 0
	for e, err := range trash.Named(l.tx, file, 0) {
		if err != nil {
			return false, err
		}
		if e.RSE == element && e.Task == trash.TaskRestore && l.now < e.Until+restoreHeadStart {
			return true, nil
		}

		examined++
		if examined%entriesPerFile == 0 {
			l.looks--
		}
		if examined == restoreLooks {
			break
		}
	}
	return false, nil
}
