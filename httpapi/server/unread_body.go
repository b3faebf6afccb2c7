package server

import (
	"io"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// netHTTPDrainLimit is the number of bytes that net/http discards of a request body that the handler has left
// unread. If more remains, it closes the connection instead.
const netHTTPDrainLimit = 256 << 10

// anonymousDrainLimit is the maximum number of bytes that drainRefusedBody reads from a client without a token.
// Most bodies are smaller.
const anonymousDrainLimit = 4 << 20

// drainRefusedBody reads and discards the rest of a large body after its request was refused. Most clients read
// the response only after sending everything, so closing the connection would hide the error from them. The
// read deadline stays in force for net/http's own reads.
func drainRefusedBody(req *edge.Request) {
	r, refused, ended := req.Request, req.Writer.Status() >= http.StatusBadRequest, req.BodyEnded()
	// Set a read deadline for a refused request even if the handler has stopped reading its body: the client may
	// have stalled in the middle of the body, and net/http would block when it tries to read the rest.
	if !refused && ended {
		return
	}
	if err := req.SetUnreadBodyDeadline(); err != nil {
		return
	}

	large := r.ContentLength < 0 || r.ContentLength >= netHTTPDrainLimit
	if !refused || !large || ended || r.ProtoMajor != 1 || r.Header.Get("Expect") != "" {
		return
	}
	conn := http.NewResponseController(req.Writer)
	if conn.Flush() != nil || conn.SetReadDeadline(time.Now().Add(req.Limits().Stall)) != nil {
		return
	}
	most := req.Limits().Body
	if req.Issuer() == "" {
		most = min(most, anonymousDrainLimit)
	}
	_, _ = io.CopyN(io.Discard, r.Body, most)
}
