package console_test

import (
	"encoding/json"
	"html"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestUsersValuesAreShownExactly(t *testing.T) {
	base, root := newCatalogue(t, "f")
	file, shown := client.DIDName{Scope: "s", Name: "f"}, map[string]string{
		"conc": "0.0004", "wl": "6.328e-07", "mass": "1234.56789", "sample": "12345678901234567", "temp": "295.5", "ok": "false",
		"list": `[0.0004,"<b>"]`, "object": `{"n":12345678901234567}`,
	}
	values := map[string]any{"taken": "2024-03-04T06:07:08+02:00"}
	for key, text := range shown {
		values[key] = json.RawMessage(text)
	}
	shown["taken"] = "2024-03-04T06:07:08+02:00"
	require.NoError(t, root.SetMetadata(t.Context(), file, values))
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/dids/s/f")
	require.NotContains(t, page, "<b>")
	require.NotContains(t, page, "transient")
	require.Contains(t, page, "<dt>Created</dt><dd><time")
	for key, text := range shown {
		require.Contains(t, html.UnescapeString(page), "<dt>"+key+"</dt><dd>"+text+"</dd>")
	}
	_, page, _ = v.get("/ui/changes/next?since=1")
	require.Contains(t, page, "sample = 12345678901234567")
	require.Contains(t, page, "conc = 0.0004")
}
