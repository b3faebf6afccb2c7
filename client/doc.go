// Package client is the Go client for a Dapple cluster, and the supported Go API of this module.
// It also works with a Rucio server, for the routes that both servers have. It imports none of the
// server's packages.
//
// Create a [Client] with [New], and give it the URLs of several nodes. The Client logs in, fails
// over between the nodes, and reads its own writes on every node. It is safe for concurrent use.
//
// # Lists
//
// Methods that list items return iterators. If the connection breaks during a list, the iterator
// yields an error, so a list cannot end early unnoticed.
//
// # Errors
//
// An unsuccessful response becomes an [*Error]. Use [errors.Is] to test it for conditions such as
// [ErrNotFound] and [ErrConflict].
//
// # Retries
//
// A Client always retries reads, and writes that certainly had no effect. Once a Dapple server has
// responded, it retries other writes too. That is safe because all attempts of a write carry the
// same Idempotency-Key, and Dapple applies them only once. If an attempt may have taken effect and no
// later attempt gets its stored response, the write fails with [ErrUnknownOutcome].
package client
