package httpapi

import (
	"embed"

	"github.com/dapple-catalogue/dapple/httpapi/openapi"
)

// descriptions holds the YAML fragments of the OpenAPI document. Each lies beside the handlers that it describes, so
// a package with routes must lie directly in this folder, or in storage.
//
//go:embed *.yaml */*.yaml storage/*/*.yaml
var descriptions embed.FS

// OpenAPI returns the description of the whole API in JSON. An error indicates a bug in the embedded files.
func OpenAPI() ([]byte, error) { return openapi.Build(descriptions) }
