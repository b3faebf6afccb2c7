package server

import "net/http"

// Header values that many responses share. They must not be modified.
var (
	noSniffing      = []string{"nosniff"}
	httpsOnly       = []string{"max-age=31536000"} // Strict-Transport-Security for one year
	connectionClose = []string{"close"}
)

// setSecurityHeaders sets the security headers of every response. While the node is leaving or cannot catch up, it
// also closes the connection.
func (s *Server) setSecurityHeaders(header http.Header) {
	header["X-Content-Type-Options"] = noSniffing
	if s.tlsFiles != nil {
		header["Strict-Transport-Security"] = httpsOnly
	}
	// Make clients reconnect: a balancer of connections moves no open connection to another node.
	if s.Leaving() || s.KeepingUp.Failing() {
		header["Connection"] = connectionClose
	}
}
