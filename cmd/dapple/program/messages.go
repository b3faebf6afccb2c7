package program

import (
	"fmt"
	"io"
	"log/slog"

	"github.com/alecthomas/kong"
)

// messages prints the program's own warnings and its fatal error. If the command logs JSON, so do they,
// because a log collector reads the same stream.
type messages struct {
	out  io.Writer
	json *slog.Logger // nil for plain text
}

// newMessages returns the messages for a command line, which may be parsed only in part, or nil.
func newMessages(out io.Writer, parsed *kong.Context) messages {
	if parsed == nil {
		return messages{out: out}
	}

	logsJSON, onlyChecks := false, false
	for _, flag := range parsed.Flags() {
		switch flag.Name {
		case "log-format":
			logsJSON = parsed.FlagValue(flag) == "json"
		case "check":
			onlyChecks = parsed.FlagValue(flag) == true
		}
	}
	if !logsJSON || onlyChecks {
		return messages{out: out}
	}

	return messages{json: slog.New(slog.NewJSONHandler(out, nil))}
}

func (m messages) warn(text string) {
	if m.json != nil {
		m.json.Warn(text)
		return
	}
	fmt.Fprintln(m.out, "dapple: warning:", text)
}

func (m messages) fail(text string) {
	if m.json != nil {
		m.json.Error("dapple exits", "error", text)
		return
	}
	fmt.Fprintln(m.out, "dapple:", text)
}
