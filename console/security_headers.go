package console

import (
	"fmt"
	"net/http"
	"time"
)

// pageTimeout is the maximum time that a browser may take to send its request and read the response.
const pageTimeout = 30 * time.Second

// maxForm bounds the size of a form in bytes.
const maxForm = 1 << 20

// withSecurityLimits sets timeouts, size limits and security headers for every request. The headers let
// browsers load resources only from this node, and forbid framing the console.
func withSecurityLimits(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, until := http.NewResponseController(w), time.Now().Add(pageTimeout)
		_, _ = conn.SetReadDeadline(until), conn.SetWriteDeadline(until) // errors are ignored: not every ResponseWriter supports deadlines
		r.Body = http.MaxBytesReader(w, r.Body, maxForm)
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "+
			"form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Cache-Control", "no-store")
		if size := len(r.URL.RequestURI()); size > maxAddress {
			http.Error(w, fmt.Sprintf("The address has %d bytes, and the limit is %d.", size, maxAddress), http.StatusBadRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}
