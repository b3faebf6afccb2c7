// Package effects tests that no account can change what another account owns, unless the policy allows it.
//
// A hostile account calls every route of the OpenAPI document on a real node, with the names of its victims in every field.
// The test reads everything that the victims own before and after, and judges each difference by its own table
// (scenario_test.go), not by the permissions of the server.
//
// "scripts/seeds effects 5" adds random requests, and "scripts/mutants effects" plants bugs that the test must catch.
package effects
