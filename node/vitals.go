package node

import "context"

// watchVitals gives the cluster the measurements of this node that only the node has, until ctx ends.
func (n *Node) watchVitals(ctx context.Context) {
	n.cluster.WatchVitals(ctx, n.server.Metrics.Responses, newCertificateExpiry(n.httpsCertificates, n.clusterCertificates).ends)
}
