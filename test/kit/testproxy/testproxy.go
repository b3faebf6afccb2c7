// Package testproxy forwards requests to a server, for tests that watch or disturb them.
package testproxy

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
)

// To returns a proxy to a server. It reads each request's body first: net/http closes the body when the response
// begins, and on a busy machine a plain proxy still reads it then, and cuts the response off.
func To(server *url.URL) *httputil.ReverseProxy {
	return &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(server)
		r.Out.Host = r.In.Host
		if r.Out.Body == nil {
			return
		}
		body, err := io.ReadAll(r.Out.Body)
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		r.Out.Body = io.NopCloser(bytes.NewReader(body))
	}}
}
