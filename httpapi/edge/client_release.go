package edge

import (
	"net/http"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// ErrOldProgram refuses a request for which IsFromOldGoClient is true, and with which an old program could do harm.
var ErrOldProgram error = command.Errorf(command.CodeInvalidValue,
	"this request is not safe from a command, mover or Go client before 0.13.0: upgrade it; another program must set a User-Agent of its own")

// IsFromOldGoClient reports whether a request may come from a command, mover or Go client before 0.13.0. These name no
// release, and give each write an idempotency key.
func (req *Request) IsFromOldGoClient() bool {
	if req.Request.Method != http.MethodGet && req.RequestHeader(headerKey) == "" {
		return false
	}
	return strings.HasPrefix(req.RequestHeader("User-Agent"), "Go-http-client/")
}
