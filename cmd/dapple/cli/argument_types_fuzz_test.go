package cli

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// FuzzArguments checks that no part of an accepted argument is dropped, and that no duration overflows.
func FuzzArguments(f *testing.F) {
	for _, seed := range []string{"s:f:1", "1.5w3d", "15251w", "k=1", "k=1]", "k=true", `k="x"`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if name := new(DIDName); name.UnmarshalText(text) == nil {
			require.Equal(t, string(text), name.String())
		}
		if d := new(Duration); d.UnmarshalText(text) == nil {
			require.GreaterOrEqual(t, time.Duration(*d), time.Duration(0))
		}
		if s := new(Setting); s.UnmarshalText(text) == nil {
			given := strings.TrimPrefix(string(text), s.Key+"=")
			if s.Value != given {
				sent, err := json.Marshal(s.Value)
				require.NoError(t, err)
				require.Equal(t, strings.TrimSpace(given), string(sent))
			}
		}
	})
}
