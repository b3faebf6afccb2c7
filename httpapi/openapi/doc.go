// Package openapi builds the OpenAPI document from the YAML fragments that lie beside the handlers, and serves it with
// a viewer.
//
// Start with document.go. shared.yaml has the definitions that all fragments use, ids.txt the ids of the operations, and
// examples.yml their examples.
package openapi
