package edge

import (
	"errors"
	"net/http"
	"os"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

// RequestOutcome says how a request has ended. Its status cannot: Rucio reports some mistakes of clients with 500 or
// 503, and a response that is cut short has already sent its 200.
type RequestOutcome uint8

const (
	// OutcomeOK is a complete response without an error.
	OutcomeOK RequestOutcome = iota
	// OutcomeClientError is a request that is wrong or not permitted, or whose client is too slow or exceeds its share.
	OutcomeClientError
	// OutcomeFailed is a request that the node should have served, but has refused or cut short.
	OutcomeFailed
	// OutcomeClientLeft is a request whose client has stopped waiting before the end of the response.
	OutcomeClientLeft
)

var outcomeLabels = [...]string{
	OutcomeOK: "ok", OutcomeClientError: "client_error", OutcomeFailed: "failed", OutcomeClientLeft: "client_left",
}

// StatusClientLeft is the status that nginx logs for a client that has left. It is recorded, but never sent.
const StatusClientLeft = 499

// feedRoute is the route of the change feed.
const feedRoute = "/changes"

// ending holds the facts about a request's end that its status lacks.
type ending struct {
	// isKnown is set if outcome is valid. Otherwise the status decides.
	isKnown bool
	outcome RequestOutcome
	// failedByLeaving is set if the response has a 5xx status only because the client has left.
	failedByLeaving bool
	// awaitedFuture is set if the node was up to date, and the client has waited in vain for an index that the log lacks.
	awaitedFuture bool
}

// Outcome returns how the request has ended. Call it after the handler has returned, and Aborted is set.
func (req *Request) Outcome() RequestOutcome {
	switch status := req.Writer.Status(); {
	case req.ending.isKnown:
		return req.ending.outcome
	case req.Aborted, status >= http.StatusInternalServerError:
		return OutcomeFailed
	case status >= http.StatusBadRequest:
		return OutcomeClientError
	default:
		return OutcomeOK
	}
}

// RecordedStatus returns the status of a finished request for metrics and logs. It is the status of the response, or
// 499 in place of a 5xx that the client has caused by leaving.
func (req *Request) RecordedStatus() int {
	if req.ending.failedByLeaving {
		return StatusClientLeft
	}
	return req.Writer.Status()
}

// countsAsWrite reports whether the request counts as a write. Logins, and POSTs that change nothing, count as reads.
func (req *Request) countsAsWrite() bool {
	switch req.Request.Method {
	case http.MethodGet, http.MethodHead, http.MethodOptions:
		return false
	default:
		return !req.OnlyReads()
	}
}

// IsProbe reports whether the request is a health check or a scrape.
func (req *Request) IsProbe() bool {
	switch req.RoutePath() {
	case "/healthz", "/readyz", "/ping", "/metrics":
		return true
	default:
		return false
	}
}

// hasLatency reports whether the request's duration says how fast the node serves its clients. The feed, dumps and
// the routes of the cluster, such as backups, take long by design.
func (req *Request) hasLatency() bool {
	route := req.RoutePath()
	return route != feedRoute && !strings.HasPrefix(route, "/dumps/") && !strings.HasPrefix(route, "/cluster/")
}

func (req *Request) setOutcome(outcome RequestOutcome) {
	req.ending.isKnown = true
	req.ending.outcome = outcome
}

// noteError sets the outcome of a request that gets an error response. row is the error's row for this request.
func (req *Request) noteError(err error, row errorRow) {
	over, isOverLimit := errors.AsType[*limits.Error](err)

	switch {
	case isOverLimit && over.IsOwnShare, req.ending.awaitedFuture:
		req.setOutcome(OutcomeClientError)
	case isMistake(row.code) && req.Context().Err() != nil: // such as a body that has broken off
		req.setOutcome(OutcomeClientLeft)
	case isMistake(row.code):
		req.setOutcome(OutcomeClientError)
	case req.isCausedByLeaving(err):
		req.setOutcome(OutcomeClientLeft)
		req.ending.failedByLeaving = true
	default:
		req.setOutcome(OutcomeFailed)
	}
}

// isMistake reports whether an error code blames the request, whatever status its route gives to the code.
func isMistake(code command.Code) bool {
	return code == command.CodeRSEBlocked || defaultErrorRow(code).status < http.StatusInternalServerError
}

// isCausedByLeaving reports whether err only says that the client's leaving has ended a wait. The context of a request
// that the console makes also ends at the console's deadline.
func (req *Request) isCausedByLeaving(err error) bool {
	left := req.Context().Err()
	if left == nil {
		return false
	}

	code := CodeOf(err)
	return errors.Is(err, left) || code == command.CodeDeadline || code == command.CodeUnknownOutcome
}

// noteUnsent sets the outcome of a successful request whose client has not taken the response. cause is the error of
// the connection or of the request's context.
func (req *Request) noteUnsent(cause error) {
	if req.ending.isKnown {
		return
	}

	isTooSlow := errors.Is(cause, os.ErrDeadlineExceeded) || errors.Is(cause, errSlowRead)
	switch {
	case isTooSlow:
		req.setOutcome(OutcomeClientError)
	case req.RoutePath() == feedRoute: // a reader has no other way to stop following
		req.setOutcome(OutcomeOK)
	default:
		req.setOutcome(OutcomeClientLeft)
	}
}

// noteBrokenStream counts a streamed response that has ended early, and sets its outcome. cause is the node's error if
// byNode is set, and otherwise that of the connection.
func (req *Request) noteBrokenStream(byNode bool, cause error) {
	if !byNode {
		req.Shared.Metrics.brokenByClient.Inc()
		req.noteUnsent(cause)
		return
	}

	req.Shared.Metrics.brokenByServer.Inc()
	switch CodeOf(cause) {
	case command.CodeChangesGone, command.CodeCannotAuthenticate: // a reader of the feed is too slow, or its token has expired
		req.setOutcome(OutcomeClientError)
	default:
		req.setOutcome(OutcomeFailed)
	}
}
