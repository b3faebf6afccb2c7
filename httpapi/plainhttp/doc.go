// Package plainhttp serves plain HTTP/1.1 requests with less CPU time than net/http.
//
// Most requests of a busy server are plain: a short header and a small body or none, on a keep-alive
// connection. A Listener reads those itself and calls the handler of its http.Server. It hands every
// other connection to that server, with the bytes already read: other versions and methods, long
// headers, large, slow or chunked bodies, upgrades, HTTP/2, and malformed requests. So the package
// refuses nothing, and leaves the parsing of headers to net/http.
//
// Read listener.go first, then conn.go. request.go decides whether a request is plain.
package plainhttp
