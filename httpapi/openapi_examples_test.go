package httpapi

import (
	"encoding/json"
	"maps"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/openapi"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

type describedOperation struct {
	method, path string
	*openapi3.Operation
}

func operationsByID(t *testing.T) map[string]describedOperation {
	t.Helper()
	all := map[string]describedOperation{}
	for path, item := range loadDocument(t).Paths.Map() {
		for method, operation := range item.Operations() {
			require.Regexp(t, `^[a-z][A-Za-z0-9]+$`, operation.OperationID, "%s %s", method, path)
			require.NotContains(t, all, operation.OperationID)
			all[operation.OperationID] = describedOperation{method, path, operation}
		}
	}
	return all
}

func TestOperationIDs(t *testing.T) {
	all := operationsByID(t)
	ids, err := os.ReadFile("openapi/ids.txt")
	require.NoError(t, err)
	for line := range strings.Lines(string(ids)) {
		o := all[strings.Fields(line)[2]]
		require.NotNil(t, o.Operation, line)
		require.Equal(t, line, o.method+" "+o.path+" "+o.OperationID+"\n")
	}
}

// newExampleServer returns a server with the data that the demo has for the examples.
func newExampleServer(t *testing.T, configure ...func(*Config)) *testServer {
	t.Helper()
	ts := newReplicaServer(t, configure...)
	ts.Do("POST", "/accounts/analysis", `{"type": "GROUP", "email": null}`).Want(t, 201, "")
	data, err := os.ReadFile(testrun.InRepository("cmd/dapple/program/dev_demo_examples.txt"))
	require.NoError(t, err)
	for line := range strings.Lines(string(data)) {
		path, body, _ := strings.Cut(line, " ")
		ts.Do("POST", "/"+path, body).Want(t, 201, "")
	}
	return ts
}

// runsInDemo matches the paths whose examples must succeed in the demo.
var runsInDemo = regexp.MustCompile(`^/(replicas|dids|rules)\b`)

// targetOf returns the path and query of an example. rule replaces the id of its rule.
func targetOf(t *testing.T, o describedOperation, e *openapi.Example, rule string) string {
	t.Helper()
	path, query := o.path, url.Values{}
	for name, value := range e.Parameters {
		i := slices.IndexFunc(o.Parameters, func(p *openapi3.ParameterRef) bool { return p.Value.Name == name })
		if assert.GreaterOrEqual(t, i, 0, "%s has no parameter %s", e.Operation, name) {
			assert.Equal(t, value, o.Parameters[i].Value.Example, e.Operation)
		}
		if name == "rule" {
			value = rule
		}
		if strings.Contains(path, "{"+name+"}") {
			path = strings.Replace(path, "{"+name+"}", value, 1)
		} else {
			query.Set(name, value)
		}
	}
	return path + "?" + query.Encode()
}

var (
	anyID   = regexp.MustCompile(`[0-9a-f]{32}`)
	anyTime = regexp.MustCompile(`\w{3}, \d\d \w{3} \d{4} [\d:]{8} UTC|\d{4}-\d\d-\d\d[T ][\d:.]+Z?`)
)

// steady returns a value as JSON, without the ids and times that differ from run to run.
func steady(t *testing.T, value any) string {
	t.Helper()
	return anyTime.ReplaceAllString(anyID.ReplaceAllString(jsonText(t, value), "ID"), "TIME")
}

// TestExamples sends the example requests, and compares the responses with the examples.
// TestEveryRouteIsDescribed validates both against their schemas.
func TestExamples(t *testing.T) {
	ts, operations := newExampleServer(t), operationsByID(t)
	examples, err := openapi.Examples()
	require.NoError(t, err)
	rule, shown := "", map[string]bool{}
	for _, e := range examples {
		o, body := operations[e.Operation], []byte{}
		shown[e.Operation] = true
		if !runsInDemo.MatchString(o.path) {
			continue
		}
		if e.Request != nil {
			require.NotNil(t, o.RequestBody.Value.Content.Get(edge.TypeJSON).Example, e.Operation)
			body, err = json.Marshal(e.Request)
			require.NoError(t, err)
		}
		got := ts.Do(o.method, targetOf(t, o, &e, rule), string(body))
		if !assert.Less(t, got.Code, 300, "%s: %s", e.Operation, got.Body) {
			continue
		}
		var response any
		switch kind := got.Header().Get("Content-Type"); {
		case kind == edge.TypeJSON:
			response = got.Value(t)
		case kind == edge.TypeLines && got.Body.Len() > 0:
			response = got.Lines(t)[0]
		}
		assert.Equal(t, steady(t, e.Response), steady(t, response), e.Operation)
		if response != nil {
			assert.NotNil(t, o.Responses.Status(got.Code).Value.Content.Get(got.Header().Get("Content-Type")).Example, e.Operation)
		}
		if e.Operation == "addRules" || e.Operation == "reduceRule" || e.Operation == "moveRule" {
			rule = anyID.FindString(got.Body.String())
		}
	}
	// These always fail.
	refused := []string{"getReplicasWithoutName", "listNewDIDs", "getRuleHistory"}
	for _, id := range slices.Sorted(maps.Keys(operations)) {
		o := operations[id]
		if o.RequestBody != nil {
			assert.NotNil(t, o.RequestBody.Value.Content.Get(edge.TypeJSON).Example, "the body of %s has no example", id)
		}
		if runsInDemo.MatchString(o.path) && !slices.Contains(refused, id) {
			assert.True(t, shown[id], "openapi/examples.yml lacks %s", id)
		}
	}
}

// exampleRequest is an example that can be sent many times, with any body, to the same state of the catalogue.
type exampleRequest struct {
	describedOperation
	body any
	send func(body string, options ...apitest.Option) apitest.Answer
}

func exampleRequests(t *testing.T, configure ...func(*Config)) (all []exampleRequest) {
	t.Helper()
	ts, operations := newExampleServer(t, configure...), operationsByID(t)
	rule := anyID.FindString(ts.Do("POST", "/rules", `{"dids": [{"scope": "example", "name": "run1.root"}], "copies": 2,
		"rse_expression": "EXAMPLE_A|EXAMPLE_B", "account": "root"}`).Want(t, 201, "").Body.String())
	examples, err := openapi.Examples()
	require.NoError(t, err)
	start := ts.Store.Tx
	for _, e := range examples {
		o := operations[e.Operation]
		target := targetOf(t, o, &e, rule)
		all = append(all, exampleRequest{o, e.Request, func(body string, options ...apitest.Option) apitest.Answer {
			ts.Store.Tx = start.Clone()
			return ts.Do(o.method, target, body, options...)
		}})
	}
	return all
}

func jsonText(t *testing.T, value any) string {
	t.Helper()
	b, err := json.Marshal(value)
	require.NoError(t, err)
	return string(b)
}

// A reader of /docs may try any example first.
func TestEachExampleRunsAlone(t *testing.T) {
	for _, e := range exampleRequests(t) {
		if runsInDemo.MatchString(e.path) {
			got := e.send(strings.TrimPrefix(jsonText(t, e.body), "null")) // no body for nil
			assert.Less(t, got.Code, 300, "%s: %s", e.OperationID, got.Body)
		}
	}
}
