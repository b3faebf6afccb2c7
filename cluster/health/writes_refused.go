package health

// The causes for which a cluster refuses writes. Each is a label of dapple_cluster_writes_refused.
const (
	NoLeader   = "no_leader"   // no leader is known or responds, although a majority may be reachable
	NoMajority = "no_majority" // fewer than a majority of the Raft voters can store log entries
	DiskLow    = "disk_low"    // disks are nearly full; only commands that free space are accepted
	NotReady   = "not_ready"   // the leader is new, the cluster is forming, the time is uncertain, or the feature level is too low
	NoMember   = "no_member"   // the node that reports the status is not a member of the cluster
)

// Causes lists every cause for which a cluster refuses writes. They label the metric dapple_cluster_writes_refused.
var Causes = []string{NoLeader, NoMajority, DiskLow, NotReady, NoMember}

// Writes says whether a cluster accepts writes. The zero value says that it does.
type Writes struct {
	// Cause identifies the reason why writes are refused. Reason is its human-readable form.
	Cause  string `json:"cause,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// Accepted reports whether writes are accepted.
func (w Writes) Accepted() bool { return w.Cause == "" }
