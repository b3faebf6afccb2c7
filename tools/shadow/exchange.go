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

// kind classifies a request as a read, write or login, which determines how it is replayed.
type kind uint8

const (
	read kind = iota
	write
	login
)

// reply is a server's HTTP response, with its body in memory.
type reply struct {
	status int
	header http.Header
	body   []byte
	// cut is set if the body is incomplete: it was too large, or the client disconnected.
	cut bool
}

// exchange is a request that passed through the proxy, with Rucio's response.
type exchange struct {
	at     time.Time
	method string
	// path and query are those of the request's URL. path keeps the percent-encoding that the client sent.
	path, query string
	header      http.Header
	route       *route
	kind        kind
	sent        []byte
	sentCut     bool
	rucio       reply

	// login is set only if the request is a login that Rucio has accepted. It sends the same login to Dapple, at
	// most once, and returns Dapple's response.
	login func() (*reply, error)

	asked, answered *recorder
	// queued is set once the exchange is in the queue for replay at Dapple. From then on, the replay frees the
	// recorded bodies, not the proxy's handler.
	queued bool
}

// newExchange returns an exchange that records the request's body while the proxy reads it.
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

// recordResponse records Rucio's response while the client receives it. It calls done, which queues the exchange
// for replay, before the client sees the end of the body. So the client's next request is queued after this one.
func (e *exchange) recordResponse(response *http.Response, done func()) {
	e.answered.ReadCloser, e.answered.length = response.Body, response.ContentLength
	e.answered.done = func() {
		e.sent, e.sentCut = e.asked.takeBody()
		e.rucio = reply{status: response.StatusCode, header: response.Header.Clone()}
		e.rucio.body, e.rucio.cut = e.answered.takeBody()
		done()
	}
	if response.Body == http.NoBody || response.ContentLength == 0 || e.method == http.MethodHead {
		e.answered.length = 0
		e.answered.signalDone()
		return
	}
	if response.StatusCode != http.StatusSwitchingProtocols {
		response.Body = e.answered
	}
}

func (e *exchange) freeUnlessQueued() {
	if !e.queued {
		e.freeBodies()
	}
}

func (e *exchange) freeBodies() {
	e.asked.releaseMemory()
	e.answered.releaseMemory()
}
