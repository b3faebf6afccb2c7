package edge

import (
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// CheckTime returns the cluster's time, and an error if this node's clock is wrong. If the node has no source of
// cluster time (state.Clock), it returns the local time. held is unused, and always 0.
func (s *Shared) CheckTime() (now time.Time, held time.Duration, err error) {
	if clock, ok := s.freshness.(state.Clock); ok {
		return clock.CheckTime()
	}
	return time.Now(), 0, nil
}
