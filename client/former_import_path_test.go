package client

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"
)

// Programs of the first release expect float64; test/compat builds and runs one.
func TestFormerPathDecodesFloats(t *testing.T) {
	require.False(t, floatNumbers, "under the path of today")
	var meta map[string]any
	require.NoError(t, decodeAnswer([]byte(`{"bytes": 5, "own": {"list": [1.5, "1", null]}}`), &meta))
	require.Equal(t, json.Number("5"), meta["bytes"])
	require.Equal(t, map[string]any{"bytes": 5.0, "own": map[string]any{"list": []any{1.5, "1", nil}}}, withFloats(meta))
}
