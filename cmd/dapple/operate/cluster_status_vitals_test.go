package operate

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// A member that reports nothing must not look like one with a full disk or without a certificate.
func TestVitalsOfASilentMemberAreUnknown(t *testing.T) {
	var members []client.Member
	require.NoError(t, json.Unmarshal([]byte(`[
		{"name": "n1", "uptime_seconds": 7265, "disk_free_bytes": 66000000000, "memory_bytes": 490000000, "memory_limit_bytes": 2147483648,
		 "log_sync_seconds": 0.0012, "round_trip_seconds": 0.15, "started_after_crash": true},
		{"name": "n2"}]`), &members))

	var out strings.Builder
	require.NoError(t, printVitals(&cli.Streams{Out: &out, Err: &out}, members))

	table := strings.Join(strings.Fields(out.String()), " ")
	require.Contains(t, table, "n1 2h1m 66 GB 490 MB of 2.1 GB 1.2 ms none 150.0 ms")
	require.Contains(t, table, "n2 unknown unknown unknown unknown unknown unknown the last run of n1 ended in a crash")
}
