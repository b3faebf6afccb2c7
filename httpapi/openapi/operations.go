package openapi

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v4"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// operationIDs has a line "METHOD PATH ID" per operation. Generated clients name their methods by
// these ids, so never change one that was released.
//
//go:embed ids.txt
var operationIDs string

//go:embed examples.yml
var examplesText []byte

// Example is a request to an operation, and the response to it.
type Example struct {
	Operation string
	// Parameters holds the path and query parameters.
	Parameters map[string]string
	// Request and Response are the bodies. If the response is a list, Response is one of its lines.
	Request, Response any
}

// Examples returns the examples of all operations, in an order in which each request succeeds.
func Examples() (all []Example, err error) {
	if err := yaml.Unmarshal(examplesText, &all); err != nil {
		return nil, fmt.Errorf("examples.yml: %w", err)
	}
	return all, nil
}

// object is a decoded JSON object in the OpenAPI document.
type object = map[string]any

// objectAt returns the object under a path of keys, or nil.
func objectAt(value any, keys ...string) object {
	o, _ := value.(object)
	for _, key := range keys {
		o, _ = o[key].(object)
	}
	return o
}

// completeOperations gives the operations of the document their ids and examples.
func completeOperations(document object) error {
	written := map[string]string{}
	for line := range strings.Lines(operationIDs) {
		if words := strings.Fields(line); len(words) == 3 {
			written[words[0]+" "+words[1]] = words[2]
		}
	}
	byID := map[string]object{}
	for path, item := range objectAt(document, "paths") {
		for method := range objectAt(item) {
			operation := objectAt(item, method)
			id, found := written[strings.ToUpper(method)+" "+path]
			if own, has := operation["operationId"].(string); has {
				id = own
			} else if !found {
				id = derivedID(method, path)
			}
			if byID[id] != nil {
				return fmt.Errorf("%s %s: another operation has the id %s", method, path, id)
			}
			operation["operationId"], byID[id] = id, operation
		}
	}
	examples, err := Examples()
	for _, e := range examples {
		if byID[e.Operation] == nil {
			return fmt.Errorf("examples.yml: no operation has the id %s", e.Operation)
		}
		e.addTo(byID[e.Operation])
	}
	for _, operation := range byID {
		describeArray(objectAt(operation, "responses", "200"))
		describeErrors(objectAt(operation, "responses"))
	}
	describeErrors(objectAt(document, "components", "responses"))
	return err
}

// derivedID builds an operation id from only the method and the path, so that other routes cannot
// change it. GET /rses/{rse}/trash-size becomes getRsesTrashSizeByRse.
func derivedID(method, path string) string {
	var (
		fixed     string
		variables []string
	)
	for segment := range strings.SplitSeq(path, "/") {
		name := ""
		for _, word := range strings.FieldsFunc(segment, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
			name += strings.ToUpper(word[:1]) + word[1:]
		}
		if strings.HasPrefix(segment, "{") {
			variables = append(variables, name)
		} else {
			fixed += name
		}
	}
	if len(variables) > 0 {
		fixed += "By" + strings.Join(variables, "And")
	}
	return method + fixed
}

// describeArray declares that the lines of a list can also be requested as one JSON array.
func describeArray(response object) {
	content := objectAt(response, "content")
	lines := objectAt(content, edge.TypeLines)
	if lines == nil {
		return
	}
	response["description"] = fmt.Sprint(response["description"], " With `Accept: application/json`, the lines come as one array.")
	if content[edge.TypeJSON] == nil {
		content[edge.TypeJSON] = object{"schema": object{"type": "array", "items": lines["schema"]}}
	}
	if example, found := lines["example"]; found {
		objectAt(content, edge.TypeJSON)["example"] = []any{example}
	}
	// With only one JSON type, a client from oapi-codegen decodes every type that contains "json" as that type, and
	// fails on lines. With two, it compares the types exactly.
	content[edge.TypeJSON+"; charset=utf-8"] = object{}
}

// describeErrors declares that the errors among responses can also be requested with the type of JSON.
func describeErrors(responses object) {
	for _, response := range responses {
		content := objectAt(response, "content")
		if body := content[edge.TypeBytes]; body != nil && objectAt(response, "headers", edge.HeaderClass) != nil {
			content[edge.TypeJSON] = body
		}
	}
}

// addTo adds the example's parameters, request body and response to an operation of the OpenAPI document. It skips
// values that the operation has no field for; a test checks that this never happens.
func (e *Example) addTo(operation object) {
	parameters, _ := operation["parameters"].([]any)
	for _, p := range parameters {
		name, _ := objectAt(p)["name"].(string)
		if value, found := e.Parameters[name]; found {
			objectAt(p)["example"] = value
		}
	}
	if media := objectAt(operation, "requestBody", "content", edge.TypeJSON); media != nil && e.Request != nil {
		media["example"] = e.Request
	}
	responses := objectAt(operation, "responses")
	content := objectAt(responses, slices.Min(slices.Collect(maps.Keys(responses))), "content")
	for _, kind := range [...]string{edge.TypeLines, edge.TypeJSON} {
		if media := objectAt(content, kind); media != nil && e.Response != nil {
			media["example"] = e.Response
			return
		}
	}
}
