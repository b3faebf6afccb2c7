package migration

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// newRucio returns a client of a server that is a Rucio of a version, and has one RSE.
func newRucio(t *testing.T, version, rse string) *client.Client {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("GET /ping", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"version": "`+version+`"}`) })
	mux.HandleFunc("GET /rses/DISK", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, rse) })
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	source, err := client.New(client.Config{URLs: []string{server.URL}, Token: "t"})
	require.NoError(t, err)
	t.Cleanup(source.Close)
	return source
}

// Priority 0 is off up to Rucio 38, and the first choice since 39. Here it is off if the protocol has
// a priority above 0 elsewhere, so that other numbers mean the same.
func TestPriorityZeroKeepsItsMeaning(t *testing.T) {
	t.Parallel()
	const rse = `{"protocols": [
		{"scheme": "davs", "domains": {"wan": {"read": 0, "third_party_copy_read": 1, "write": null}}},
		{"scheme": "root", "domains": {"wan": {"read": 1}}},
		{"scheme": "srm", "domains": {"wan": {"read": 0}}}]}`
	const positive = `{"protocols": [{"scheme": "davs", "domains": {"wan": {"read": 1, "write": 2}}}]}`
	for _, tt := range []struct {
		version, rse string
		want         []string
	}{
		{"39.0.0", rse, []string{`{"wan":{"read":1,"third_party_copy_read":2}}`, `{"wan":{"read":2}}`, `{"wan":{"read":1}}`}},
		{"41.0.0rc1", rse, []string{`{"wan":{"read":1,"third_party_copy_read":2}}`, `{"wan":{"read":2}}`, `{"wan":{"read":1}}`}},
		{"38.6.0", rse, []string{`{"wan":{"read":0,"third_party_copy_read":1}}`, `{"wan":{"read":1}}`, `{"wan":{}}`}},
		{"41.0.0", positive, []string{`{"wan":{"read":1,"write":2}}`}},
	} {
		source := newRucio(t, tt.version, tt.rse)
		zero, err := readZeroPriority(t.Context(), source)
		require.NoError(t, err)
		protocols, err := listProtocols(t.Context(), &run{source: source, zeroPriority: zero}, source, "DISK")
		require.NoError(t, err)
		require.Len(t, protocols, len(tt.want))
		for i, want := range tt.want {
			got, err := json.Marshal(protocols[i].add.body.(protocol).Domains)
			require.NoError(t, err)
			require.JSONEq(t, want, string(got), "%s of Rucio %s", protocols[i].name, tt.version)
		}
	}
	_, err := readZeroPriority(t.Context(), newRucio(t, "unknown", rse))
	require.ErrorContains(t, err, `"unknown"`)
}
