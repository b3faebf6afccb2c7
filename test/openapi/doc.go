// Package openapi uses the API's descriptions as a client's author would: it generates a client from
// /openapi.json with oapi-codegen, and reads the binary list of replicas by docs/reference/replicas.proto.
//
// testdata/client is a module of its own, so that the generator is no dependency of Dapple.
package openapi
