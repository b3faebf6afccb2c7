package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUsageAndLimits(t *testing.T) {
	ts := newTestServer(t)
	ts.play(t, "root", []step{
		{"POST", "/rses/A", ``, 201, "", ""},
		{"PUT", "/rses/NO/usage", `{"source":"srm"}`, 404, "RSENotFound", ""},
		{"PUT", "/rses/A/usage", `{"used":1}`, 400, "KeyError", ""},
		{"PUT", "/rses/A/usage", `{"source":"rucio","used":1}`, 400, "ValueError", ""},
		{"PUT", "/rses/A/usage", `{"source":"srm","used":-1}`, 400, "InvalidObject", ""},
		{"PUT", "/rses/A/usage", `{"source":"srm","used":4,"free":6}`, 200, "", ""},
		{"PUT", "/rses/A/usage", `{"source":"srm","used":5,"free":6,"files":null}`, 200, "", ""},
		{"GET", "/rses/NO/usage/history", ``, 404, "RSENotFound", ""},
		{"GET", "/rses/NO/limits", ``, 404, "RSENotFound", ""},
		{"GET", "/rses/A/limits", ``, 200, "", "{}"},
		{"PUT", "/rses/A/limits", `{"name":"Min"}`, 400, "KeyError", ""},
		{"PUT", "/rses/A/limits", `{"name":"Min","value":"x"}`, 400, "InvalidObject", ""},
		{"PUT", "/rses/A/limits", `{"name":"Min","value":null}`, 400, "InvalidObject", ""},
		{"PUT", "/rses/A/limits", `{"name":"Min","value":"10"}`, 200, "", ""},
		{"PUT", "/rses/A/limits", `{"name":"Max","value":20}`, 200, "", ""},
		{"DELETE", "/rses/A/limits", `{"name":"Max"}`, 200, "", ""},
		{"GET", "/rses/A/limits", ``, 200, "", `{"Min":10}`},
	})
	lines := ts.Do("GET", "/rses/A/usage?per_account=true", "").Want(t, 200, "").Lines(t)
	require.Len(t, lines, 2)
	require.Equal(t, []any{}, lines[0].(map[string]any)["account_usages"])
	srm := lines[1].(map[string]any)
	require.Equal(t, []any{"srm", 5.0, 6.0, 11.0, nil}, []any{srm["source"], srm["used"], srm["free"], srm["total"], srm["files"]})
	require.Len(t, ts.Do("GET", "/rses/A/usage?source=srm", "").Want(t, 200, "").Lines(t), 1)
	history := ts.Do("GET", "/rses/A/usage/history?source=srm", "").Want(t, 200, "").Lines(t)
	require.Len(t, history, 2)
	require.Equal(t, 5.0, history[0].(map[string]any)["used"], "the latest first")
}
