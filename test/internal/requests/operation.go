// Package requests generates requests from the OpenAPI document, for tests that must cover every route.
//
// ReadOperations describes the parameters and the body of each operation as shapes. Operation.Build walks
// these shapes, and asks the test's Filler which optional fields to send, and with which values.
package requests

import (
	"fmt"
	"maps"
	"slices"

	"github.com/getkin/kin-openapi/openapi3"

	"github.com/dapple-catalogue/dapple/httpapi"
)

// Operation is one method of one path.
type Operation struct {
	Method, Path string
	Parameters   []Parameter
	Body         *Shape // nil if the operation accepts no JSON
}

// Parameter is a text in the path, the query or the header of a request.
type Parameter struct {
	In Part
	*Shape
}

// Part is a part of a request.
type Part string

// The parts of a request, with the names that OpenAPI gives them.
const (
	InPath   Part = "path"
	InQuery  Part = "query"
	InHeader Part = "header"
	InBody   Part = "body"
)

// String returns the method and the path.
func (o *Operation) String() string { return o.Method + " " + o.Path }

// ReadOperations returns all operations of the API, sorted by path and method. The caller may change them.
func ReadOperations() ([]*Operation, error) {
	text, err := httpapi.OpenAPI()
	if err != nil {
		return nil, err
	}
	return parseOperations(text)
}

func parseOperations(text []byte) (all []*Operation, err error) {
	document, err := openapi3.NewLoader().LoadFromData(text)
	if err != nil {
		return nil, fmt.Errorf("read the OpenAPI document: %w", err)
	}
	paths := document.Paths.Map()
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		methods := paths[path].Operations()
		for _, method := range slices.Sorted(maps.Keys(methods)) {
			o := &Operation{Method: method, Path: path, Body: bodyOf(methods[method])}
			for _, p := range slices.Concat(paths[path].Parameters, methods[method].Parameters) {
				o.Parameters = append(o.Parameters, parameterOf(p.Value))
			}
			all = append(all, o)
		}
	}
	return all, nil
}

func parameterOf(described *openapi3.Parameter) Parameter {
	s := &Shape{Name: described.Name, Required: described.Required}
	s.addSchema(described.Schema, maxDepth)
	return Parameter{In: Part(described.In), Shape: s}
}

func bodyOf(described *openapi3.Operation) *Shape {
	if described.RequestBody == nil {
		return nil
	}
	content := described.RequestBody.Value.Content.Get("application/json")
	if content == nil {
		return nil
	}
	s := &Shape{}
	s.addSchema(content.Schema, maxDepth)
	return s
}
