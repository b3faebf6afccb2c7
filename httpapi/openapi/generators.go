package openapi

import "slices"

// addGeneratorHints adds, to all schemas below a value of the OpenAPI document, the keywords without which
// oapi-codegen generates a wrong client. That client would send null for each unset property that may be null,
// although null can clear a value. It would also round sizes and lifetimes to float32. Other generators give an
// integer without a format 32 bits.
func addGeneratorHints(value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			addGeneratorHints(item)
		}
	case object:
		if allowsType(value, "integer") {
			value["format"] = "int64"
		}
		if allowsType(value, "number") {
			value["format"] = "double"
		}
		required, _ := value["required"].([]any)
		for name, property := range objectAt(value, "properties") {
			if schema := objectAt(property); allowsType(schema, "null") && !slices.Contains(required, any(name)) {
				schema["x-omitempty"] = true
			}
		}
		for _, inner := range value {
			addGeneratorHints(inner)
		}
	}
}

// allowsType reports whether a schema names a JSON type, alone or in a list.
func allowsType(schema object, name string) bool {
	names, _ := schema["type"].([]any)
	return schema["type"] == name || slices.Contains(names, any(name))
}
