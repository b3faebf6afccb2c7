package rucio

import (
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDescribingAFaultCopiesNoBody(t *testing.T) {
	const size = 8 << 20
	body := []byte(`["` + strings.Repeat("é", size/2) + `",]`)

	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	err := CheckJSON(body, '[', "list")
	runtime.ReadMemStats(&after)

	require.ErrorContains(t, err, "line 1, column 4194309 (byte 8388613)")
	require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(size/8))
}

func TestFaultOfABodyThatEndsInAToken(t *testing.T) {
	for body, want := range map[string]string{
		`-`:           "the error is at the end, at line 1, column 1 (byte 1)",
		`1.`:          "the error is at the end, at line 1, column 2 (byte 2)",
		" \n":         "the error is at the end, at line 1, column 2 (byte 2)",
		`{"a": 1e`:    "the error is at the end, at line 1, column 8 (byte 8)",
		`{"a": "\u00`: "the error is at the end, at line 1, column 11 (byte 11)",
		`x{}`:         "the error is at line 1, column 1 (byte 1)",
		`{"a": é}`:    "the error is at line 1, column 7 (byte 7)",
	} {
		require.EqualError(t, CheckJSON([]byte(body), 0, "value"), "cannot decode json parameter value: "+want, body)
	}
}
