package fsm

import (
	"log/slog"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

const (
	// slowCommand is the apply time above which a command is logged, because all writes wait for it. On a
	// busy machine even a small one may take 200 ms.
	slowCommand = 500 * time.Millisecond
	// slowPause is the minimum time between two warnings about slow commands.
	slowPause = 10 * time.Second
)

// slowLog logs a warning about commands that take long to apply, at most once per interval slowPause. Only the
// goroutine that applies Raft log entries uses it.
type slowLog struct {
	log        *slog.Logger
	last       time.Time
	suppressed int // slow commands since the last warning
}

func (s *slowLog) warnIfSlow(index uint64, c *command.Command, now time.Time, took time.Duration) {
	if took < slowCommand {
		return
	}
	if !s.last.IsZero() && now.Sub(s.last) < slowPause {
		s.suppressed++
		return
	}
	s.log.Warn("a command took long to apply", "command", c.Type.String(), "index", index, "bytes", len(c.Payload),
		"issuer", c.Issuer, "seconds", took.Seconds(), "others", s.suppressed)
	s.last, s.suppressed = now, 0
}
