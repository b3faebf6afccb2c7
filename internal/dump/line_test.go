package dump

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The beginning of a line may be a valid line: without its state, a bad replica would be available.
func TestLineThatBreaksOff(t *testing.T) {
	var lines []string
	visit := func(_ int, line []byte) error {
		lines = append(lines, string(line))
		return nil
	}
	err := EachLine("in", io.MultiReader(strings.NewReader("one\ntw"), &brokenReader{}), visit)
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	require.Equal(t, []string{"one"}, lines)
	require.ErrorContains(t, err, "in:2:")
}

// If a dump breaks off after its first line, no replica loses its state: a bad one would be taken for available.
func TestDumpThatBreaksOff(t *testing.T) {
	const old = "DISK\ts\tf\t00000001\t1\t2026-01-01 00:00:00\tp\t2026-01-01 00:00:00"
	read := func(text string) (states string, err error) {
		err = EachLine("dump", strings.NewReader(text), func(_ int, line []byte) error {
			r, err := ParseReplica(string(line))
			if err == nil {
				states += r.State + ","
			}
			return err
		})
		return states, err
	}
	for end := 1; end <= len(old)+1; end++ {
		states, err := read(old + "\tA\n" + (old + "\tB")[:end])
		require.ErrorContains(t, err, "dump:2: ")
		require.Equal(t, "A,", states)
	}
	for text, want := range map[string]string{old + "\tA\n" + old + "\tB": "A,B,", old + "\n" + old: ",,", old + "\tA\n" + old + "\n": "A,,"} {
		states, err := read(text)
		require.NoError(t, err)
		require.Equal(t, want, states)
	}
}
