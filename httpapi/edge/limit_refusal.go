package edge

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// Limit names a limit that protects other clients. The metric dapple_http_limit_refusals_total
// counts refusals by it.
type Limit string

// The limits of this package, by their labels in metrics. Other packages define more.
const (
	limitBodies    Limit = "bodies"           // total memory of all request bodies
	limitBodyShare Limit = "bodies_share"     // memory of the request bodies of one account or source address
	limitSlowBody  Limit = "slow_body"        // time that a request body may take to arrive
	limitWaits     Limit = "waits"            // requests per account or address that wait for this node to catch up
	limitRefused   Limit = "refused_writes"   // rate of one account's writes that are denied for lack of permission
	limitWork      Limit = "work_share"       // rate of state machine work that one account's writes cause
	limitLongReads Limit = "long_reads"       // concurrent reads that scan or send much data
	limitLongShare Limit = "long_reads_share" // concurrent long reads of one account
	limitPages     Limit = "pages"            // memory of the pages of lists, in total or of one account
	limitSlowRead  Limit = "slow_read"        // minimum speed at which a client reads a long response
)

// edgeLimits lists the limits of this package.
var edgeLimits = [...]Limit{
	limitBodies, limitBodyShare, limitSlowBody, limitWaits, limitRefused, limitWork, limitLongReads, limitLongShare, limitPages, limitSlowRead,
}

// anonymousWaits is the maximum number of unauthenticated requests from one source that may wait for
// this node to catch up: logins, and tokens whose signing key this node has not applied yet.
const anonymousWaits = 64

// LimitError reports that a limit refused a request. Its code is CodeOverloaded, and its response has a
// Retry-After header.
type LimitError struct {
	limit Limit
	after time.Duration
	cause error
	// tooOften selects status 429 instead of 503.
	tooOften bool
	// isOwnShare is set if the client alone has caused the refusal, so that it is not a failure of the node.
	isOwnShare bool
}

// OverLimit returns a LimitError with status 503, which Rucio's client and the Go clients of all
// releases retry. The client is asked to retry after the given time, at least one second.
func OverLimit(by Limit, after time.Duration, format string, args ...any) error {
	return &LimitError{limit: by, after: after, cause: command.Errorf(command.CodeOverloaded, format, args...)}
}

// OverShare is OverLimit for a client that exceeds its own share of a limit, or is too slow. Such a refusal does not
// count as a failure of the node.
func OverShare(by Limit, after time.Duration, format string, args ...any) error {
	return &LimitError{limit: by, after: after, cause: command.Errorf(command.CodeOverloaded, format, args...), isOwnShare: true}
}

// TooOften returns a LimitError for a refused request for which a retry within seconds cannot help, such as after
// many wrong passwords. Its status is 429, so that a load balancer does not count it as a failure of the node.
func TooOften(by Limit, after time.Duration, format string, args ...any) error {
	return &LimitError{limit: by, after: after, cause: command.Errorf(command.CodeOverloaded, format, args...), tooOften: true, isOwnShare: true}
}

// Error implements error.
func (e *LimitError) Error() string { return e.cause.Error() }

// Unwrap returns the underlying command.Error, whose code is CodeOverloaded.
func (e *LimitError) Unwrap() error { return e.cause }

// retryAfter returns the value of the header Retry-After.
func (e *LimitError) retryAfter() string {
	return strconv.Itoa(max(1, int(math.Ceil(e.after.Seconds()))))
}

// limitHint returns text to append to an error's message, which names the limit that the request exceeded. It
// returns "" for errors that are not about a limit, or that already name it.
func (req *Request) limitHint(err error) string {
	switch {
	case errors.As(err, new(*rucio.LongListError)):
		return fmt.Sprintf(": a request may have %d items of each kind (--max-items), so send them in parts", req.Limits().Items)
	case CodeOf(err) == command.CodeTooLarge:
		return fmt.Sprintf("; a request may have %d MiB in the log after compression, so send it in parts", command.MaxEntry>>20)
	}
	return ""
}
