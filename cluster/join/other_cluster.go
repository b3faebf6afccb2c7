package join

import (
	"cmp"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/transport"
)

// otherClusterGrace is added to two idle rounds of searchMembers to give the lifetime of the alarm about
// another cluster. It covers a slow dial, so that the alarm does not end between two contacts.
const otherClusterGrace = 5 * time.Second

// NoteForeign records that a node of another cluster has dialled this one. With TLS, only the
// certificate of a node counts, because the authority may also issue them to people and services.
func (j *Joiner) NoteForeign(p transport.Peer, source string) {
	if j.isListed(p) || p.IsNamed() {
		j.Addresses.SawOtherCluster(cmp.Or(source, "an unknown address"))
	}
}

// updateOtherClusterAlarm raises the alarm while this node has contacts with another cluster, in either
// direction, and ends it afterwards.
func (j *Joiner) updateOtherClusterAlarm() {
	where := j.Addresses.OtherCluster(2*j.calmPause() + otherClusterGrace)
	if where == "" {
		j.Alarms.Clear(alarm.OtherCluster, j.ServerID())
		return
	}
	j.Alarms.Raise(alarm.OtherCluster, j.ServerID(), j.Config.NodeID+" shares addresses with a second cluster: the node at "+where+
		" belongs to another cluster, and clients may write to either; stop one of the clusters, or correct --join")
}
