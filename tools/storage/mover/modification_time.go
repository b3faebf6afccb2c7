package mover

import (
	"time"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// clockSlack is the apparent difference between two clocks that is tolerated because of rounding to seconds
// and request latency.
const clockSlack = 5 * time.Second

// modifiedSince reports whether a file may have been modified after the log time since, in microseconds. It allows
// for a storage whose clock is behind. It returns true if since is over an hour in the future, and false if since
// is 0, which means that no modification counts.
func modifiedSince(info storage.Info, since int64) bool {
	if since == 0 || info.Modified.IsZero() {
		return false
	}
	now, modified := time.Now(), info.Modified
	if behind := now.Sub(info.Clock); !info.Clock.IsZero() && behind > clockSlack {
		modified = modified.Add(behind)
	}
	return modified.UnixMicro() > since || since > now.Add(time.Hour).UnixMicro()
}

// endOfSecond returns the end of the second for a time without a fraction, which a storage may have rounded down.
// It returns other times unchanged.
func endOfSecond(modified time.Time) time.Time {
	if !modified.IsZero() && modified.Nanosecond() == 0 {
		return modified.Add(time.Second)
	}
	return modified
}
