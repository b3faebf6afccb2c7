package server

import (
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// shortestConnection is how long a connection lasts at a node that cannot catch up. Without it, each read would cost
// a TLS handshake while no node has a leader. A higher value keeps clients longer at such a node.
const shortestConnection = time.Second

// Header values that many responses share. They must not be modified.
var (
	noSniffing      = []string{"nosniff"}
	httpsOnly       = []string{"max-age=31536000"} // Strict-Transport-Security for one year
	connectionClose = []string{"close"}
)

// setSecurityHeaders sets the security headers of every response. While the node is leaving or cannot catch up, it
// also closes the connection.
func (s *Server) setSecurityHeaders(req *edge.Request, header http.Header) {
	header["X-Content-Type-Options"] = noSniffing
	if s.certificates != nil {
		header["Strict-Transport-Security"] = httpsOnly
	}
	// Make clients reconnect: a balancer of connections moves no open connection to another node.
	if s.Leaving() || s.KeepingUp.Failing() && time.Since(req.ConnectedAt()) > shortestConnection {
		header["Connection"] = connectionClose
	}
}
