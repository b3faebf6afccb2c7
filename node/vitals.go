package node

import "context"

// watchVitals gives the cluster the measurements of this node that only the node has, until ctx ends.
func (n *Node) watchVitals(ctx context.Context) {
	n.cluster.WatchVitals(ctx, n.server.Metrics.Responses, n.certificateExpiry.ends)
}

// checkCertificateHost returns an error if the cluster's certificate in use is not for the node's address or name.
func (n *Node) checkCertificateHost() error {
	core := n.cluster.Members.Core
	return core.Transport.CheckAddress(core.Config.ClusterAdvertise)
}
