// Package state defines the interfaces that the API needs from its node: views of the catalogue, their
// freshness, and proposing commands. Package node implements them, and package apitest does so in memory.
package state
