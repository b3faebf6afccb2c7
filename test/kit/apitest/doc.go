// Package apitest is what the tests of the API have in common: a catalogue in memory under a
// server, requests, and what is required of their answers. It does not import package edge, so that
// edge's own tests can use it.
package apitest
