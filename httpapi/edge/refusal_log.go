package edge

import (
	"log/slog"
	"sync/atomic"

	"golang.org/x/time/rate"
)

// A RefusalLog writes at most burst lines at once, and then linesPerSecond.
const burst, linesPerSecond = 10, 1

// RefusalLog logs one kind of refusal that anybody can cause, at a limited rate. So a flood of one kind hides no other.
// It is safe for concurrent use.
type RefusalLog struct {
	logger  *slog.Logger
	message string
	limiter *rate.Limiter
	omitted atomic.Int64
}

// NewRefusalLog returns a Log whose lines have a message.
func NewRefusalLog(logger *slog.Logger, message string) *RefusalLog {
	return &RefusalLog{logger: logger, message: message, limiter: rate.NewLimiter(linesPerSecond, burst)}
}

// Add logs a refusal at level INFO, unless the rate is exceeded. The next line then counts the omitted ones. Only a
// line that is written calls describe, which returns pairs of key and value.
func (l *RefusalLog) Add(describe func() []any) {
	if !l.limiter.Allow() {
		l.omitted.Add(1)
		return
	}

	fields := describe()
	if omitted := l.omitted.Swap(0); omitted > 0 {
		fields = append(fields, "omitted", omitted)
	}
	l.logger.Info(l.message, fields...)
}
