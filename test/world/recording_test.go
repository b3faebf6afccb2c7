package world

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"runtime/pprof"
	"slices"
	"sync"
)

// recording has the log of a run. A seed need not fail again, so each run records its log, but only one that fails
// takes the time to format it.
type recording struct {
	mu         sync.Mutex
	lines      []line
	goroutines bytes.Buffer // when the first check failed
}

type line struct {
	with   []slog.Attr
	record slog.Record
}

// recorder is the slog.Handler of a recording.
type recorder struct {
	*recording
	with []slog.Attr
}

func (recorder) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }
func (r recorder) WithGroup(string) slog.Handler                  { return r }

func (r recorder) WithAttrs(attrs []slog.Attr) slog.Handler {
	return recorder{r.recording, slices.Concat(r.with, attrs)}
}

func (r recorder) Handle(_ context.Context, record slog.Record) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines = append(r.lines, line{r.with, record.Clone()})
	if record.Message == checkFailed && r.goroutines.Len() == 0 {
		return pprof.Lookup("goroutine").WriteTo(&r.goroutines, 2)
	}
	return nil
}

func (r *recording) save(path string) (err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var text bytes.Buffer
	for _, l := range r.lines {
		err = errors.Join(err, slog.NewTextHandler(&text, nil).WithAttrs(l.with).Handle(context.Background(), l.record))
	}
	return errors.Join(err, os.WriteFile(path, append(text.Bytes(), r.goroutines.Bytes()...), 0o644))
}
