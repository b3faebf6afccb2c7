package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"

	"github.com/dapple-catalogue/dapple/client"
)

// refuse returns an error of the console itself. It has the type of the API's errors, so that pages treat both alike.
func refuse(status int, format string, args ...any) error {
	return &client.Error{Status: status, Message: fmt.Sprintf(format, args...)}
}

// refusalOf returns the status, class and message that a page shows for an error. It omits the request and the status
// that package client adds to an error's text.
func refusalOf(err error) client.Error {
	if answered, ok := errors.AsType[*client.Error](err); ok {
		refusal := *answered
		refusal.Message = cmp.Or(refusal.Message, http.StatusText(refusal.Status))
		return refusal
	}
	return client.Error{Status: statusOf(err), Message: err.Error()}
}

// messageOf returns the text that a page shows for an error.
func messageOf(err error) string { return refusalOf(err).Message }

// statusOf returns the HTTP status for an error of a page.
func statusOf(err error) int {
	if answered, ok := errors.AsType[*client.Error](err); ok {
		return answered.Status
	}
	if _, isTooLarge := errors.AsType[*http.MaxBytesError](err); isTooLarge {
		return http.StatusRequestEntityTooLarge
	}
	return http.StatusInternalServerError
}
