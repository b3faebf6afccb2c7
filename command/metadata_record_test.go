package command

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

func TestRecordsAgreeWithMaps(t *testing.T) {
	key := rapid.SampledFrom([]string{"", "a", "ab", "b", "é"})
	draw := rapid.MapOf(key, rapid.StringN(0, 200, -1))
	rapid.Check(t, func(t *rapid.T) {
		values, later, wanted := draw.Draw(t, "values"), draw.Draw(t, "later"), key.Draw(t, "key")
		record := MetadataOf(values)
		require.True(t, record.isValid())
		require.Equal(t, len(values), record.Len())
		require.True(t, maps.Equal(values, record.Map()))

		want, has := values[wanted]
		got, found := record.Find(wanted)
		require.Equal(t, want, got)
		require.Equal(t, has, found)

		maps.Copy(values, later)
		delete(values, wanted)
		require.Equal(t, MetadataOf(values), record.With(MetadataOf(later)).Without(wanted))
	})
}

func TestMalformedRecordsAreRefused(t *testing.T) {
	pack := func(record string, values map[string]string) error {
		return PackMetadata(&SetMetadata{Dids: []*DIDMetadata{{SetRecord: []byte(record), Set: values}, {}}})
	}
	const valid = "\x01\x02\x01a\x011\x01b\x012"
	require.NoError(t, pack(valid, nil))
	assert.Equal(t, CodeInvalidValue, CodeOf(pack(valid, map[string]string{"c": "3"})), "a record beside its map")

	for name, record := range map[string]string{
		"unknown format":          "\x02\x01\x01a\x011",
		"no keys":                 "\x01\x00",
		"cut":                     valid[:len(valid)-1],
		"a byte is left over":     valid + "x",
		"too many keys":           "\x01\xff\xff\xff\xff\x0f\x01a\x011",
		"out of order":            "\x01\x02\x01b\x011\x01a\x012",
		"repeated key":            "\x01\x02\x01a\x011\x01a\x012",
		"key is not UTF-8":        "\x01\x01\x01\xff\x011",
		"length ends a character": "\x01\x01\x01\xc3\x81\x001",
		"value is not UTF-8":      "\x01\x01\x01a\x01\xff",
	} {
		assert.Equal(t, CodeInvalidValue, CodeOf(pack(record, nil)), name)
	}
}

// FuzzMetadata checks that no record causes a panic, and that a valid one has as many keys as it states.
func FuzzMetadata(f *testing.F) {
	f.Add([]byte(MetadataOf(map[string]string{"a": "1", "b": `"é"`})))
	f.Fuzz(func(t *testing.T, b []byte) {
		record := Metadata(b)
		if values := record.Map(); record.isValid() {
			require.Len(t, values, record.Len())
		}
	})
}
