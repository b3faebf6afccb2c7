package edge

import (
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// CheckTime implements state.Clock.
func (n *Node) CheckTime() (now time.Time, held time.Duration, err error) {
	if clock, ok := n.freshness.(state.Clock); ok {
		return clock.CheckTime()
	}
	return time.Now(), 0, nil
}

// timeDoubt returns how much later than the time of the cluster it may prove to be.
func (n *Node) timeDoubt() time.Duration {
	if clock, ok := n.freshness.(interface{ TimeDoubt() time.Duration }); ok {
		return clock.TimeDoubt()
	}
	return 0
}
