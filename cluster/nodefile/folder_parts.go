package nodefile

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/transport"
)

// CheckParts returns halt.ErrFolderIncomplete if the Raft log and the state machine's store in the data folder do
// not belong to this node identity. cluster is the cluster id in the store, and has says whether the store has one.
// A node that lost a part of its folder must come back under a new server id, not under one that has voted and
// acknowledged entries.
func (i Identity) CheckParts(log *raftlog.Store, cluster transport.ClusterID, has bool) error {
	if err := log.CheckNumbers(); err != nil {
		return err
	}
	term, err := log.Term()
	if err != nil {
		return err
	}
	own := i.ClusterID()
	switch {
	case i.Unfinished != "":
		return fmt.Errorf("%w: '%s' did not end here; run it again", halt.ErrFolderIncomplete, shell.Command("dapple cluster %s", i.Unfinished))
	case own == transport.ClusterID{} && (term > 0 || has):
		return fmt.Errorf("%w: it has state but no cluster in %s", halt.ErrFolderIncomplete, IdentityName)
	case i.Started && term == 0:
		return fmt.Errorf("%w: %s is lost", halt.ErrFolderIncomplete, raftlog.FileName)
	case has && cluster != own:
		return fmt.Errorf("%w: the state belongs to cluster %x, the node to %x", halt.ErrFolderIncomplete, cluster[:], own[:])
	}
	return nil
}

// CheckLog detects a data folder that was rolled back or has lost writes. It returns halt.ErrRolledBack if both the
// Raft log and the state machine (whose last index is applied) end before the last entry that the node knew to be
// committed.
func (m *Memory) CheckLog(log *raftlog.Store, applied uint64) error {
	known := m.Commit().Index
	last, err := log.LastIndex()
	if err != nil || known <= max(last, applied) {
		return err
	}
	return fmt.Errorf("%w, or has lost its latest writes: the log in %s and %s ends at index %d, although %d was known to be committed",
		halt.ErrRolledBack, raftlog.FileName, raftlog.JournalName, last, known)
}
