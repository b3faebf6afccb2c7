// Package httpapi is the HTTP interface of a node: Rucio's REST API and the operator's endpoints.
//
// This package only connects the parts. Each subject has a subpackage with its routes and their handlers: replicas
// (the core), dids, rses (with protocols and distances), rules (with limits, requests and subscriptions), changes,
// accounts (with identities and scopes), movers, reports, operate (the cluster, its settings, backups and probes),
// dumps, traces and openapi. Most of their tests are in this package, because they need the whole API.
//
// Read api.go first: it creates the parts and joins their routes into one table. Among the supporting
// packages, server routes a request to its handler, auth authenticates the caller, edge has the
// operations of a handler, geo sorts replicas by distance, and rucio reads and writes the wire format.
//
// A handler is a function of an *edge.Request. It checks syntax and limits, then either proposes one
// command or reads through one view. Resources never call each other: shared code belongs in a
// supporting package. Apply, not the handler, decides whether a write is allowed.
package httpapi
