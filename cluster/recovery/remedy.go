package recovery

import "github.com/dapple-catalogue/dapple/cluster/nodefile"

// Remedy is the way to repair a node whose log is damaged.
type Remedy int

// The remedies.
const (
	RemedyUnknown Remedy = iota // the folder no longer says whether the cluster has other voters
	RemedyRejoin                // other voters have the data
	RemedyRecover               // the node is the only voter
	RemedyRestore               // the node is the only member, and has lost the identity that a recovery needs
)

// RemedyFor returns the remedy for a data folder, by the membership that it remembers.
func RemedyFor(dir string) Remedy {
	memory, err := nodefile.LoadMemory(dir, true)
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
