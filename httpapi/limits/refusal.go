package limits

import (
	"math"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// Limit names a limit that protects other clients. The metric dapple_http_limit_refusals_total
// counts refusals by it.
type Limit string

// The limits of this package, by their labels in metrics. Other packages define more.
const (
	limitMemory      Limit = "memory"           // memory of the streams, headers and bodies of all requests
	limitMemoryShare Limit = "memory_share"     // the same of one account or source address
	limitBodies      Limit = "bodies"           // total memory of all request bodies
	limitBodyShare   Limit = "bodies_share"     // memory of the request bodies of one account or source address
	SlowBody         Limit = "slow_body"        // time that a request body may take to arrive
	Waits            Limit = "waits"            // requests per account or address that wait for this node to catch up
	limitRefused     Limit = "refused_writes"   // rate of one account's writes that are denied for lack of permission
	limitWork        Limit = "work_share"       // rate of state machine work that one account's writes cause
	LongReads        Limit = "long_reads"       // concurrent reads that scan or send much data
	limitLongShare   Limit = "long_reads_share" // concurrent long reads of one account
	limitPages       Limit = "pages"            // memory of the pages of lists, in total or of one account
	SlowRead         Limit = "slow_read"        // minimum speed at which a client reads a long response
)

// All lists the limits of this package.
var All = [...]Limit{
	limitMemory, limitMemoryShare, limitBodies, limitBodyShare, SlowBody, Waits, limitRefused, limitWork, LongReads, limitLongShare, limitPages, SlowRead,
}

// Error reports that a limit refused a request. Its code is CodeOverloaded, and its response has a
// Retry-After header.
type Error struct {
	// Limit is the limit that has refused the request.
	Limit Limit
	after time.Duration
	cause error
	// IsTooOften selects status 429 instead of 503.
	IsTooOften bool
	// IsOwnShare is set if the client alone has caused the refusal, so that it is not a failure of the node.
	IsOwnShare bool
}

// OverLimit returns an Error with status 503, which Rucio's client and the Go clients of all
// releases retry. The client is asked to retry after the given time, at least one second.
func OverLimit(by Limit, after time.Duration, format string, args ...any) error {
	return &Error{Limit: by, after: after, cause: command.Errorf(command.CodeOverloaded, format, args...)}
}

// OverShare is OverLimit for a client that exceeds its own share of a limit, or is too slow. Such a refusal does not
// count as a failure of the node.
func OverShare(by Limit, after time.Duration, format string, args ...any) error {
	return &Error{Limit: by, after: after, cause: command.Errorf(command.CodeOverloaded, format, args...), IsOwnShare: true}
}

// TooOften returns an Error for a refused request for which a retry within seconds cannot help, such as after
// many wrong passwords. Its status is 429, so that a load balancer does not count it as a failure of the node.
func TooOften(by Limit, after time.Duration, format string, args ...any) error {
	return &Error{Limit: by, after: after, cause: command.Errorf(command.CodeOverloaded, format, args...), IsTooOften: true, IsOwnShare: true}
}

// Error implements error.
func (e *Error) Error() string { return e.cause.Error() }

// Unwrap returns the underlying command.Error, whose code is CodeOverloaded.
func (e *Error) Unwrap() error { return e.cause }

// RetryAfter returns the value of the header Retry-After.
func (e *Error) RetryAfter() string {
	return strconv.Itoa(max(1, int(math.Ceil(e.after.Seconds()))))
}
