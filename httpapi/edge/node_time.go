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
