package fsm

import "time"

// Measure may read the clock only for its own time.
func Measure() (time.Duration, time.Time) {
	started := time.Now()
	now := time.Now() // want forbidigo
	return time.Since(started), now
}
