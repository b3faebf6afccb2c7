package edge

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// Limit names a limit that protects other clients. The metric dapple_http_limit_refusals_total
// counts refusals by it.
type Limit string

// The limits of this package, as metrics name them; others have theirs.
const (
	limitBodies    Limit = "bodies"           // memory of all request bodies
	limitBodyShare Limit = "bodies_share"     // memory of the bodies of one account or source
	limitSlowBody  Limit = "slow_body"        // time of a body
	limitWaits     Limit = "waits"            // requests of one account or source that wait for the state
	limitRefused   Limit = "refused_writes"   // writes without permission of one account
	limitWork      Limit = "work_share"       // work that the writes of one account cause in apply
	limitLongReads Limit = "long_reads"       // reads that scan or send much
	limitLongShare Limit = "long_reads_share" // those of one account
	limitSlowRead  Limit = "slow_read"        // time in which a client takes a long answer
)

// anonymousWaits is the maximum number of unauthenticated requests from one source that may wait for
// the state: logins, and tokens with a key that has not come to this node yet.
const anonymousWaits = 64

// LimitError is a refusal by a limit. It is answered as CodeOverloaded with a Retry-After.
type LimitError struct {
	limit Limit
	after time.Duration
	cause error
	// tooOften is set if the client has to stop what it does.
	tooOften bool
}

// OverLimit returns a LimitError with a message. It is answered 503, which Rucio's client and the Go
// clients of all releases repeat. The client is asked to retry after the given time, at least one
// second.
func OverLimit(by Limit, after time.Duration, format string, args ...any) error {
	return &LimitError{limit: by, after: after, cause: command.Errorf(command.CodeOverloaded, format, args...)}
}

// TooOften is OverLimit for what no repeat within seconds helps, such as the next of many wrong
// passwords. It is answered 429, so that a load balancer does not take the refusal for a failure of the
// node.
func TooOften(by Limit, after time.Duration, format string, args ...any) error {
	return &LimitError{limit: by, after: after, cause: command.Errorf(command.CodeOverloaded, format, args...), tooOften: true}
}

// Error implements error.
func (e *LimitError) Error() string { return e.cause.Error() }

// Unwrap leads to the error with the code.
func (e *LimitError) Unwrap() error { return e.cause }

// retryAfter is the value of the header Retry-After.
func (e *LimitError) retryAfter() string {
	return strconv.Itoa(max(1, int(math.Ceil(e.after.Seconds()))))
}

// limitOf returns the end of the message for a refusal whose source does not know the limit, or "".
func (req *Request) limitOf(err error) string {
	switch {
	case errors.As(err, new(*rucio.LongListError)):
		return fmt.Sprintf(": a request may have %d items of each kind (--max-items), so send them in parts", req.Limits().Items)
	case CodeOf(err) == command.CodeTooLarge:
		return fmt.Sprintf("; a request may have %d MiB in the log after compression, so send it in parts", command.MaxEntry>>20)
	}
	return ""
}

// explainQuota returns the end of the message for a command that apply has refused for a quota. If the node cannot
// tell more, it returns "", and the refusal stands as apply gave it.
func (req *Request) explainQuota(refused proto.Message, code command.Code) string {
	if req.Node.ExplainQuota == nil || code != command.CodeInsufficientAccountLimit && code != command.CodeRSEOverQuota {
		return ""
	}
	v, err := req.Node.reader.View()
	if err != nil {
		return ""
	}
	defer v.Close()
	text, err := req.Node.ExplainQuota(v, req.Issuer(), refused, code)
	if err != nil || text == "" {
		return ""
	}
	return " " + text
}
