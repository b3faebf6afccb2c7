// Package edge provides the operations of a request handler: reading the body, proposing a command or
// opening a view, and responding. It knows no resource, and leaves the way from the connection to the
// handler to package server.
//
// A handler receives a Request, and route.go says how a resource lists its handlers. A write goes
// through propose.go, which reads the body (body.go) and gives the command to the log; body.go refuses
// writes before their body is read while the queue of commands is full, and idempotency_key.go
// attaches the client's key (package fsm recognises the retry). A list goes through stream.go.
// error_status.go is the one table of what each error code means in HTTP, and error_answer.go the only
// writer of errors.
//
// Nothing is held for a client without a bound. A long answer is streamed, never gathered, and one
// that breaks off never looks whole.
package edge
