package program

import (
	"context"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The test does not answer, so a command that asks deletes nothing.
func TestTerminalAsksBeforeADatasetTakesLastCopies(t *testing.T) {
	l, _ := newWithoutOriginals(t)
	words := strings.Fields("did delete lab:here lab:all")
	terminal, screen := openTerminal(t)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	code := make(chan int)
	go func() { code <- run(ctx, words, io.Discard, terminal) }()
	line, err := screen.ReadString('\n')
	require.NoError(t, err)
	require.Contains(t, line, lastCopiesWarning)
	_, err = screen.Peek(1) // the question, or the error if the test has no controlling terminal
	require.NoError(t, err)
	interrupt()
	require.Equal(t, exitFailure, <-code)
	require.NotContains(t, l.prints("did meta lab:all"), "expired_at")
	require.Equal(t, map[string]string{"gone/a": "1", "gone/b": "2", "here": "3"}, l.stored("backup/lab"))

	require.Zero(t, run(t.Context(), append(words, "--yes"), io.Discard, terminal))
	require.NotContains(t, l.stored("backup/lab"), "here")
}
