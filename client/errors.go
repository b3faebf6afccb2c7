package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Error is an unsuccessful response of the API.
type Error struct {
	// Status is the HTTP status, Class the name of Rucio's exception class, and Message an
	// explanation for people.
	Status         int
	Class, Message string
	// Node is the name of the node that responded. It is empty if the server is not Dapple.
	Node string
	// RetryAfter is the delay that the server requests before a retry, or 0 if the server does not
	// ask for a retry.
	RetryAfter time.Duration
	// Versions lists the first 1000 replicas whose version did not match in a conditional write.
	Versions []OtherVersion
	// Oldest is set if the client asked the change feed for events that have been discarded. It is the oldest
	// revision that the feed still has.
	Oldest uint64
	// Accounts lists the choices for Config.Account, if the identity has several accounts and no
	// default.
	Accounts []string

	fellBack bool // the node has answered from a state that may be old
	stored   bool // the cluster gives this response to every attempt of the write
	// mayBeFromProxy is set if Message names the proxy that has returned the response.
	mayBeFromProxy bool
}

// OtherVersion is a replica whose version did not match in a conditional write. Version is 0 if the
// replica does not exist.
type OtherVersion struct {
	Scope   string `json:"scope"`
	Name    string `json:"name"`
	Wanted  uint64 `json:"if_version"`
	Version uint64 `json:"version"`
}

// Error returns the class, status and message of the response.
func (e *Error) Error() string {
	if e.Class == "" {
		return fmt.Sprintf("%d %s: %s", e.Status, http.StatusText(e.Status), e.Message)
	}
	return fmt.Sprintf("%s (%d): %s", e.Class, e.Status, e.Message)
}

// Use errors.Is to test an Error for these conditions.
var (
	// ErrNotFound means that an item in the request does not exist.
	ErrNotFound = errors.New("not found")
	// ErrConflict means that the item already exists, or conflicts with the catalogue.
	ErrConflict = errors.New("conflict")
	// ErrInvalid means that the request is malformed or can never succeed.
	ErrInvalid = errors.New("invalid request")
	// ErrNoRSE means that no RSE matches the expression.
	ErrNoRSE = errors.New("no RSE matches")
	// ErrDenied means that the account lacks permission.
	ErrDenied = errors.New("access denied")
	// ErrUnauthenticated means that the token is missing or was not accepted.
	ErrUnauthenticated = errors.New("not authenticated")
	// ErrBusy means that nothing was changed, and that the request can be retried later.
	ErrBusy = errors.New("busy")
	// ErrBlocked means that the operation is disabled at an RSE. Retries fail until it is enabled
	// again.
	ErrBlocked = errors.New("blocked")
	// ErrVersion means that a conditional write found a different version, or too few good copies, and changed nothing.
	ErrVersion = errors.New("another version")
	// ErrChangesGone means that the requested changes have been trimmed from the feed.
	ErrChangesGone = errors.New("changes are gone")
	// ErrUnknownOutcome means that the write may or may not have taken effect. Check before sending
	// it again. A write fails with it if any attempt got 502, 504, another server's HTML page or no response,
	// unless a later attempt got the response that the cluster has stored for the write.
	ErrUnknownOutcome = errors.New("outcome unknown")
	// ErrNeedsUpgrade means that the node or the cluster is too old for the request.
	ErrNeedsUpgrade = errors.New("upgrade all nodes of the cluster first")
)

// Is reports whether the response matches target, one of the package's errors such as ErrNotFound. errors.Is calls it.
func (e *Error) Is(target error) bool {
	switch target {
	case ErrNotFound:
		return e.Status == http.StatusNotFound
	case ErrConflict:
		return e.isConflict()
	case ErrInvalid:
		return e.isInvalid()
	case ErrNoRSE:
		return e.matchesNoRSE()
	case ErrDenied:
		return e.Status == http.StatusUnauthorized && e.Class == classDenied
	case ErrUnauthenticated:
		return e.Status == http.StatusUnauthorized && e.Class != classDenied && !e.isConflict()
	case ErrBusy:
		return e.isBusy()
	case ErrBlocked:
		// Dapple sends 503 without Retry-After only if the operation is disabled at an RSE.
		return e.Status == http.StatusServiceUnavailable && e.Node != "" && e.RetryAfter == 0
	case ErrVersion:
		return e.Status == http.StatusPreconditionFailed && e.Class == "PreconditionFailed"
	case ErrChangesGone:
		return e.Status == http.StatusGone
	case ErrUnknownOutcome:
		return e.Status == http.StatusGatewayTimeout
	default:
		return false
	}
}

