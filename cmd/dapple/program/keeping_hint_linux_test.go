package program

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// hintsInTerminal runs a command in a terminal, and returns the number of its hints at keep_last_copies.
func (l *laboratory) hintsInTerminal(words string) int {
	l.t.Helper()
	terminal, screen := openTerminal(l.t)
	code := run(l.t.Context(), strings.Fields(words), terminal, terminal)
	_, err := terminal.WriteString("\x00")
	require.NoError(l.t, err)
	shown, err := screen.ReadString(0)
	require.NoError(l.t, err)
	require.Zero(l.t, code, shown)
	return strings.Count(shown, keepingHint)
}

func TestTerminalHintsAtKeepingLastCopies(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1", "b": "2"})
	l.prints("rse add DISK disk")
	commands := []string{"rse show DISK", "put data lab:all --rse DISK"}

	for _, words := range commands {
		code, out, said := l.run(words)
		require.Zero(t, code, said)
		require.NotContains(t, out+said, "hint", words)
	}
	require.Zero(t, l.hintsInTerminal("rse show DISK --json"))

	for _, step := range []struct {
		change string
		hints  int
	}{
		{"rse show DISK", 1},
		{"rse attribute DISK keep_last_copies=true", 0},
		{"rse attribute DISK keep_last_copies=false", 0},
		{"rse attribute DISK --delete keep_last_copies", 1},
		{"rse update DISK --no-delete", 0},
	} {
		l.prints(step.change)
		for _, words := range commands {
			require.Equal(t, step.hints, l.hintsInTerminal(words), "%s after %s", words, step.change)
		}
	}

	l.prints("rse add CACHE --volatile")
	require.Zero(t, l.hintsInTerminal("rse show CACHE"))
	l.prints("add data lab:own --rse DATA --prefix own")
	require.Zero(t, l.hintsInTerminal("rse show DATA"))
	require.Zero(t, l.hintsInTerminal("rse add DATA data"))
}
