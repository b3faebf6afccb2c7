package console

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
)

// apiResponse is an http.ResponseWriter that buffers a response of the API.
type apiResponse struct {
	status int
	header http.Header
	body   bytes.Buffer
	// tail is the number of lines to keep from the end of a long response, whose start is dropped. 0 keeps all lines.
	tail int
}

// maxResponse bounds the size of a response in bytes. Lists come in pages, which are much smaller.
const maxResponse = 16 << 20

var errLongResponse = fmt.Errorf("the response is too long: the limit is %d MiB", maxResponse>>20)

func (a *apiResponse) Header() http.Header { return a.header }

func (a *apiResponse) WriteHeader(status int) { a.status = cmp.Or(a.status, status) }

func (a *apiResponse) Write(b []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	if a.body.Len()+len(b) > maxResponse/2 && a.tail > 0 {
		a.keepTail()
	}
	if a.body.Len()+len(b) > maxResponse {
		return 0, errLongResponse
	}
	return a.body.Write(b)
}

// keepTail drops all but the last a.tail lines of the body.
func (a *apiResponse) keepTail() {
	held := a.body.Bytes()
	at := len(held)
	for range a.tail + 1 {
		if at = bytes.LastIndexByte(held[:at], '\n'); at < 0 {
			return
		}
	}
	a.body.Next(at + 1)
}
