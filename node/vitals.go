package node

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// certificateInterval is the interval at which a node reads its certificate files, even without new connections.
const certificateInterval = time.Second

// watchCertificates puts renewed certificates into use, until ctx ends. It runs apart from the vitals, which must not
// wait for a file.
func (n *Node) watchCertificates(ctx context.Context) {
	if n.httpsCertificates == nil && n.clusterCertificates == nil {
		return
	}
	timing.Repeat(ctx, certificateInterval, n.certificateExpiry.reload)
}

// watchVitals gives the cluster the measurements of this node that only the node has, until ctx ends.
func (n *Node) watchVitals(ctx context.Context) {
	n.cluster.WatchVitals(ctx, n.server.Metrics.Responses, n.certificateExpiry.ends)
}

// checkCertificateHost returns an error if the cluster's certificate in use is not for the node's address or name.
func (n *Node) checkCertificateHost() error {
	core := n.cluster.Members.Core
	return core.Transport.CheckAddress(core.Config.ClusterAdvertise)
}
