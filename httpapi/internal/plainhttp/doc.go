// Package plainhttp answers plain HTTP/1.1 requests with less work than net/http.
//
// Most requests of a busy server are plain: a short header and a small body or none, on a connection
// that is used again and again. A Listener reads those itself and calls the handler of the
// http.Server that it belongs to. It hands every other connection to that server, with all that was
// read from it: other versions and methods, long headers, large, slow or chunked bodies, upgrades,
// HTTP/2, and whatever is malformed. So the package refuses nothing and has no parser of its own.
//
// Read listener.go first, then conn.go. request.go tells plain requests from others.
package plainhttp
