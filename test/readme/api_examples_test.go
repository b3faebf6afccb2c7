package readme

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// apiExample is the request that the page /docs offers for an operation.
type apiExample struct {
	id, method, target string
	body               []byte
}

func newAPIExample(t *testing.T, method, path string, o *openapi3.Operation) apiExample {
	t.Helper()
	query := url.Values{}
	for _, ref := range o.Parameters {
		switch p := ref.Value; {
		case p.Example == nil:
			assert.False(t, p.Required, "%s has no example of %s", o.OperationID, p.Name)
		case p.In == "query":
			query.Set(p.Name, fmt.Sprint(p.Example))
		case p.Name != "rule":
			path = strings.Replace(path, "{"+p.Name+"}", fmt.Sprint(p.Example), 1)
		}
	}
	e := apiExample{id: o.OperationID, method: method, target: path + "?" + query.Encode()}
	if o.RequestBody != nil {
		var err error
		e.body, err = json.Marshal(o.RequestBody.Value.Content.Get("application/json").Example)
		require.NoError(t, err)
	}
	return e
}

// apiExamples returns the examples for replicas, DIDs and rules, in the order of their file.
func apiExamples(t *testing.T, text []byte) (all []apiExample) {
	t.Helper()
	document, err := openapi3.NewLoader().LoadFromData(text)
	require.NoError(t, err)
	for path, item := range document.Paths.Map() {
		for method, o := range item.Operations() {
			if slices.Contains([]string{"replicas", "dids", "rules"}, o.Tags[0]) && !strings.HasPrefix(o.Summary, "Always ") {
				all = append(all, newAPIExample(t, method, path, o))
			}
		}
	}
	order, err := os.ReadFile("../../httpapi/openapi/examples.yml")
	require.NoError(t, err)
	position := func(e apiExample) int { return bytes.Index(order, []byte("operation: "+e.id+"\n")) }
	slices.SortFunc(all, func(a, b apiExample) int { return position(a) - position(b) })
	return all
}

func TestExamplesRunInTheDemo(t *testing.T) {
	testrun.Slow(t)
	program := sharedProgram(t)
	node, rule := startExample(t, program)[0], ""
	header := http.Header{"X-Rucio-Username": {"ddmlab"}, "X-Rucio-Password": {"secret"}}
	send := func(e apiExample) (int, []byte) {
		request, err := http.NewRequestWithContext(t.Context(), e.method, node+strings.Replace(e.target, "{rule}", rule, 1), bytes.NewReader(e.body))
		require.NoError(t, err)
		request.Header = header
		response, err := http.DefaultTransport.RoundTrip(request) // it follows no redirect
		require.NoError(t, err)
		defer response.Body.Close()
		if token := response.Header.Get("X-Rucio-Auth-Token"); token != "" {
			header = http.Header{"X-Rucio-Auth-Token": {token}}
		}
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		return response.StatusCode, body
	}
	send(apiExample{target: "/auth/userpass"})
	require.Eventually(t, func() bool {
		status, _ := send(apiExample{target: "/requests/history/demo/run0001.part1/SOUTH_DISK"})
		return status == http.StatusOK
	}, time.Minute, 100*time.Millisecond, "the demo's first copy")
	_, document := send(apiExample{target: "/openapi.json"})
	examples := apiExamples(t, document)
	t.Logf("%d operations", len(examples))
	require.Greater(t, len(examples), 80)
	for _, e := range examples {
		if e.id == "signURL" { // the demo has no object store
			continue
		}
		status, body := send(e)
		assert.Less(t, status, 400, "%s: %s", e.id, body)
		if status == http.StatusCreated && strings.HasPrefix(e.target, "/rules") { // as the page does
			rule = string(regexp.MustCompile(`[0-9a-f]{32}`).Find(body))
		}
	}
}
