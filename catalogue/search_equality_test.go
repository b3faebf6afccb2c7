package catalogue_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
)

// equalValues has groups of JSON values. A search must find each value equal to those of its group, and to no other.
var equalValues = [][]string{
	{`7`, `"7"`, `7.0`, `0.7e1`},
	{`"007"`},
	{`"07"`},
	{`"07.0"`},
	{`-7`},
	{`"-07"`},
	{`0`, `"0.0"`},
	{`"00"`},
	{`0.5`, `"0.50"`},
	{`"7b"`},
	{`"control"`},
	{`""`},
	{`true`, `"true"`},
	{`false`},
	{`[7]`},
	{`{"a":7}`},
	{`null`},
	{`"2026-01-02"`, `"2026-01-02T01:00:00+01:00"`},
	{`"2026-01-03"`},
}

func TestEqualAndUnequalDivideTheDIDsWithAKey(t *testing.T) {
	for seed := range uint64(8) {
		s, random := newDIDStore(t), rand.New(rand.NewPCG(seed, 79))
		if seed%2 == 1 {
			didDo(s, "root", catalogue.SetSetting, set(metaindex.Setting, "own"))
		}
		add := &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{{Scope: "s", Name: "bare", Bytes: 1, Adler32: "0cc737eb"}}}
		var all []string
		byGroup := make([][]string, len(equalValues))
		for n := range 40 {
			name, group := fmt.Sprintf("f%02d", n), random.IntN(len(equalValues))
			meta := map[string]string{"own": equalValues[group][random.IntN(len(equalValues[group]))]}
			add.Files = append(add.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 1, Adler32: "0cc737eb", Meta: meta})
			all, byGroup[group] = append(all, name), append(byGroup[group], name)
		}
		didDo(s, "root", catalogue.AddReplicas, add)
		s.index(2000)
		indexed, err := metaindex.Has(s.tx, "own")
		require.NoError(t, err)
		require.Equal(t, seed%2 == 1, indexed)
		find := func(key, value string) []string {
			return foundBy(t, s.tx, "s", [][]query.Condition{{{Key: key, Value: value}, {Key: "name", Value: "f*"}}}, query.SearchOptions{Type: "all"})
		}
		asked := []string{"*", "0*", "None", "True", "8", "0007", "2026-01-04"}
		for group, values := range equalValues {
			for _, value := range values {
				value = strings.Trim(value, `"`)
				require.Equal(t, byGroup[group], find("own", value), "seed %d: %s", seed, value)
				asked = append(asked, value)
			}
		}
		for _, value := range asked {
			require.ElementsMatch(t, all, append(find("own", value), find("own.ne", value)...), "seed %d: %s", seed, value)
		}
		require.ElementsMatch(t, slices.Concat(byGroup[:4]...), find("own.gte", "007"), "other comparisons still read numbers")
	}
}
