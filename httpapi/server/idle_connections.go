package server

import (
	"net/http"

	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

// largeRequest is the size in bytes above which a request can leave much memory behind in its idle connection.
const largeRequest = 8 << 10

// closeIfCostly ends a connection after the response, if that is the only way to free the memory of its request.
// net/http keeps the last request line of an HTTP/1 connection. TLS keeps a buffer of up to 40 KiB for the largest
// records that it has read, but a new handshake costs time, so the node accepts that while it has the memory.
// HTTP/2 keeps the buffers of a huge header, and so a part of the memory for requests.
func (s *Server) closeIfCostly(w http.ResponseWriter, r *http.Request) {
	keepsLine := r.ProtoMajor == 1 && len(r.Method)+len(r.RequestURI) > largeRequest
	keepsRecords := r.TLS != nil && isLarge(r)
	keepsHeader := r.ProtoMajor == 2 && keepsRecords && s.Gate.IsCrowded() && headerBytes(r) > limits.HugeHeader
	if keepsLine || keepsHeader || (keepsRecords && s.needsRecordsFreed(r)) {
		w.Header().Set("Connection", "close")
	}
}

// needsRecordsFreed reports whether the buffers of TLS are worth the end of a connection. With HTTP/2, the connection lasts
// until its last stream has ended, and its client meanwhile opens another. So ending one of a few would take more memory.
func (s *Server) needsRecordsFreed(r *http.Request) bool {
	if r.ProtoMajor == 2 && !s.Gate.HasManyConnections() {
		return false
	}
	return s.heap != nil && s.heap.IsHalfFull()
}

// isLarge reports whether a request may exceed largeRequest with its header and its body.
func isLarge(r *http.Request) bool {
	return r.ContentLength < 0 || r.ContentLength+headerBytes(r) > largeRequest
}
