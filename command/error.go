package command

import (
	"errors"
	"fmt"
)

// Error is an error with a code. The code says what kind of error it is and decides the HTTP
// status; the message is for people and names the item. Refusals of commands and queries are such
// errors, and so are proposals that got no result. An error without a code is a failure of the system.
type Error struct {
	Code Code
	// Message is stored with the results of sequences and of requests with an idempotency key. It is
	// therefore part of the replicated state: changing the text of a refusal in a command changes the
	// state that an old log replays to.
	Message string
	// Err is the underlying error, or nil. It is not sent to other nodes.
	Err error
	// Details is the encoded result that accompanies some refusals. It is usually empty.
	Details []byte
}

// Error returns the message and the cause.
func (e *Error) Error() string {
	if e.Err != nil {
		return fmt.Sprintf("%s: %v", e.Message, e.Err)
	}
	return e.Message
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Is reports whether target is an *Error with the same code, so that errors.Is works across nodes.
func (e *Error) Is(target error) bool {
	t, ok := errors.AsType[*Error](target)
	return ok && t.Code == e.Code
}

// Errorf returns an *Error with a code and a formatted message.
func Errorf(code Code, format string, args ...any) *Error {
	return &Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

// CodeOf returns the code of the *Error in err's chain, CodeOK for nil, and CodeInternal for any other error.
func CodeOf(err error) Code {
	if err == nil {
		return CodeOK
	}
	if refusal, ok := errors.AsType[*Error](err); ok {
		return refusal.Code
	}
	return CodeInternal
}
