package server

import "net/http"

// largeRequest is the size in bytes above which a request can leave much memory behind in its idle connection.
const largeRequest = 8 << 10

// closeIfCostly ends a connection after the response, if that is the only way to free the memory of its request.
// net/http keeps the last request line of an HTTP/1 connection. TLS keeps a buffer of up to 40 KiB for the largest
// records that it has read, but a new handshake costs time, so the node accepts that while it has the memory.
func (s *Server) closeIfCostly(w http.ResponseWriter, r *http.Request) {
	keepsLine := r.ProtoMajor == 1 && len(r.Method)+len(r.RequestURI) > largeRequest
	keepsRecords := r.TLS != nil && isLarge(r)
	if keepsLine || (keepsRecords && s.isShortOfMemory()) {
		w.Header().Set("Connection", "close")
	}
}

func (s *Server) isShortOfMemory() bool { return s.heap != nil && s.heap.IsHalfFull() }

// isLarge reports whether a request may exceed largeRequest with its header and its body.
func isLarge(r *http.Request) bool {
	if r.ContentLength < 0 || r.ContentLength > largeRequest {
		return true
	}

	size := int(r.ContentLength) + len(r.RequestURI) + len(r.Host)
	for name, values := range r.Header {
		for _, value := range values {
			size += len(name) + len(": \r\n") + len(value)
		}
	}
	return size > largeRequest
}

// http2Limits lets clients send only frames of the protocol's default size. A connection keeps a buffer for the largest
// frame that it has read, and net/http would allow 1 MiB.
func http2Limits() *http.HTTP2Config {
	return &http.HTTP2Config{MaxReadFrameSize: 16 << 10}
}
