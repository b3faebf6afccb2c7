package apicheck

import (
	"errors"
	"net/http"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// Exception names a kind of response that a caller of IsRefusal judges differently from the rule.
type Exception int

const (
	// AlsoUnauthenticated counts an unaccepted token or password, for a caller that would otherwise retry for ever.
	AlsoUnauthenticated Exception = iota
	// AlsoBlocked counts an operation that is disabled at an RSE, for a caller that can continue at other RSEs.
	AlsoBlocked
	// AlsoUnsupported counts the class UnsupportedOperation, which has the status 500 below /replicas.
	AlsoUnsupported
	// AlsoRucioFailure counts the status 500 from a server that is not Dapple. Rucio sends it for many unexpected values.
	AlsoRucioFailure
	// NotDenied leaves out a lack of permission, for a caller that must stop at it.
	NotDenied
	// NotInvalid leaves out a malformed request, for a caller that must stop at it.
	NotInvalid
)

// IsRefusal reports whether a server has understood a request, and finally refuses what it asks for. A retry would not
// help, but requests for other items may succeed. That is every status 4xx, except for an unaccepted token, which
// concerns all requests, and for 429, which passes. A write whose outcome is unknown is never refused.
func IsRefusal(err error, exceptions ...Exception) bool {
	response, ok := errors.AsType[*client.Error](err)
	if !ok || errors.Is(err, client.ErrUnknownOutcome) {
		return false
	}

	has := func(e Exception) bool { return slices.Contains(exceptions, e) }
	switch {
	case errors.Is(response, client.ErrUnauthenticated):
		return has(AlsoUnauthenticated)
	case errors.Is(response, client.ErrBlocked):
		return has(AlsoBlocked)
	case errors.Is(response, client.ErrBusy):
		return false
	case errors.Is(response, client.ErrDenied):
		return !has(NotDenied)
	case errors.Is(response, client.ErrInvalid):
		return !has(NotInvalid)
	case response.Status == http.StatusInternalServerError:
		isUnsupported, isFromRucio := response.Class == "UnsupportedOperation", response.Node == ""
		return (isUnsupported && has(AlsoUnsupported)) || (isFromRucio && has(AlsoRucioFailure))
	}
	return response.Status >= http.StatusBadRequest && response.Status < http.StatusInternalServerError
}
