package node

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

// This file keeps the latest warnings and errors of a node's log in memory, for a bug report.

const (
	// keptLines is the maximum number of lines. keptPerMessage is the maximum for one message, so that a frequent
	// warning does not push out all others.
	keptLines, keptPerMessage = 500, 100
	// lineBytes is the maximum size of the message and the values of one line.
	lineBytes = 8 << 10
)

// recentWarnings holds the latest warnings and errors. Its zero value is ready to use, and it is safe for concurrent use.
type recentWarnings struct {
	mu    sync.Mutex
	lines []line // oldest first
}

// line is a record whose values are strings, so that it refers to no memory of the caller.
type line struct {
	time    time.Time
	level   slog.Level
	message string
	attrs   []slog.Attr
}

// Record returns a logger that passes everything on to the given one. It keeps warnings and errors in r, whatever the
// level of that logger is.
func (r *recentWarnings) Record(to *slog.Logger) *slog.Logger {
	return slog.New(&handler{recent: r, to: to.Handler()})
}

// warningLevel returns the lowest level that a logger writes to its log. For a logger from Record, Enabled cannot tell.
func warningLevel(ctx context.Context, logger *slog.Logger) slog.Level {
	to := logger.Handler()
	if recording, ok := to.(*handler); ok {
		to = recording.to
	}

	for _, level := range []slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelWarn} {
		if to.Enabled(ctx, level) {
			return level
		}
	}
	return slog.LevelError
}

func (r *recentWarnings) add(added line) {
	r.mu.Lock()
	defer r.mu.Unlock()
	oldest, repeats := 0, 0
	for i := len(r.lines) - 1; i >= 0; i-- {
		if r.lines[i].message == added.message {
			oldest = i
			repeats++
		}
	}

	switch {
	case repeats >= keptPerMessage:
		r.lines = slices.Delete(r.lines, oldest, oldest+1)
	case len(r.lines) >= keptLines:
		r.lines = slices.Delete(r.lines, 0, 1)
	}
	r.lines = append(r.lines, added)
}

// Text returns the lines in the text format of the log, oldest first. It passes each message and value through hide.
func (r *recentWarnings) Text(ctx context.Context, hide func(string) string) ([]byte, error) {
	r.mu.Lock()
	lines := slices.Clone(r.lines)
	r.mu.Unlock()

	var text bytes.Buffer
	out := slog.NewTextHandler(&text, nil)
	for _, l := range lines {
		record := slog.NewRecord(l.time.UTC(), l.level, hide(l.message), 0)
		for _, a := range l.attrs {
			record.AddAttrs(slog.String(a.Key, hide(a.Value.String())))
		}
		if err := out.Handle(ctx, record); err != nil {
			return nil, err
		}
	}
	return text.Bytes(), nil
}

type handler struct {
	recent *recentWarnings
	to     slog.Handler
	attrs  []slog.Attr // from WithAttrs
}

func (h *handler) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn || h.to.Enabled(ctx, level)
}

func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &handler{recent: h.recent, to: h.to.WithAttrs(attrs), attrs: slices.Concat(h.attrs, attrs)}
}

// WithGroup implements slog.Handler. The kept lines do not name groups.
func (h *handler) WithGroup(name string) slog.Handler {
	return &handler{recent: h.recent, to: h.to.WithGroup(name), attrs: h.attrs}
}

func (h *handler) Handle(ctx context.Context, record slog.Record) error {
	if record.Level < slog.LevelWarn {
		return h.to.Handle(ctx, record)
	}

	h.recent.add(h.newLine(record))
	if !h.to.Enabled(ctx, record.Level) {
		return nil
	}
	return h.to.Handle(ctx, record)
}

// newLine omits groups of fields, in which callers put the values that are only for the log.
func (h *handler) newLine(record slog.Record) line {
	l := line{time: record.Time, level: record.Level, message: shorten(record.Message, lineBytes)}
	room := lineBytes - len(l.message)
	for _, a := range slices.AppendSeq(slices.Clone(h.attrs), record.Attrs) {
		if a.Value.Kind() == slog.KindGroup {
			continue
		}

		value := shorten(a.Value.Resolve().String(), room)
		room = max(room-len(value), 0)
		l.attrs = append(l.attrs, slog.String(a.Key, value))
	}
	return l
}

// shorten returns a copy of at most about limit bytes of a text. It cuts between words, because the start of a secret
// would not be recognised.
func shorten(text string, limit int) string {
	if len(text) <= limit {
		return strings.Clone(text)
	}
	return text[:strings.LastIndexAny(text[:limit], " \n")+1] + "…"
}
