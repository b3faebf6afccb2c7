package httpapi

import (
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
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
	for line := range strings.Lines(operationIDs) {
		o := all[strings.Fields(line)[2]]
		require.NotNil(t, o.Operation, line)
		require.Equal(t, line, o.method+" "+o.path+" "+o.OperationID+"\n")
	}
	require.Equal(t, "getRsesTrashSizeByRseAndKey", derivedID("get", "/rses/{rse}/trash-size/{key}"))
	twice := object{"paths": object{"/a-b": object{"get": object{}}, "/c": object{"get": object{"operationId": "getAB"}}}}
	require.ErrorContains(t, completeOperations(twice), "another operation has the id getAB")
	require.ErrorContains(t, completeOperations(object{}), "no operation has the id")
}

func newTourServer(t *testing.T) *testServer {
	t.Helper()
	ts := newReplicaServer(t)
	ts.Do("POST", "/accounts/root/scopes/tour", "").Want(t, 201, "")
	for _, site := range [][2]string{{"SITE_DISK", "se"}, {"SITE_TAPE", "tape"}, {"OTHER_DISK", "other"}} {
		name, host := site[0], site[1]
		ts.Do("POST", "/rses/"+name, `{"lfn2pfn_algorithm": "identity"}`).Want(t, 201, "")
		ts.Do("POST", "/rses/"+name+"/protocols/davs", `{"hostname": "`+host+`.example.org", "port": 443, "prefix": "/data",
			"impl": "rucio.rse.protocols.gfal.Default", "domains": {"wan": {"read": 1, "write": 1, "delete": 1}}}`).Want(t, 201, "")
		ts.Do("POST", "/accounts/root/limits/local/"+name, `{"bytes": -1}`).Want(t, 201, "")
	}
	ts.Do("POST", "/replicas", `{"rse": "SITE_TAPE", "files": [{"scope": "tour", "name": "run1.root", "bytes": 1000, "adler32": "0cc737eb",
		"meta": {"guid": "5d41402abc4b2a76b9719d911017c592"}}]}`).Want(t, 201, "")
	ts.Do("POST", "/dids/tour/expired", `{"type": "DATASET"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/tour/expired/meta/lifetime", `{"value": -1}`).Want(t, 201, "")
	return ts
}

// targetOf returns the path and query of an example. rule replaces the id of its rule.
func targetOf(t *testing.T, o describedOperation, e *example, rule string) string {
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
	b, err := json.Marshal(value)
	require.NoError(t, err)
	return anyTime.ReplaceAllString(anyID.ReplaceAllString(string(b), "ID"), "TIME")
}

// TestExamples sends the example requests, and compares the responses with the examples.
// TestEveryRouteIsDescribed validates both against their schemas.
func TestExamples(t *testing.T) {
	ts, operations := newTourServer(t), operationsByID(t)
	examples, err := readExamples()
	require.NoError(t, err)
	rule, shown := "", map[string]bool{}
	for _, e := range examples {
		o, body := operations[e.Operation], []byte{}
		shown[e.Operation] = true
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
	// These always fail. Routes with derived ids are newer than the examples.
	refused := []string{"getReplicasWithoutName", "listNewDIDs", "getRuleHistory"}
	for _, id := range slices.Sorted(maps.Keys(operations)) {
		o := operations[id]
		wanted := regexp.MustCompile(`^/(replicas|dids|rules)\b`).MatchString(o.path) && o.Tags[0] != "movers"
		if wanted && !slices.Contains(refused, id) && strings.Contains(operationIDs, " "+id+"\n") {
			assert.True(t, shown[id], "openapi_examples.yml lacks %s", id)
		}
	}
}
