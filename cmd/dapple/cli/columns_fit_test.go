package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// On a terminal, each row takes one line: names keep their beginning and their end, texts their beginning.
func TestTablesFitTheTerminal(t *testing.T) {
	rows := func() [][]string {
		return [][]string{
			{"DID", "STATE", "ERROR"},
			{"mc23_13p6TeV:mc23_13p6TeV.601212.deriv.DAOD_PHYS.tid38190444_00", "STUCK", "the storage at the other end does not answer since yesterday"},
			{"s:short", "OK", ""},
		}
	}
	whole := rows()
	fitColumns(whole, 200)
	require.Equal(t, rows(), whole)

	cut := rows()
	fitColumns(cut, 60)
	for _, cells := range cut {
		require.LessOrEqual(t, len([]rune(strings.Join(cells, "  "))), 60, cells)
	}
	require.Regexp(t, `^mc23_13p6T.*….*38190444_00$`, cut[1][0])
	require.Regexp(t, `^the storage .*…$`, cut[1][2])
	require.Equal(t, []string{"s:short", "OK", ""}, cut[2])

	narrow := rows()
	fitColumns(narrow, 10)
	require.Len(t, []rune(narrow[1][0]), minWidth, "no cell is cut to nothing")
	fitColumns(nil, 10)
}

func TestWideCharactersTakeTwoColumns(t *testing.T) {
	var out strings.Builder
	narrow := newTable(&Streams{Out: &out})
	narrow.width = 20

	for _, cells := range [][]string{{"NAME", "SIZE"}, {"s:測定", "1"}, {"s:測定結果測定結果測定結果", "2"}, {"s:e\u0301", "3"}} {
		require.NoError(t, narrow.addRow(cells))
	}
	require.NoError(t, narrow.flush())

	require.Equal(t, "NAME           SIZE\ns:測定         1\ns:測定…定結果  2\ns:e\u0301            3\n", out.String())
}
