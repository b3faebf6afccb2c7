package world

import (
	"context"
	"log/slog"
	"sync/atomic"
)

// logReader is the program that collects the log of a node. If it stops reading, writes to the log wait.
type logReader struct {
	blocked atomic.Pointer[chan struct{}] // where set, writes wait for its end
}

// blockLog stops the program that reads the log of a node.
func (*world) blockLog(m *member) func() {
	m.logReader.blocked.CompareAndSwap(nil, new(make(chan struct{})))
	return m.logReader.resume
}

func (r *logReader) resume() {
	if until := r.blocked.Swap(nil); until != nil {
		close(*until)
	}
}

func (*logReader) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }
func (r *logReader) WithAttrs([]slog.Attr) slog.Handler             { return r }
func (r *logReader) WithGroup(string) slog.Handler                  { return r }

func (r *logReader) Handle(context.Context, slog.Record) error {
	if until := r.blocked.Load(); until != nil {
		<-*until
	}
	return nil
}
