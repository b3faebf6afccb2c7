// Package edge provides the operations of a request handler: reading the body, proposing a command or
// opening a view, and responding. It knows no resources. Package server accepts connections and routes
// requests to handlers.
//
// A handler receives a Request, and a resource lists its handlers as in route.go. A write goes through
// propose.go, which reads the body (body.go) and submits the command to the log. While the queue of
// commands is full, body.go refuses writes before their body is read. idempotency_key.go
// attaches the client's key, by which package fsm recognises a retry. A list goes through stream.go.
// error_status.go maps each error code to an HTTP status, and error_response.go writes all errors.
//
// Package limits bounds every resource that a client can hold. Long responses are streamed, and an interrupted
// response never looks complete.
package edge
