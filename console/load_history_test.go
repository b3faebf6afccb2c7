package console_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// sample holds the counts of /ui/samples under the names that scripts know.
type sample struct {
	Writes         int   `json:"writes"`
	Latencies      []int `json:"latencies"`
	WriteLatencies []int `json:"write_latencies"`
}

func (v *visitor) sampleNow() sample {
	v.t.Helper()
	_, page, _ := v.get("/ui/samples?now=1")

	var got struct{ Samples []sample }
	require.NoError(v.t, json.Unmarshal([]byte(page), &got))
	require.Len(v.t, got.Samples, 1)
	return got.Samples[0]
}

func TestSamplesCountEachWriteOnceAndNoProbe(t *testing.T) {
	const writes, probes = 20, 100
	base, root := newCatalogue(t)
	v := newVisitor(t, base)
	v.logIn("")
	before := v.sampleNow()

	addScope := func(number int) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, fmt.Sprintf("%s/accounts/root/scopes/s%d", base, number), strings.NewReader(""))
		require.NoError(t, err)
		request.Header.Set("X-Rucio-Auth-Token", root.Token())
		request.Header.Set("Idempotency-Key", fmt.Sprint("key-", number))
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		status, body, _ := v.read(response)
		require.Equal(t, http.StatusCreated, status, body)
	}
	for number := range writes {
		addScope(number)
	}
	addScope(0) // a retry

	for range probes {
		for _, path := range []string{"/healthz", "/readyz", "/ping"} {
			v.get(path)
		}
	}

	after := v.sampleNow()
	last := len(after.Latencies) - 1
	require.Equal(t, writes, after.Writes-before.Writes)
	require.Less(t, after.Latencies[last]-before.Latencies[last], probes)
	require.Equal(t, writes+1, after.WriteLatencies[last]-before.WriteLatencies[last])
}
