package openapi

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"regexp"

	"go.yaml.in/yaml/v4"
)

// busyResponse matches the line of a 503 response in the OpenAPI YAML files. When the API description is built, a
// 429 response is inserted after each match.
var busyResponse = regexp.MustCompile(`(?m)^( *)'503': .*$`)

// Build joins the YAML fragments in descriptions to one document in JSON. An error indicates a bug in those files.
func Build(descriptions fs.FS) ([]byte, error) {
	document := map[string]any{}
	err := fs.WalkDir(descriptions, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(descriptions, name)
		if err != nil {
			return err
		}
		text = busyResponse.ReplaceAll(text, []byte("$0\n${1}'429': {$$ref: '#/components/responses/TooMuch'}"))
		var part map[string]any
		if err = yaml.Unmarshal(text, &part); err == nil {
			err = mergeDescription(document, part)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	})
	if err == nil {
		err = completeOperations(document)
	}
	if err != nil {
		return nil, err
	}
	addGeneratorHints(document)
	return json.Marshal(document)
}

// mergeDescription merges part into document recursively. It fails if both define the same value.
func mergeDescription(document, part map[string]any) error {
	for key, value := range part {
		before, found := document[key]
		if !found {
			document[key] = value
			continue
		}
		whole, joins := before.(map[string]any)
		more, joined := value.(map[string]any)
		if !joins || !joined {
			return fmt.Errorf("%s is described twice", key)
		}
		if err := mergeDescription(whole, more); err != nil {
			return err
		}
	}
	return nil
}
