package shadow

import (
	"net/http"
	"strings"
	"sync/atomic"
	"time"
)

const (
	headerToken     = "X-Rucio-Auth-Token"
	headerAccount   = "X-Rucio-Account"
	headerException = "ExceptionClass"
)

// kind determines the way in which a request is played.
type kind uint8

const (
	read kind = iota
	write
	login
)

// answer is a server's response.
type answer struct {
	status int
	header http.Header
	body   []byte
	// cut is set if the body is not whole: it was too large, or the client went away.
	cut bool
}

// exchange is a request that passed the proxy, with Rucio's answer.
type exchange struct {
	at     time.Time
	method string
	// path is escaped, as it was sent.
	path, query string
	header      http.Header
	route       *route
	kind        kind
	sent        []byte
	sentCut     bool
	rucio       answer

	// login is the login at Dapple, if Rucio has granted this one.
	login func() (*answer, error)

	asked, answered *recorder
	// queued is set once the queue owns the bodies.
	queued bool
}

// newExchange records the body of a request while it is read.
func newExchange(r *http.Request, held *atomic.Int64) *exchange {
	e := &exchange{
		at: time.Now(), method: r.Method, path: r.URL.EscapedPath(), query: r.URL.RawQuery, header: r.Header.Clone(),
		asked: newRecorder(r.Body, r.ContentLength, held), answered: newRecorder(nil, 0, held),
	}
	e.route = findRoute(e.path)
	e.kind = kindOf(r.Method, e.route)
	if r.Body != nil && r.Body != http.NoBody {
		r.Body = readAhead(e.asked, r.Header)
	}
	return e
}

func kindOf(method string, found *route) kind {
	switch {
	case found == nil:
		return read
	case strings.HasPrefix(found.path, "/auth/") && found.path != "/auth/validate":
		return login
	case method == http.MethodGet, method == http.MethodHead, method == http.MethodOptions, method == http.MethodPost && found.postReads:
		return read
	}
	return write
}

// record records an answer while the client gets it. done is called before the client sees the end, so that
// the client's next request comes later in the queue.
func (e *exchange) record(response *http.Response, done func()) {
	e.answered.ReadCloser, e.answered.length = response.Body, response.ContentLength
	e.answered.done = func() {
		e.sent, e.sentCut = e.asked.take()
		e.rucio = answer{status: response.StatusCode, header: response.Header.Clone()}
		e.rucio.body, e.rucio.cut = e.answered.take()
		done()
	}
	if response.Body == http.NoBody || response.ContentLength == 0 || e.method == http.MethodHead {
		e.answered.length = 0
		e.answered.finish()
		return
	}
	if response.StatusCode != http.StatusSwitchingProtocols {
		response.Body = e.answered
	}
}

// leave frees the bodies unless the queue has them.
func (e *exchange) leave() {
	if !e.queued {
		e.free()
	}
}

// free releases the bodies.
func (e *exchange) free() {
	e.asked.free()
	e.answered.free()
}
