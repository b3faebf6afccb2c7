package shadow

import (
	"log/slog"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"time"
)

// idleTime is the time for which an idle connection to Rucio is kept for the next request. It must be shorter
// than Rucio's own limit, which is 2 s with gunicorn and 5 s with Apache: a request that is sent while Rucio
// closes the connection fails, and only a read can be sent again.
const idleTime = time.Second

// newProxy returns the reverse proxy to Rucio. It changes only the URL's base and the forwarding headers.
func newProxy(upstream *url.URL, logger *slog.Logger) httputil.ReverseProxy {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DisableCompression = true // leave Accept-Encoding to the client
	transport.MaxIdleConnsPerHost = 256
	transport.IdleConnTimeout = idleTime
	return httputil.ReverseProxy{
		Transport: transport, FlushInterval: -1, ErrorLog: slog.NewLogLogger(logger.Handler(), slog.LevelWarn),
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(upstream)
			r.Out.URL.RawQuery = r.In.URL.RawQuery
			r.Out.Header["X-Forwarded-For"] = r.In.Header["X-Forwarded-For"]
			r.SetXForwarded()
		},
		ErrorHandler: func(w http.ResponseWriter, r *http.Request, err error) {
			if r.Context().Err() == nil { // the client is still there
				logger.Error("Rucio does not answer", "method", r.Method, "path", r.URL.Path, "error", err)
			}
			http.Error(w, "dapple shadow: Rucio does not answer", http.StatusBadGateway)
		},
	}
}

// makeRedirectRelative strips Rucio's address from a redirect, so that the client returns to the proxy.
func makeRedirectRelative(header http.Header, upstream *url.URL) {
	to, err := url.Parse(header.Get("Location"))
	if err != nil || to.Host != upstream.Host {
		return
	}
	to.Scheme, to.Host = "", ""
	header.Set("Location", strings.TrimPrefix(to.String(), upstream.EscapedPath()))
}
