package testlog

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
)

// OnPanic returns a logger that also tells found of each panic that is logged. A server recovers from a panic in a
// handler, and its client may see no more than a broken connection.
func OnPanic(log *slog.Logger, found func(text string)) *slog.Logger {
	return slog.New(slog.NewMultiHandler(log.Handler(), panics(found)))
}

type panics func(text string)

func (panics) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }
func (p panics) WithAttrs([]slog.Attr) slog.Handler             { return p }
func (p panics) WithGroup(string) slog.Handler                  { return p }

func (p panics) Handle(_ context.Context, r slog.Record) error {
	if strings.Contains(r.Message, "panic") {
		text := r.Message
		for a := range r.Attrs {
			text += fmt.Sprint(" ", a)
		}
		p(text)
	}
	return nil
}
