// Package goclient tests the Go client against real nodes, and holds the examples that need one.
//
// These tests cannot be in the package client: go mod tidy follows the imports of a dependency's tests, so every
// program that uses the client would download the server's modules.
package goclient
