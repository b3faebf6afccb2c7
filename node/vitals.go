package node

import (
	"context"
	"time"

	"github.com/prometheus/procfs"

	"github.com/dapple-catalogue/dapple/cluster/vitals"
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
func (n *Node) watchVitals(ctx context.Context, memoryLimit int64) {
	memory := func() vitals.Memory { return vitals.Memory{Used: residentMemory(), Limit: uint64(memoryLimit)} }
	n.cluster.WatchVitals(ctx, n.server.Metrics.Responses, n.certificateExpiry.ends, memory)
}

// residentMemory returns the resident memory of the process in bytes, or 0 on a system without /proc.
func residentMemory() uint64 {
	self, err := procfs.Self()
	if err != nil {
		return 0
	}

	stat, err := self.Stat()
	if err != nil {
		return 0
	}
	return uint64(stat.ResidentMemory())
}

// availableMemory returns the smaller of the node's limit and the machine's memory, or 0 if both are unknown.
func (c *Config) availableMemory() int64 {
	if c.MemoryLimit == 0 || c.MachineMemory == 0 {
		return max(c.MemoryLimit, c.MachineMemory)
	}
	return min(c.MemoryLimit, c.MachineMemory)
}

// checkCertificateHost returns an error if the cluster's certificate in use is not for the node's address or name.
func (n *Node) checkCertificateHost() error {
	core := n.cluster.Members.Core
	return core.Transport.CheckAddress(core.Config.ClusterAdvertise)
}
