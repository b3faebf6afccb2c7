// Package timing waits for a time, and repeats work at intervals, until a context ends.
package timing

import (
	"context"
	"time"
)

// Sleep waits for a time, or until the context ends. It returns the context's error.
func Sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		select {
		case <-ctx.Done():
		case <-time.After(d):
		}
	}
	return ctx.Err()
}

// Repeat calls work after each interval, until the context ends.
func Repeat(ctx context.Context, interval time.Duration, work func()) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			work()
		}
	}
}
