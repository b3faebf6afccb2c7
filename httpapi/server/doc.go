// Package server takes a request from its connection to its handler: connections and their limits,
// TLS, the route, the state's freshness and the token. It knows no resource, and it learns who is
// asking through the interface edge.Authenticator.
//
// Package plainhttp reads short requests from connections, and net/http all others.
//
// Read dispatch.go first: everything that happens to a request before its handler is there, in order.
// consistency_level.go chooses how fresh a read must be. Package edge provides the operations that the
// handler performs on the request.
package server
