package edge

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strconv"
	"strings"
	"testing"

	"github.com/gin-gonic/gin"
	"github.com/stretchr/testify/require"
)

// connection is a request that comes over a connection from an address.
func (ts *routeServer) connection(address string) *Request {
	c, _ := gin.CreateTestContext(httptest.NewRecorder())
	c.Request = httptest.NewRequest(http.MethodGet, "/", nil)
	c.Request.RemoteAddr = address
	return &Request{Gin: c, Shared: ts.Shared}
}

// sourceOf returns what a request counts as coming from.
func (ts *routeServer) sourceOf(address, forwarded string) string {
	req := ts.connection(address)
	if forwarded != "" {
		req.Request.Header.Set("X-Forwarded-For", forwarded)
	}
	return req.sourceAddress().String()
}

func TestSourceBehindTrustedProxies(t *testing.T) {
	ts := newRouteServer(t, nil, func(c *Config) { c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")} })
	for forwarded, want := range map[string]string{"": "10.1.2.3", "1.1.1.1": "1.1.1.1", "6.6.6.6, 1.1.1.1, 10.9.9.9": "1.1.1.1", "nonsense": "10.1.2.3"} {
		require.Equal(t, want, ts.sourceOf("10.1.2.3:4", forwarded), forwarded)
	}
	require.Equal(t, ts.connection("[2001:db8::1]:4").ClientNetwork(), ts.connection("[2001:db8::ffff:1]:9").ClientNetwork(), "one network")
	require.NotEqual(t, ts.connection("[2001:db8::1]:4").ClientNetwork(), ts.connection("[2001:db8:0:1::1]:4").ClientNetwork())
	require.Equal(t, "11.1.2.3", ts.sourceOf("11.1.2.3:4", "1.1.1.1"), "the word of a stranger")
}

// Some load balancers add the port.
func TestForwardedAddressWithPort(t *testing.T) {
	ts := newRouteServer(t, nil, func(c *Config) { c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")} })
	for forwarded, want := range map[string]string{"1.1.1.1:4455": "1.1.1.1", "[2001:db8::1]:80, 10.7.7.7:1": "2001:db8::1", "::ffff:1.1.1.1": "1.1.1.1"} {
		require.Equal(t, want, ts.sourceOf("10.1.2.3:4", forwarded), forwarded)
	}
}

// Behind a proxy that is not configured, all clients count as one source. The log says so, once per
// proxy.
func TestProxyThatIsNotTrusted(t *testing.T) {
	ts := newRouteServer(t, nil)
	for range 3 {
		require.Equal(t, "10.1.2.3", ts.sourceOf("10.1.2.3:4", "1.1.1.1"))
		require.Equal(t, "10.1.2.4", ts.sourceOf("10.1.2.4:4", ""))
	}
	require.Equal(t, 1, strings.Count(ts.Logs.String(), "--trusted-proxy"), ts.Logs.String())
	for i := range 100 {
		ts.sourceOf("10.1.3."+strconv.Itoa(i)+":4", "1.1.1.1")
	}
	require.Equal(t, unknownProxies, strings.Count(ts.Logs.String(), "--trusted-proxy"), "an attacker does not fill the log")
}

func TestHTTPSAtTheProxy(t *testing.T) {
	ts := newRouteServer(t, nil, func(c *Config) { c.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")} })
	secure := func(address, proto string) bool {
		req := ts.connection(address)
		req.Request.Header.Set("X-Forwarded-Proto", proto)
		return req.Secure()
	}
	require.True(t, secure("10.1.2.3:4", "https"))
	require.False(t, secure("10.1.2.3:4", "http"))
	require.False(t, secure("11.1.2.3:4", "https"))
}
