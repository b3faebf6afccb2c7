package requests

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
)

// Shape describes a parameter or a JSON value.
type Shape struct {
	Name     string // of the parameter or field
	Required bool
	Kind     Kind
	Enum     []any
	Default  any
	Fields   []*Shape // of an object. An object without fields accepts any key
	Item     *Shape   // of an array; nil if the document does not describe the items
	// Alternatives are further shapes that the value may have instead of this one.
	Alternatives []*Shape
}

// Kind is a type of JSON. It is empty if the document names no type.
type Kind string

// The kinds of shapes. Number includes integers.
const (
	Object  Kind = "object"
	Array   Kind = "array"
	Text    Kind = "string"
	Number  Kind = "number"
	Boolean Kind = "boolean"
)

// maxDepth ends the descent into a schema that contains itself.
const maxDepth = 8

// addSchema adds all parts of a schema's allOf, and the first of its alternatives, to the shape.
func (s *Shape) addSchema(ref *openapi3.SchemaRef, depth int) {
	if ref == nil || depth == 0 {
		return
	}
	schema := ref.Value
	for _, part := range schema.AllOf {
		s.addSchema(part, depth-1)
	}
	if alternatives := slices.Concat(schema.OneOf, schema.AnyOf); len(alternatives) > 0 {
		s.addSchema(alternatives[0], depth-1)
		for _, alternative := range alternatives[1:] {
			other := &Shape{Name: s.Name}
			other.addSchema(alternative, depth-1)
			s.Alternatives = append(s.Alternatives, other)
		}
	}
	if types := schema.Type.Slice(); len(types) > 0 {
		s.Kind = Kind(strings.Replace(types[0], "integer", string(Number), 1))
	}
	s.Enum = append(s.Enum, schema.Enum...)
	if schema.Default != nil {
		s.Default = schema.Default
	}
	for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
		s.field(name).addSchema(schema.Properties[name], depth-1)
	}
	for _, f := range s.Fields {
		f.Required = f.Required || slices.Contains(schema.Required, f.Name)
	}
	if schema.Items != nil {
		s.item().addSchema(schema.Items, depth-1)
	}
}

// AddExample adds the fields of a JSON text to the shape, for bodies that the document describes too loosely.
//
// A star before a key marks a required field. A value sets the kind and the default of its field, but an
// empty string sets neither. An array must have one item.
func (s *Shape) AddExample(text string) error {
	var example any
	if err := json.Unmarshal([]byte(text), &example); err != nil {
		return fmt.Errorf("example %s: %w", text, err)
	}
	s.addExample(example)
	return nil
}

func (s *Shape) addExample(example any) {
	switch value := example.(type) {
	case map[string]any:
		s.Kind = Object
		for _, key := range slices.Sorted(maps.Keys(value)) {
			name, required := strings.CutPrefix(key, "*")
			f := s.field(name)
			f.Required = f.Required || required
			f.addExample(value[key])
		}
	case []any:
		s.item().addExample(value[0])
	case float64:
		s.Kind, s.Default = Number, value
	case bool:
		s.Kind, s.Default = Boolean, value
	case string:
		if value != "" {
			s.Kind, s.Default = Text, value
		}
	}
}

// field makes the shape an object, and returns its field with a name. It adds the field if that is missing.
func (s *Shape) field(name string) *Shape {
	s.Kind = Object
	if i := slices.IndexFunc(s.Fields, func(f *Shape) bool { return f.Name == name }); i >= 0 {
		return s.Fields[i]
	}
	s.Fields = append(s.Fields, &Shape{Name: name})
	return s.Fields[len(s.Fields)-1]
}

// item makes the shape an array, and returns the shape of its items, which have the name of the array.
func (s *Shape) item() *Shape {
	s.Kind = Array
	if s.Item == nil {
		s.Item = &Shape{Name: s.Name}
	}
	return s.Item
}
