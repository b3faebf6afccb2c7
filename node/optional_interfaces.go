package node

import (
	"time"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// The cluster and the API look for these interfaces at run time. If a type lost one of their methods,
// the checks of history, stalls, clocks and fresh reads would stop without an error.
var (
	_ cluster.Historian   = machine{}
	_ state.StallDetector = (*cluster.Member)(nil)
	_ state.Clock         = (*cluster.Member)(nil)
	_ state.Member        = (*cluster.Member)(nil)
	_ state.SingleServer  = (*cluster.Member)(nil)

	_ interface{ LogTime() time.Time } = machine{}
)
