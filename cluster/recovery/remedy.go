package recovery

import (
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// Remedy is the way to repair a node whose log is damaged.
type Remedy int

// The ways to repair a node whose Raft log is damaged.
const (
	RemedyUnknown Remedy = iota // no repair can be advised: the data folder's record of the cluster's members is unreadable
	RemedyRejoin                // join the cluster again with an empty data folder: other voters have the data
	RemedyRecover               // recover the cluster from what remains in the data folder: the node is the only voter
	RemedyRestore               // restore a backup: the node is the only member, and has lost the file with its server and cluster ids
)

// RemedyFor returns how to repair a node whose log is damaged, based on the list of cluster members that is saved
// in its data folder dir.
func RemedyFor(dir string) Remedy {
	memory, err := nodefile.LoadMemory(pinned.Unchecked(dir), true)
	if err != nil {
		return RemedyUnknown
	}
	own, err := nodefile.LoadIdentity(dir)
	switch {
	case (err != nil || own.Cluster == "") && len(memory.Members()) == 1:
		return RemedyRestore
	case memory.IsOnlyVoter(own.ServerID()) && own.Forming <= 1:
		return RemedyRecover
	}
	return RemedyRejoin
}
