// Package httpapi is the HTTP interface of a node: Rucio's REST API and the operator's endpoints.
//
// A route is served where its subject is, in a file per resource with the resource's routes and
// their handlers. DIDs, replicas and the change feed are here. Other subjects have a package: accounts
// (with identities and scopes), rses (with protocols and distances), rules (with limits, requests and
// subscriptions), movers, reports, operate (the cluster, its settings, backups and probes), dumps and
// traces. Their tests are here too, because they ask the whole API.
// Read api.go first: it makes the parts and joins the routes into one table.
// The packages below do the rest: server takes a request to its handler, auth says who is asking,
// edge has the operations of a handler, geo orders replicas by distance, and rucio reads and
// writes the wire format.
//
// A handler is a function of an *edge.Request. It checks syntax and limits, then either proposes
// one command or reads through one view. Resources never call each other: what two of them need
// belongs in a package below. Whether a write is allowed is decided when its command is applied,
// not here.
package httpapi
