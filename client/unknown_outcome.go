package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"slices"
	"sync/atomic"
)

// errResponseLost is the cause of an unknown outcome if net/http has hidden the attempt that failed.
var errResponseLost = errors.New("the connection broke after the request was sent")

// pendingWrite remembers whether an attempt of a write may have taken effect. It is safe for concurrent use.
type pendingWrite struct {
	// key is the Idempotency-Key of all attempts.
	key string
	// doubt is the error of the first attempt whose outcome is unknown, or nil.
	doubt atomic.Pointer[error]
}

// record notes the result of an attempt. Only a success or a stored response removes an earlier doubt. Any other
// refusal says only that this attempt had no effect, or is even caused by the earlier one.
func (w *pendingWrite) record(err error, sent *deliveries) {
	answered, _ := errors.AsType[*Error](err)
	switch {
	case err == nil, answered != nil && answered.stored:
		w.doubt.Store(nil)
	case answered == nil && sent.mayHaveArrived(err),
		answered != nil && (answered.Status == http.StatusBadGateway || answered.Status == http.StatusGatewayTimeout):
		w.doubt.CompareAndSwap(nil, &err)
	case sent.connections.Load() > sent.responses.Load():
		w.doubt.CompareAndSwap(nil, &errResponseLost)
	}
}

// explain returns the error to report for a write whose last attempt has failed with last.
func (w *pendingWrite) explain(last error) error {
	if cause := w.doubt.Load(); cause != nil {
		return &unknownOutcomeError{cause: *cause, last: last.Error()}
	}
	return last
}

// unknownOutcomeError is the error of a write that may have taken effect. It does not wrap the errors of later
// attempts, because callers would take those for a refusal.
type unknownOutcomeError struct {
	cause error
	last  string
}

// Error names the last failure, which usually says what to repair.
func (e *unknownOutcomeError) Error() string {
	return fmt.Sprintf("%v: the write may or may not take effect, so check before you repeat it (last attempt: %s)", ErrUnknownOutcome, e.last)
}

// Unwrap returns ErrUnknownOutcome, and the error of the attempt that may have taken effect.
func (e *unknownOutcomeError) Unwrap() []error { return []error{ErrUnknownOutcome, e.cause} }

// isStored reports whether a refusal is the response that the cluster has stored under the write's idempotency key.
// A node sets the session cookie once the write has passed through the log, and stores all but temporary refusals.
func isStored(response *http.Response) bool {
	if response.Header.Get("X-Dapple-Repeated") != "" {
		return true
	}
	temporary := response.StatusCode == http.StatusTooManyRequests || response.StatusCode > http.StatusInternalServerError
	return !temporary && slices.ContainsFunc(response.Cookies(), func(c *http.Cookie) bool { return c.Name == sessionCookie })
}

// deliveries counts what the transport does during one attempt. If a reused connection breaks, net/http silently
// repeats a request that has an Idempotency-Key, and reports only the second result.
type deliveries struct {
	traced                 atomic.Bool
	connections, responses atomic.Int32
}

// trace returns a context with which a request is counted.
func (d *deliveries) trace(ctx context.Context) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn:              func(string) { d.traced.Store(true) },
		GotConn:              func(httptrace.GotConnInfo) { d.connections.Add(1) },
		GotFirstResponseByte: func() { d.responses.Add(1) },
	})
}

// mayHaveArrived reports whether a request that failed with err can have reached a node.
func (d *deliveries) mayHaveArrived(err error) bool {
	return d.connections.Load() > 0 || !d.traced.Load() && !neverSent(err)
}
