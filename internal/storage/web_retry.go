package storage

import (
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// A busy XRootD up to 5.5.3 can confuse a new connection with a closed one that had the same file
// descriptor. It then drops the new connection, or never reads it. Behind a redirector, nearly every
// request needs a new connection, and net/http retries only on connections that it has used before.

const (
	// maxSends is the maximum number of attempts to send one request. A higher value survives more
	// dropped connections in a row, but takes longer to report a broken server.
	maxSends = 4
	// resendPause is the time by which the pause grows with each retry. The first retry has no pause.
	resendPause = 250 * time.Millisecond
)

// sendRetrying sends a request, and sends it again on a new connection if the server drops the connection.
// It never repeats a PUT, DELETE, MOVE or COPY that the server may have received, because the server may
// still carry out the first one.
func (t *webTransport) sendRetrying(by http.RoundTripper, request *http.Request) (*http.Response, error) {
	ctx := request.Context()
	for attempt := 1; ; attempt++ {
		// connecting is true while the request waits for a connection, which means that it has not been sent. It stays
		// false if the RoundTripper does not call httptrace hooks.
		var connecting atomic.Bool
		response, err := by.RoundTrip(request.WithContext(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
			GetConn: func(string) { connecting.Store(true) },
			GotConn: func(httptrace.GotConnInfo) { connecting.Store(false) },
		})))
		if err == nil || attempt == maxSends || ctx.Err() != nil {
			return response, err
		}
		harmless := connecting.Load() || !isChangingMethod(request.Method) || request.Method == "MKCOL"
		switch {
		case isIdleClose(err): // before the request went out
		case isHandshakeTimeout(err) && attempt == 1: // only once, because it takes long
		case !harmless || !isDropped(err):
			return nil, err
		}
		if timing.Sleep(ctx, time.Duration(attempt-1)*resendPause) != nil {
			return nil, err
		}
		if by, request = t.single, rewindRequest(request); request == nil {
			return nil, err
		}
	}
}

// Busy reports whether the server may accept the same request a little later.
func (e *statusError) Busy() bool {
	return hasWebStatus(e, http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusInternalServerError,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout)
}

// isDropped reports whether the server has closed or reset a connection.
func isDropped(err error) bool {
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		return (failed.Op == "read" || failed.Op == "write") && !failed.Timeout()
	}
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

// rewindRequest returns a copy of a request with an unread body, or nil if the body cannot be read again.
func rewindRequest(request *http.Request) *http.Request {
	again := request.Clone(request.Context())
	if request.Body == nil || request.Body == http.NoBody {
		return again
	}
	if request.GetBody == nil {
		return nil
	}
	var err error
	if again.Body, err = request.GetBody(); err != nil {
		return nil
	}
	return again
}

// isIdleClose and isHandshakeTimeout recognise two errors that net/http does not export.
func isIdleClose(err error) bool {
	return strings.HasSuffix(err.Error(), "server closed idle connection")
}

func isHandshakeTimeout(err error) bool {
	return strings.HasSuffix(err.Error(), "TLS handshake timeout")
}
