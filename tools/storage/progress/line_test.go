package progress

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLine(t *testing.T) {
	for width, want := range map[int]string{0: "1 of 2 files\n", 7: "\r\x1b[K1 of 2\r\x1b[K"} {
		var out strings.Builder
		ticks := make(chan time.Time)
		l := startLine(&out, width, ticks, func() string { return "1 of 2 files" })
		l.Println(&out, "first")
		ticks <- time.Time{}
		l.Stop()
		l.Stop()
		require.Equal(t, "first\n"+want, out.String())
	}
}

func TestFileIsNoTerminal(t *testing.T) {
	file, err := os.Create(t.TempDir() + "/log")
	require.NoError(t, err)
	defer file.Close()
	l := Show(file, func() string { return "" })
	l.Stop()
	require.Zero(t, l.width)
}
