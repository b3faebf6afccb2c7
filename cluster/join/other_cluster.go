package join

import (
	"cmp"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/transport"
)

// otherClusterGrace extends the alarm that this node is in contact with a different cluster. After a contact, the
// alarm lasts for two idle intervals of the periodic search for members, plus this time. It covers a slow dial, so
// that the alarm does not end between two contacts.
const otherClusterGrace = 5 * time.Second

// NoteForeign records that a node of another cluster has dialled this one. With TLS, it ignores a peer whose
// certificate is not a node's, because the certificate authority may also issue certificates to people and
// services.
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
