package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTransferLimits(t *testing.T) {
	ts := moverServer(t)
	const path = "/requests/transfer_limits"
	// Rucio's client sends this body.
	ts.Do("PUT", path, `{"rse_expression": "TWO", "activity": null, "direction": "D", "max_transfers": 0, "volume": null, "deadline": null,
		"strategy": null, "transfers": null, "waitings": null}`).Want(t, 201, "")
	require.Empty(t, leased(t, ts, "/transfers/lease", ""))
	list := ts.Do("GET", path, "").Want(t, 200, "").Lines(t)
	require.Len(t, list, 1)
	limit := list[0].(map[string]any)
	for key, want := range map[string]any{
		"rse_expression": "TWO", "activity": "all_activities", "direction": "DESTINATION", "max_transfers": 0.0, "volume": 0.0, "deadline": 1.0,
		"strategy": "fifo", "transfers": 0.0, "bytes_per_second": 0.0,
	} {
		require.Equal(t, want, limit[key], key)
	}
	require.NotZero(t, limit["waitings"])

	ts.Do("PUT", path, `{"rse_expression": "TWO", "max_transfers": 1}`).Want(t, 201, "")
	require.Len(t, leased(t, ts, "/transfers/lease", ""), 1)
	limit = ts.Do("GET", path, "").Want(t, 200, "").Lines(t)[0].(map[string]any)
	require.Equal(t, []any{1.0, 1.0}, []any{limit["max_transfers"], limit["transfers"]})

	ts.Do("PUT", path, `{"rse_expression": "ONE", "direction": "SOURCE", "max_transfers": null, "bytes_per_second": 5}`).Want(t, 201, "")
	list = ts.Do("GET", path, "").Want(t, 200, "").Lines(t)
	require.Len(t, list, 2)
	require.Nil(t, list[1].(map[string]any)["max_transfers"])
	ts.Do("DELETE", path, `{"rse_expression": "ONE", "activity": null, "direction": "S"}`).Want(t, 200, "")
	ts.Do("DELETE", path, `{"rse_expression": "ONE"}`).Want(t, 200, "")
	require.Len(t, ts.Do("GET", path, "").Want(t, 200, "").Lines(t), 1)

	ts.Do("PUT", path, `{"rse_expression": "TWO", "source_rse_expression": "ONE", "max_transfers": 2}`).Want(t, 201, "")
	list = ts.Do("GET", path, "").Want(t, 200, "").Lines(t)
	require.Len(t, list, 2)
	require.Equal(t, []any{"ONE", 2.0}, []any{list[1].(map[string]any)["source_rse_expression"], list[1].(map[string]any)["max_transfers"]})
	ts.Do("DELETE", path, `{"rse_expression": "TWO", "source_rse_expression": "ONE"}`).Want(t, 200, "")
	require.Len(t, ts.Do("GET", path, "").Want(t, 200, "").Lines(t), 1)

	for body, want := range map[string]string{
		`{"rse_expression": "TWO"}`: "MissingParameter",
		`{"max_transfers": 1}`:      "MissingParameter",
		`{"rse_expression": "TWO", "max_transfers": 1, "direction": "UP"}`:               "Invalid",
		`{"rse_expression": "TWO", "max_transfers": -2}`:                                 "Invalid",
		`{"rse_expression": "TWO", "max_transfers": 1, "bytes_per_second": -7}`:          "Invalid",
		`{"rse_expression": "TWO", "max_transfers": 1, "strategy": "grouped_fifo"}`:      "Invalid",
		`{"rse_expression": "NONE", "max_transfers": 1}`:                                 "InvalidRSEExpression",
		`{"rse_expression": "TWO", "max_transfers": 1, "source_rse_expression": "NONE"}`: "InvalidRSEExpression",
		`{"rse_expression": "TWO", "max_transfers": 1, "activity": "` + "\\u0000" + `"}`: "InvalidObject",
	} {
		ts.Do("PUT", path, body).Want(t, 400, want)
	}
}
