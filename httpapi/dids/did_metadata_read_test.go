package dids

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

func TestShownMetadataIsSortedAndKeepsFirstValues(t *testing.T) {
	var shown shownMetadata
	shown.add("name", "a \"file\"\n")
	shown.add("own", json.RawMessage(`{"x": [1, 2]}`))
	shown.add("campaign", nil)
	shown.add("own", "of the dataset")
	shown.add("campaign", "of the dataset")

	text, err := shown.appendJSON(nil)
	require.NoError(t, err)
	require.Equal(t, `{"campaign":null,"name":"a \"file\"\n","own":{"x":[1,2]}}`, string(text))

	shown.add("broken", json.RawMessage(`{`))
	_, err = shown.appendJSON(nil)
	require.Error(t, err)
}

// BenchmarkShownMetadata encodes the built-in keys of one file, as POST /dids/bulkmeta does, and as a map.
func BenchmarkShownMetadata(b *testing.B) {
	file := &did.DID{Type: command.TypeFile, Bytes: 5, Adler32: "0cc737eb", Created: 1e15, Updated: 1e15}
	b.Run("members", func(b *testing.B) {
		var shown shownMetadata
		var text []byte
		for b.Loop() {
			shown.members = shown.members[:0]
			for _, f := range did.ShownFields() {
				shown.add(f.Key, rucio.ShownValue(f, file, nil))
			}

			var err error
			text, err = shown.appendJSON(text[:0])
			require.NoError(b, err)
		}
	})
	b.Run("map", func(b *testing.B) {
		for b.Loop() {
			shown := map[string]any{}
			for _, f := range did.ShownFields() {
				shown[f.Key] = rucio.ShownValue(f, file, nil)
			}

			_, err := json.Marshal(shown)
			require.NoError(b, err)
		}
	})
}
