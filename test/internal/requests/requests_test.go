package requests

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

const document = `
openapi: 3.1.0
info: {title: example, version: "1"}
paths:
  /sets/{name}:
    parameters: [{name: name, in: path, required: true, schema: {type: string}}]
    post:
      parameters:
        - {name: kind, in: query, schema: {type: array, items: {type: string}}}
        - {name: X-Account, in: header, required: true, schema: {type: string}}
      requestBody:
        content:
          application/json:
            schema:
              allOf:
                - properties:
                    files: {type: array, items: {required: [bytes], properties: {bytes: {type: integer}, meta: {type: object}}}}
                    lifetime: {oneOf: [{type: number}, {type: boolean}]}
                - required: [files]
`

func exampleOperation(t *testing.T) *Operation {
	t.Helper()
	all, err := parseOperations([]byte(document))
	require.NoError(t, err)
	require.Len(t, all, 1)
	return all[0]
}

func requireBody(t *testing.T, want string, r Request) {
	t.Helper()
	text, err := json.Marshal(r.Body)
	require.NoError(t, err)
	require.JSONEq(t, want, string(text))
}

func TestPlaces(t *testing.T) {
	var all []string
	for _, p := range exampleOperation(t).Places() {
		all = append(all, p.At)
	}
	require.Equal(t, []string{"{name}", "?kind", "X-Account:", "", ".files", ".files[]", ".files[].bytes", ".files[].meta", ".files[].meta.*", ".lifetime"}, all)
	require.True(t, Place{At: ".files"}.Contains(".files[].bytes"))
	require.False(t, Place{At: ".file"}.Contains(".files"))
}

func TestBuild(t *testing.T) {
	o := exampleOperation(t)
	f := Filler{
		Include: func(p Place) bool { return p.Required },
		Count:   func(Place) int { return 2 },
		Value:   func(p Place) any { return fmt.Sprint(p.Kind, "/", p.Index) },
	}
	r := o.Build(f)
	require.Equal(t, "/sets/string%2F0", r.Target())
	require.Equal(t, map[string]string{"X-Account": "string/0"}, r.Header)
	requireBody(t, `{"files": [{"bytes": "number/0"}, {"bytes": "number/1"}]}`, r)

	f.Include, f.Choose = func(Place) bool { return true }, func(n int) int { return n - 1 }
	r = o.Build(f)
	require.Equal(t, "/sets/string%2F0?kind=array%2F0&kind=array%2F0", r.Target())
	requireBody(t, `{"lifetime": "boolean/0", "files": [
		{"bytes": "number/0", "meta": {"k0": "/0", "k1": "/1"}}, {"bytes": "number/1", "meta": {"k0": "/1", "k1": "/2"}}]}`, r)
}

func TestAddExample(t *testing.T) {
	o := exampleOperation(t)
	require.NoError(t, o.Body.AddExample(`{"*lifetime": "", "files": [{"*state": "A", "md5": ""}]}`))
	requireBody(t, `{"lifetime": "number <nil>", "files": [{"bytes": "number <nil>", "state": "string A"}]}`, o.Build(Filler{
		Include: func(p Place) bool { return p.Required },
		Count:   func(Place) int { return 1 },
		Value:   func(p Place) any { return fmt.Sprintf("%s %v", p.Kind, p.Default) },
	}))
	require.Error(t, o.Body.AddExample(`{`))
}
