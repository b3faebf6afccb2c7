package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCSVCellIsNoFormulaAndNoEscapeCode(t *testing.T) {
	for value, want := range map[string]string{
		`"=1+1"`: "'=1+1", `"x;=1+1"`: "x;'=1+1", `"x; @a;\"-b"`: `x;' @a;'"-b`, `"a\u001b[2J"`: `a\x1b[2J`, `"\t=1"`: `\t=1`,
		`"a-b;c"`: "a-b;c", `-5`: "-5", `null`: "",
	} {
		require.Equal(t, want, csvCell(json.RawMessage(value)), value)
	}
}

func TestNamesOfFieldsAreEscaped(t *testing.T) {
	var out strings.Builder
	require.NoError(t, PrintItem(&Streams{Out: &out}, &Format{}, nil, NewField("a\u202eb", "v")))
	require.Equal(t, "a\\u202eb:  v\n", out.String())
}
