package server

import (
	"io"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// lingerFrom is the size from which net/http closes the connection on an unread body.
const lingerFrom = 256 << 10

// anonymousLinger bounds what is read for that of a client without a token. It is more than most
// bodies have.
const anonymousLinger = 4 << 20

// linger lets a client that was refused before it had sent its large body send on for a while: most
// clients read no answer until they have sent everything, and a closed connection would hide it
// from them. Its deadline stays for what net/http still reads.
func linger(req *edge.Request) {
	r, refused, ended := req.Request, req.Writer.Status() >= http.StatusBadRequest, req.BodyEnded()
	if !refused && ended || boundUnread(req) != nil { // one that broke off is refused, and may stall again
		return
	}
	large := r.ContentLength < 0 || r.ContentLength >= lingerFrom
	if !refused || !large || ended || r.ProtoMajor != 1 || r.Header.Get("Expect") != "" {
		return
	}
	conn := http.NewResponseController(req.Writer)
	if conn.Flush() != nil || conn.SetReadDeadline(time.Now().Add(req.Limits().Stall)) != nil {
		return
	}
	most := req.Limits().Body
	if req.Issuer() == "" {
		most = min(most, anonymousLinger)
	}
	_, _ = io.CopyN(io.Discard, r.Body, most)
}

// boundUnread sets a deadline for the rest of a body. If no handler reads the body, net/http reads up
// to lingerFrom of it, with no time limit of its own: before it sends the response header and at the
// end of a request. Half of the time is left for the response, whose deadline is already running. The
// deadline does not outlive the request: net/http sets another for the next one.
func boundUnread(req *edge.Request) error {
	if req.Request.Body == http.NoBody || req.Request.ProtoMajor != 1 {
		return nil
	}
	return http.NewResponseController(req.Writer).SetReadDeadline(time.Now().Add(req.Limits().Stall / 2))
}
