package units

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLifetimes(t *testing.T) {
	for text, want := range map[string]int64{"3600": 3600, "2.0": 2, "-1": -1, "0": 0, "0s": 0, "1.5h": 5400, "1e10": 1e10} {
		seconds, err := ParseLifetime(text)
		require.NoError(t, err, text)
		require.Equal(t, want, seconds, text)
	}
	for text, cause := range map[string]string{"2.5": "fraction", "0.4 ns": "fraction", "200d1ns": "fraction", "NaN": "fraction", "Inf": "1000 years", "soon": "not a duration"} {
		_, err := ParseLifetime(text)
		require.ErrorContains(t, err, cause, text)
	}
	require.Equal(t, "now", FormatExpiry(0))
	require.Regexp(t, `^in 2d \(2\d{3}-\d\d-\d\d [0-9:]{8} UTC\)$`, FormatExpiry(2*86400))
	require.Regexp(t, `^at 2\d{3}-`, FormatExpiry(1e10))
}
