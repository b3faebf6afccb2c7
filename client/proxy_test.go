package client

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// behindProxy returns a client whose requests go to a proxy that responds as told, and the proxy's name in errors.
func behindProxy(t *testing.T, cfg Config, respond http.HandlerFunc) (*Client, string) {
	t.Helper()
	address, _ := newNode(t, respond)
	proxy, err := url.Parse(strings.Replace(address, "//", "//jane:hunter2@", 1))
	require.NoError(t, err)

	cfg.Attempts, cfg.Transport = 1, &http.Transport{Proxy: http.ProxyURL(proxy), TLSClientConfig: cfg.TLS}
	return newClient(t, cfg), "the proxy " + address
}

func TestErrorsNameTheProxy(t *testing.T) {
	page := func(status int) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", "http://portal.invalid/")
			http.Error(w, "<html>no entry with the password hunter2</html>", status)
		}
	}
	responses := map[string]http.HandlerFunc{
		"page": page(200), "portal": page(302), "login": page(401), "refusal": page(403), "unknown": page(404),
		"proxy's login": page(407), "gateway": page(502), "busy": page(503), "cut": cut,
	}
	calls := map[string]func(context.Context, *Client) error{
		"read":  func(ctx context.Context, c *Client) error { _, err := c.Whoami(ctx); return err },
		"write": func(ctx context.Context, c *Client) error { return c.Call(ctx, "POST", []string{"scopes"}, nil, nil) },
		"list": func(ctx context.Context, c *Client) error {
			_, err := Collect(Lines[any](ctx, c, []string{"rses"}, nil, nil))
			return err
		},
		"newer route": func(ctx context.Context, c *Client) error {
			return needsUpgrade(c.Call(ctx, "GET", []string{"trash"}, nil, new(any)), "the trash")
		},
	}

	for name, respond := range responses {
		for _, cfg := range []Config{
			{URLs: []string{"http://node.invalid"}, Token: "token"},
			{URLs: []string{"http://node.invalid"}, User: "joe"},
			{URLs: []string{"https://node.invalid"}, Token: "token"},
			{URLs: []string{"https://node.invalid"}, User: "joe"},
		} {
			c, proxy := behindProxy(t, cfg, respond)
			for kind, call := range calls {
				err := call(t.Context(), c)
				require.Error(t, err)
				assert.Equal(t, 1, strings.Count(err.Error(), proxy), "%s, %s: %v", name, kind, err)
				assert.NotRegexp(t, "jane|hunter2", err.Error())
			}
		}
	}
}

func TestProxyIsNotNamedForAServersResponse(t *testing.T) {
	for name, respond := range map[string]http.HandlerFunc{"node": blocked, "Rucio": refuse(404, "RSENotFound")} {
		c, _ := behindProxy(t, Config{URLs: []string{"http://node.invalid"}}, respond)
		_, err := c.Ping(t.Context())
		refusal, ok := errors.AsType[*Error](err)
		require.True(t, ok, name)
		assert.Equal(t, "because", refusal.Message, name)
	}

	balancer := httptest.NewTLSServer(http.NotFoundHandler())
	defer balancer.Close()
	trusted := &tls.Config{RootCAs: x509.NewCertPool()}
	trusted.RootCAs.AddCert(balancer.Certificate())
	c, _ := behindProxy(t, Config{URLs: []string{balancer.URL}, TLS: trusted}, tunnel)
	_, err := c.Ping(t.Context())
	require.ErrorIs(t, err, ErrNotFound)
	assert.NotContains(t, err.Error(), "proxy", "a proxy cannot respond within a tunnel")
}

// tunnel serves a request with the method CONNECT.
func tunnel(w http.ResponseWriter, r *http.Request) {
	server, err := (&net.Dialer{}).DialContext(r.Context(), "tcp", r.Host)
	if err != nil {
		panic(err)
	}
	defer server.Close()
	caller, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		panic(err)
	}
	defer caller.Close()

	_, _ = io.WriteString(caller, "HTTP/1.1 200 OK\r\n\r\n")
	go func() { _, _ = io.Copy(caller, server) }()
	_, _ = io.Copy(server, caller)
}

func TestUnreachableProxyKeepsTheKindOfItsError(t *testing.T) {
	for address, name := range map[string]string{
		"http://jane:hunter2@proxy.invalid:3128": "the proxy http://proxy.invalid:3128",
		"socks5://jane:hunter2@proxy.invalid":    "the proxy socks5://proxy.invalid",
		"http://jane:2026/hunter2@proxy.invalid": "a proxy whose URL is malformed",
	} {
		proxy, err := url.Parse(address)
		require.NoError(t, err)
		timeOut := func(context.Context, string, string) (net.Conn, error) { return nil, context.DeadlineExceeded }
		transport := &http.Transport{Proxy: http.ProxyURL(proxy), DialContext: timeOut}

		_, err = newClient(t, Config{URLs: []string{"http://node.invalid"}, Attempts: 1, Transport: transport}).Ping(t.Context())
		require.ErrorIs(t, err, context.DeadlineExceeded)
		assert.Contains(t, err.Error(), name)
		assert.NotRegexp(t, "jane|2026|hunter2", err.Error())
		failure, ok := errors.AsType[*url.Error](err)
		require.True(t, ok)
		assert.True(t, failure.Timeout())
	}
}
