package rucio

import (
	"encoding/json"
	"slices"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

// DecodeStrings reads strings itself, and must agree with encoding/json. Unlike that, it refuses invalid UTF-8.
func FuzzDecodeStrings(f *testing.F) {
	for _, items := range []string{
		``, `""`, ` "https://a.example:443/d/f" , "b" `, `"a\/b\n\"", "\u00e9é", "c"`, `"\ud83d\ude00"`, `"\ud83d"`, "\"\xff\"",
		`"a", null`, `"a", 1`, `["a"]`, `"a`, `"\x"`, "\"\t\"", `"a" "b"`, `"a",`,
	} {
		f.Add(items)
	}

	f.Fuzz(func(t *testing.T, items string) {
		raw := []byte("[" + items + "]")
		got, err := DecodeStrings(raw, "pfns", len(raw))

		var want []*string
		isValid := utf8.Valid(raw) && json.Unmarshal(raw, &want) == nil && !slices.Contains(want, nil)
		if !isValid {
			require.Error(t, err)
			return
		}

		require.NoError(t, err)
		clear(raw) // the strings must outlive the request's buffer
		require.Len(t, got, len(want))
		for i := range want {
			require.Equal(t, *want[i], got[i])
		}
	})
}
