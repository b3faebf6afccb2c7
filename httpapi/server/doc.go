// Package server takes an HTTP request from its connection to its handler. It limits connections, serves TLS, finds the
// route, waits for a fresh state, and checks the token through edge.Authenticator. It has no handlers of its own.
//
// Package plainhttp reads short requests from connections, and net/http all others.
//
// Read dispatch.go first: it has every step before the handler, in order. consistency_level.go decides how
// fresh a read must be. Package edge provides the operations that handlers perform on a request.
package server
