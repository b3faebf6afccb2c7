package server

import (
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/httpapi/plainhttp"
)

const (
	// streamBytes is the memory of a stream of HTTP/2 that waits, with its goroutine.
	streamBytes = 20 << 10
	// fieldBytes is the memory that a parsed field of a header takes beside its text.
	fieldBytes = 64
	// maxStreams is the number of concurrent streams of a connection.
	maxStreams = 250
)

// enter charges what a request holds before its handler runs. A small request of HTTP/1 is part of its connection's memory.
func (s *Server) enter(req *edge.Request, w http.ResponseWriter) error {
	r := req.Request
	head, body := headerBytes(r), s.bufferedBytes(r)
	if r.ProtoMajor != 2 && head+body <= limits.SmallRequest {
		return nil
	}

	isHuge := head > limits.HugeHeader
	if r.TLS != nil && isHuge {
		head *= 2 // the buffers of the connection have grown too
	}
	if r.ProtoMajor == 2 {
		head += streamBytes
	}

	client := s.arrivingClient(req)
	err := req.Ticket().Enter(req.Conn(), client, head, body)
	if err == nil {
		return nil
	}

	isProbe := req.Route != nil && req.Route.NeverQueues() && !isHuge && body == 0
	if isProbe && req.Ticket().HoldRefusal(client, head) == nil {
		return nil // its response takes no more memory than a refusal
	}

	if r.ProtoMajor == 2 {
		_ = r.Body.Close() // drops the bytes that still arrive
		if req.Ticket().HoldRefusal(client, head) != nil {
			panic(http.ErrAbortHandler) // resets the stream
		}
	}
	if isHuge {
		w.Header().Set("Connection", "close") // the connection would keep the buffers of that header
	}
	return err
}

// arrivingClient returns the client against whose share a request counts before it is authenticated. Probes, logins and
// diagnosis have their own share, so that they pass beside their sender's crowd.
func (s *Server) arrivingClient(req *edge.Request) string {
	if req.Route == nil {
		return "source " + req.ClientNetwork()
	}
	if req.Route.NeverQueues() {
		return "probes of " + req.ClientNetwork()
	}
	if account := s.Authenticator.KnownAccount(req); account != "" {
		return account
	}
	return "source " + req.ClientNetwork()
}

// headerBytes returns the memory of a request's parsed header.
func headerBytes(r *http.Request) int64 {
	size := 2*len(r.RequestURI) + len(r.Host) // the query is decoded too
	for name, values := range r.Header {
		for _, value := range values {
			size += len(name) + len(value) + fieldBytes
		}
	}
	return int64(size)
}

// bufferedBytes returns the most bytes of a body that the server takes in although no handler reads them.
func (s *Server) bufferedBytes(r *http.Request) int64 {
	if r.ProtoMajor != 2 {
		if r.ContentLength > plainhttp.MaxRequest {
			return 0
		}
		return max(r.ContentLength, 0)
	}

	window := int64(s.http.HTTP2.MaxReceiveBufferPerStream)
	if r.ContentLength < 0 {
		return window
	}
	return min(r.ContentLength, window)
}

// flushStream sends the rest of a response of HTTP/2. net/http would do that after the handler, where a client that does not
// read could keep the stream's memory without a charge.
func (s *Server) flushStream(w http.ResponseWriter, r *http.Request) {
	if r.ProtoMajor != 2 {
		return
	}

	stream := http.NewResponseController(w)
	_ = stream.SetWriteDeadline(time.Now().Add(s.Limits().Stall))
	_ = stream.Flush()
}

// http2Limits returns the settings of HTTP/2 for a node that has so many bytes for the requests that arrive.
func http2Limits(arrivals int64) *http.HTTP2Config {
	window := int(min(max(arrivals/512, 64<<10), 1<<20))
	return &http.HTTP2Config{
		// A connection keeps a buffer for the largest frame that it has read, and net/http would allow 1 MiB.
		MaxReadFrameSize: 16 << 10,
		// The connection's window fits those of all its streams, so unread bodies cannot block one that is being read.
		MaxConcurrentStreams:          maxStreams,
		MaxReceiveBufferPerStream:     window,
		MaxReceiveBufferPerConnection: maxStreams * window,
	}
}
