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
