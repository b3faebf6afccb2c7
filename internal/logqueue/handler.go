package logqueue

import (
	"context"
	"encoding"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"time"
)

// LogBytes bounds the queue of a process's or a node's main log.
const LogBytes = 4 << 20

// Logger returns a logger that passes its records to the handler of to through a queue, and that
// queue. If to has a queue already, Logger returns both unchanged and created is false. Otherwise
// the caller should flush the queue at the end.
func Logger(to *slog.Logger) (logger *slog.Logger, q *Queue, created bool) {
	if h, ok := to.Handler().(*handler); ok {
		return to, h.queue, false
	}
	q = New(Config{Out: io.Discard, Bytes: LogBytes, Resumed: func(dropped int) { ReportDropped(to.Handler(), dropped) }})
	return slog.New(q.Handler(to.Handler())), q, true
}

// ReportDropped logs how many lines a log has dropped, whatever the level of the handler.
func ReportDropped(to slog.Handler, lines int) {
	r := slog.NewRecord(time.Now(), slog.LevelWarn, "log lines were dropped because the reader of the log was slow or gone", 0)
	r.AddAttrs(slog.Int("lines", lines))
	_ = to.Handle(context.Background(), r) // if this fails too, the metric still counts the dropped lines
}

// Handler returns a handler that queues records for another one, in order with the writes to q.
func (q *Queue) Handler(to slog.Handler) slog.Handler { return &handler{queue: q, to: to} }

type handler struct {
	queue *Queue
	to    slog.Handler
}

func (h *handler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.to.Enabled(ctx, level)
}

func (h *handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return h.queue.Handler(h.to.WithAttrs(attrs))
}

func (h *handler) WithGroup(name string) slog.Handler { return h.queue.Handler(h.to.WithGroup(name)) }

func (h *handler) Handle(ctx context.Context, r slog.Record) error {
	copied, size := slog.NewRecord(r.Time, r.Level, r.Message, r.PC), recordBytes+len(r.Message)
	for a := range r.Attrs {
		copied.AddAttrs(copyAttr(a, &size))
	}
	ctx = context.WithoutCancel(ctx)
	h.queue.enqueue(entry{run: func() error { return h.to.Handle(ctx, copied) }, size: size, lines: 1})
	return nil
}

// recordBytes and attrBytes estimate the memory of a record and an attribute without their texts.
const recordBytes, attrBytes = 320, 40

// copyAttr returns an attribute that refers to no memory of the caller, who may change it before the
// record is written. It adds the attribute's size to size.
func copyAttr(a slog.Attr, size *int) slog.Attr {
	a.Value = a.Value.Resolve()
	*size += attrBytes + len(a.Key)
	switch a.Value.Kind() {
	case slog.KindString:
		*size += len(a.Value.String())
	case slog.KindGroup:
		var members []slog.Attr
		for _, member := range a.Value.Group() {
			members = append(members, copyAttr(member, size))
		}
		a.Value = slog.GroupValue(members...)
	case slog.KindAny:
		if v := a.Value.Any(); v != nil {
			f := formatValue(v)
			*size += len(f.text) + len(f.json)
			a.Value = slog.AnyValue(f)
		}
	}
	return a
}

// formatted is a value as slog's text handler and JSON handler print it.
type formatted struct {
	text string
	json []byte
}

func (f formatted) String() string               { return f.text }
func (f formatted) MarshalText() ([]byte, error) { return []byte(f.text), nil }

func (f formatted) MarshalJSON() ([]byte, error) {
	if f.json == nil {
		return json.Marshal(f.text)
	}
	return f.json, nil
}

func formatValue(v any) (f formatted) {
	// Like slog's handlers, survive a method that panics, such as one of a nil pointer.
	defer func() { _ = recover() }()
	f.text = fmt.Sprintf("%+v", v)
	switch v := v.(type) {
	case encoding.TextMarshaler:
		if text, err := v.MarshalText(); err == nil {
			f.text = string(text)
		}
	case json.RawMessage:
		f.text = string(v)
	case []byte:
		f.text = string(v)
	}
	if err, ok := v.(error); ok {
		v = err.Error()
	}
	// Ignore the error: a value that has no JSON encoding is logged in its text form.
	f.json, _ = json.Marshal(v)
	return f
}
