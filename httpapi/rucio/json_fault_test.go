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
