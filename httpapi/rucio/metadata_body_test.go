package rucio

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/command"
)

// The items of a request share a packer, which must not give one item the keys or the order of another.
func TestItemsGetTheRecordsOfTheirMaps(t *testing.T) {
	keys := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "é", `\u0061`}), 0, 3)
	rapid.Check(t, func(t *rapid.T) {
		var objects []string
		var want []command.Metadata
		for i, sent := range rapid.SliceOfN(keys, 1, 20).Draw(t, "items") {
			var fields []string
			values := map[string]string{}
			for j, key := range sent {
				value := strconv.Itoa(10*i + j)
				fields = append(fields, `"`+key+`": [ `+value+` ]`)
				values[strings.Replace(key, `\u0061`, "a", 1)] = "[" + value + "]"
			}
			objects = append(objects, "{"+strings.Join(fields, ",")+"}")
			want = append(want, command.MetadataOf(values))
		}

		var got []command.Metadata
		s := jsonScanner{b: []byte("[" + strings.Join(objects, ",") + "]")}
		require.NoError(t, s.readArray(func(int) error {
			record, err := s.readMetadata(compactValue)
			got = append(got, record)
			return err
		}))
		require.Equal(t, want, got)
	})
}
