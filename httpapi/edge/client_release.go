package edge

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/version"
)

// isFromNewerRelease reports whether the request comes from a command or client of a later release than this node's.
// Such a client may send names that this node cannot know. It learns from HeaderIgnored that they had no effect.
//
// Nodes of every later release must find the release in the same place: a User-Agent such as dapple-go/0.13.0.
func (req *Request) isFromNewerRelease() bool {
	for product := range strings.FieldsSeq(req.RequestHeader("User-Agent")) {
		name, release, _ := strings.Cut(product, "/")
		if strings.HasPrefix(name, "dapple-") {
			return slices.Compare(releaseNumbers(release), releaseNumbers(version.Number)) > 0
		}
	}
	return false
}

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

// releaseNumbers returns the numbers of a version such as 0.13.0 or 0.14.0-dev.1, or nil if it is malformed.
func releaseNumbers(release string) []int {
	if suffix := strings.IndexAny(release, "-+"); suffix >= 0 {
		release = release[:suffix]
	}

	var numbers []int
	for part := range strings.SplitSeq(release, ".") {
		n, err := strconv.Atoi(part)
		if err != nil {
			return nil
		}
		numbers = append(numbers, n)
	}
	return numbers
}
