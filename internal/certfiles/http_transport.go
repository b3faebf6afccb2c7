package certfiles

import (
	"net/http"
	"sync"
)

// renewingTransport starts a new pool of connections after each renewal. A busy connection would otherwise stay open
// with the old certificate, whose expiry a server may check for each request.
type renewingTransport struct {
	loader *Loader

	mu       sync.Mutex
	pool     *http.Transport
	poolUses *Credentials
}

// Transport returns a transport like base, which sends no request over a connection from before the last renewal.
// Requests in flight continue. base must have the configuration that OpenClient has returned with l.
func (l *Loader) Transport(base *http.Transport) http.RoundTripper {
	return &renewingTransport{loader: l, pool: base, poolUses: l.InUse()}
}

// CloneTransport returns a changed copy of an *http.Transport, or of a transport from Loader.Transport. It returns
// false for any other transport.
func CloneTransport(original http.RoundTripper, change func(*http.Transport)) (http.RoundTripper, bool) {
	switch original := original.(type) {
	case *http.Transport:
		clone := original.Clone()
		change(clone)
		return clone, true
	case *renewingTransport:
		clone := original.currentPool().Clone()
		change(clone)
		return original.loader.Transport(clone), true
	}
	return nil, false
}

// RoundTrip implements http.RoundTripper.
func (t *renewingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.URL.Scheme == "https" {
		_ = t.loader.Reload() // it has logged the error
	}
	return t.currentPool().RoundTrip(request)
}

func (t *renewingTransport) currentPool() *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	if inUse := t.loader.InUse(); inUse != t.poolUses {
		t.pool.CloseIdleConnections() // and the busy ones, once they become idle
		t.pool, t.poolUses = t.pool.Clone(), inUse
	}
	return t.pool
}
