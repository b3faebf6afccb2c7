package world

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
)

// compareLogs checks that the logs of the members, which have stopped, have no holes and the same committed entries.
func (w *world) compareLogs() {
	checksums := map[uint64]string{}
	for _, m := range w.members {
		w.checkLog(m, checksums)
	}
}

func (w *world) checkLog(m *member, checksums map[uint64]string) {
	if err := compareLog(m.dir, w.newest.Load(), checksums); err != nil && !m.damaged.Load() {
		w.fail("logs", "%s: %v", m.name, err)
	}
}

// compareLog compares a log up to an index with the checksums of others, and adds its own.
func compareLog(dir string, committed uint64, checksums map[uint64]string) (err error) {
	log, err := raftlog.OpenStopped(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	first, errFirst := log.FirstIndex()
	last, errLast := log.LastIndex()
	if err := errors.Join(errFirst, errLast); err != nil || first == 0 {
		return err
	}
	for index := first; index <= min(last, committed); index++ {
		var entry raft.Log
		if err := log.GetLog(index, &entry); err != nil {
			return fmt.Errorf("entry %d between %d and %d: %w", index, first, last, err)
		}
		own := string(raftlog.Checksum(&entry))
		if other, known := checksums[index]; known && other != own {
			return fmt.Errorf("entry %d of term %d is not that of another member", index, entry.Term)
		}
		checksums[index] = own
	}
	return nil
}