// needsUpgrade returns ErrNeedsUpgrade if a node lacks a route, or the cluster's feature level is too low. It
// returns other errors unchanged.
func needsUpgrade(err error, feature string) error {
	var e *Error
	if errors.As(err, &e) && (e.Status == http.StatusNotFound && (e.Class == "" || e.Class == "NotFound") ||
		e.Status == http.StatusServiceUnavailable && strings.Contains(e.Message, "needs feature level")) {
		if e.mayBeFromProxy {
			return fmt.Errorf("%s; otherwise this cluster does not support %s: %w", e.Message, feature, ErrNeedsUpgrade)
		}
		return fmt.Errorf("this cluster does not support %s: %w", feature, ErrNeedsUpgrade)
	}
	return err
}

const classDenied = "AccessDenied"

// isInvalid reports whether the request is wrong, so that repeating it unchanged can never succeed.
func (e *Error) isInvalid() bool {
	return e.Status == http.StatusBadRequest || e.Status == http.StatusRequestEntityTooLarge || e.Status == http.StatusUnprocessableEntity
}

// matchesNoRSE reports whether the error says that a valid RSE expression selects no RSE. The exception class alone
// does not tell, because a malformed expression has the same class.
func (e *Error) matchesNoRSE() bool {
	return e.Class == "InvalidRSEExpression" && strings.Contains(e.Message, "empty set")
}

// isBusy reports whether the node is overloaded or the client exceeded its limit.
func (e *Error) isBusy() bool {
	return e.Status == http.StatusServiceUnavailable || e.Status == http.StatusTooManyRequests
}

// isConflict reports whether the request conflicts with the catalogue. That includes a 401 of the class
// UnsupportedOperation, which is Rucio's response for a locked rule.
func (e *Error) isConflict() bool {
	return e.Status == http.StatusConflict || e.Status == http.StatusPreconditionFailed ||
		e.Status == http.StatusUnauthorized && e.Class == "UnsupportedOperation"
}

// maxErrorBody is the maximum number of bytes that are read from the body of an error response.
const maxErrorBody = 1 << 20

// errorOf converts an unsuccessful response to an Error, and closes its body.
func errorOf(response *http.Response) *Error {
	defer response.Body.Close()
	e := &Error{
		Status: response.StatusCode, Class: response.Header.Get("ExceptionClass"),
		Message: response.Header.Get("ExceptionMessage"), Node: response.Header.Get("X-Dapple-Node"),
		fellBack: isFallback(response.Header), stored: isStored(response),
	}
	if seconds, err := strconv.Atoi(response.Header.Get("Retry-After")); err == nil && seconds > 0 {
		e.RetryAfter = time.Duration(seconds) * time.Second
	}
	if accounts := response.Header.Get(headerAccounts); accounts != "" && e.Status == http.StatusPartialContent {
		e.Class, e.Accounts = "CannotAuthenticate", strings.Split(accounts, ",")
		e.Message = "the identity has several accounts and no default: set Account to one of " + strings.Join(e.Accounts, ", ")
		return e
	}
	if text := redirectedTo(response); text != "" {
		e.Message = text
		return e
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxErrorBody))
	var body struct {
		ExceptionClass, ExceptionMessage string
		Items                            []OtherVersion
		Oldest                           uint64
	}
	if err == nil && json.Unmarshal(text, &body) == nil && body.ExceptionMessage != "" {
		e.Class, e.Message, e.Versions, e.Oldest = body.ExceptionClass, body.ExceptionMessage, body.Items, body.Oldest
	}
	return e
}
