package core

import (
	"log/slog"
	"strings"
	"sync"
	"time"
)

const (
	// repeatInterval is the minimum interval at which a repeated message is logged at its normal log level. The
	// repeats in between are logged at the debug level.
	repeatInterval = time.Minute
	// maxRepeats bounds the messages that are remembered.
	maxRepeats = 1024
)

// RepeatedMessages lowers the log level of messages that repeat. The zero value is ready to use. It is safe for
// concurrent use.
type RepeatedMessages struct {
	mu sync.Mutex
	// last holds the time at which each message was last logged at its normal level instead of the debug level.
	last map[string]time.Time
}

// Forget stops treating the messages with the given suffix as repeats, so that each is next logged at its normal
// level instead of the debug level.
func (r *RepeatedMessages) Forget(end string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for key := range r.last {
		if strings.HasSuffix(key, end) {
			delete(r.last, key)
		}
	}
}

// Level returns the level at which to log a message. That is own, the message's normal level, at most once per
// repeatInterval, and the debug level for the repeats in between.
func (r *RepeatedMessages) Level(own slog.Level, message string) slog.Level {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if at, known := r.last[message]; known && now.Sub(at) < repeatInterval {
		return min(own, slog.LevelDebug)
	}
	if r.last == nil || len(r.last) >= maxRepeats {
		r.last = map[string]time.Time{}
	}
	r.last[message] = now
	return own
}
