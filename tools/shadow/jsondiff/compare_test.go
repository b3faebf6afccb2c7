package jsondiff

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func parse(t *testing.T, text string) (value any) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &value))
	return value
}

func TestCompare(t *testing.T) {
	anyTime := func(want, got string) bool { return want == "TIME" && strings.HasPrefix(got, "2026") }
	for name, tt := range map[string]struct {
		rules     Rules
		want, got string
		differ    []string
	}{
		"equal":               {want: `{"a":[1,{"b":null}]}`, got: `{"a":[{"b":null},1]}`},
		"order within items":  {want: `[[1,2],[3,4]]`, got: `[[4,3],[2,1]]`},
		"every place":         {want: `{"a":1,"b":"x","c":[]}`, got: `{"a":2,"b":"y","d":[]}`, differ: []string{"$.a: got 2, want 1", `$.b: got "y", want "x"`, "$.c: missing", "$.d: unexpected"}},
		"the nearest item":    {want: `[{"n":"a","s":1},{"n":"b","s":1}]`, got: `[{"n":"b","s":2},{"n":"a","s":1}]`, differ: []string{"$.[].s: got 2, want 1"}},
		"length":              {want: `[1,2]`, got: `[1]`, differ: []string{"$.[]: 1 items, want 2"}},
		"an item twice":       {want: `[1,1,2]`, got: `[1,2,2]`, differ: []string{"$.[]: got 2, want 1"}},
		"kinds":               {want: `[{"a":{}},"x"]`, got: `[{"a":[]},null]`, differ: []string{"$.[].a: got []interface {}{}, want an object", `$.[]: got <nil>, want "x"`}},
		"null is no number":   {want: `{"a":null}`, got: `{"a":0}`, differ: []string{"$.a: got 0, want <nil>"}},
		"texts by rule":       {rules: Rules{SameText: anyTime}, want: `[{"t":"TIME","TIME":1},{"t":"x"}]`, got: `[{"t":"x"},{"t":"2026-01","2026":1}]`},
		"more keys":           {rules: Rules{Superset: true}, want: `[{"a":1}]`, got: `[{"a":1,"b":2}]`},
		"more keys, no value": {rules: Rules{Superset: true}, want: `[{"a":1}]`, got: `[{"b":2}]`, differ: []string{"$.[].a: missing"}},
	} {
		t.Run(name, func(t *testing.T) {
			found := tt.rules.Compare(parse(t, tt.want), parse(t, tt.got))
			require.Len(t, found, len(tt.differ), "%v", found)
			for i, difference := range found {
				require.Contains(t, difference.String(), tt.differ[i])
			}
		})
	}
}

// Two lists without a common item must not cost the square of their length.
func TestCompareLongLists(t *testing.T) {
	var want, got []any
	for i := range 100_000 {
		want, got = append(want, float64(i)), append(got, float64(-i-1))
	}
	require.Len(t, Rules{}.Compare(want, got), maxPairs)
}

func TestParseLines(t *testing.T) {
	values, err := ParseLines([]byte("{\"a\":1}\n\n[2]\n"))
	require.NoError(t, err)
	require.Equal(t, []any{map[string]any{"a": 1.0}, []any{2.0}}, values)
	_, err = ParseLines([]byte("<p>"))
	require.ErrorContains(t, err, "<p>")
}
