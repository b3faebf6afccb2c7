package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Config holds the addresses of the nodes and the credentials. URLs is required. Every method
// except Ping also needs a Token, a User with a Password, or X509 with a client certificate in TLS.
type Config struct {
	// URLs are the base URLs of the nodes, such as http://host:port.
	URLs []string
	// Account is the account to act for. If it is empty, the server uses the identity's default or
	// only account.
	Account string
	// User and Password are the credentials for a password login. Line breaks at the end of Password or Token are
	// ignored.
	User, Password string
	// ReloadPassword, if set, is called after a refused login, so that a key can be rotated while a program runs. If
	// it returns a password other than the current one and "", the client logs in with it, for the same account.
	ReloadPassword func() string
	// X509 logs in with the client certificate of TLS.
	X509 bool
	// Token is an existing token, used instead of a login.
	Token string
	// TLS is the configuration of https connections.
	TLS *tls.Config
	// Transport replaces the default HTTP transport if it is set. TLS and Timeout are then ignored.
	Transport http.RoundTripper
	// Attempts is the maximum number of times that a request is sent. The default is 8.
	Attempts int
	// Timeout limits how long each attempt waits without progress: during the upload, for the response to begin, and
	// within the response if the node answers nothing else either. The default is 30 s.
	// Use the context to limit the total time. A request leaves a frozen node after about 1 s if another node responds.
	Timeout time.Duration
	// Wait, if set, is called before each attempt. If it returns an error, the request fails. It
	// can be the Wait method of a rate limiter.
	Wait func(context.Context) error
	// OnIgnored, if set, is called for each parameter or key that had no effect in a successful request, and for each
	// kind of value that a registration has kept. Calls may be concurrent.
	OnIgnored func(context.Context, Ignored)
	// OnFallback, if set, makes the client accept old data from a node with --default-consistency fresh that knows no
	// leader, once each other node has failed too. It gets the context of that read and the URL of the node, before
	// the caller gets the result. Without OnFallback, such a read fails with ErrBusy.
	OnFallback func(ctx context.Context, node string)
}

// Client sends requests to a cluster. Create one with New. It is safe for concurrent use.
type Client struct {
	*connection
	reads Reads
	// write is the one write of a Client that WithKey has returned. If it is nil, each write gets a new key.
	write *pendingWrite
}

// connection holds the node URLs, login token and session cookie. A Client shares them with the Clients that its
// methods WithKey and Reading derive from it.
type connection struct {
	// keepsKeys is set once a server that supports idempotency keys has responded.
	keepsKeys atomic.Bool
	// tellsVersions is set once the cluster is known to return versions from writes.
	tellsVersions atomic.Bool
	cfg           Config
	nodes         []string
	http          *http.Client
	next          atomic.Uint32 // index in nodes of the node that the next request tries first
	tokens        tokenKeeper
	// hasDefaultTransport is set unless the caller has given a transport, for which Config.Timeout does not apply.
	hasDefaultTransport bool

	mu sync.Mutex
	// session is the session cookie with the highest log index so far. It lets the client read its own writes.
	session string
	index   uint64
}

// New returns a client. The client connects and logs in on its first request.
func New(cfg Config) (*Client, error) {
	if len(cfg.URLs) == 0 {
		return nil, errors.New("client: no URL of a node")
	}
	c := &Client{connection: &connection{}}
	for _, text := range cfg.URLs {
		u, err := url.Parse(text)
		if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
			return nil, fmt.Errorf("%q is not a base URL of a node: it must be like http://HOST:PORT", text)
		}
		c.nodes = append(c.nodes, strings.TrimSuffix(text, "/"))
	}
	cfg.Attempts, cfg.Timeout = cmp.Or(cfg.Attempts, 8), cmp.Or(cfg.Timeout, 30*time.Second)
	if cfg.Transport == nil {
		c.hasDefaultTransport = true
		cfg.Transport = &http.Transport{ // the transport modifies its TLS configuration, so it gets a clone
			Proxy: http.ProxyFromEnvironment, TLSClientConfig: cfg.TLS.Clone(), MaxIdleConnsPerHost: 64, IdleConnTimeout: time.Minute,
			DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext, ResponseHeaderTimeout: cfg.Timeout, ForceAttemptHTTP2: true,
			TLSHandshakeTimeout: min(cfg.Timeout, handshakeTimeout), OnProxyConnectResponse: checkTunnel,
			// Requests share a connection of HTTP/2, so even a small one can be stuck behind another's upload.
			HTTP2: &http.HTTP2Config{SendPingTimeout: cfg.Timeout},
		}
	}
	c.cfg, c.http = cfg, &http.Client{Transport: cfg.Transport, CheckRedirect: checkRedirect}
	c.tokens.token, c.tokens.password = strings.TrimRight(cfg.Token, lineBreaks), strings.TrimRight(cfg.Password, lineBreaks)
	c.tokens.account = cfg.Account
	return c, nil
}

// These limit one attempt to connect, and its TLS handshake, so that the client can try another node.
const (
	dialTimeout      = 5 * time.Second
	handshakeTimeout = 10 * time.Second
)

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// WithKey returns a Client that sends key as its Idempotency-Key. Use it for one write only. If
// that write fails, repeat it unchanged with the same Client, and it takes effect once. After
// ErrUnknownOutcome, that Client reports no refusal unless the cluster has stored it under the key.
// The returned Client shares its nodes, token and session with c.
func (c *Client) WithKey(key string) *Client {
	if key == "" {
		return &Client{c.connection, c.reads, nil}
	}
	return &Client{c.connection, c.reads, &pendingWrite{key: key}}
}

// URLs returns the base URLs of the nodes.
func (c *Client) URLs() []string { return slices.Clone(c.nodes) }

// Node returns the base URL of the node that responded last, or of the first node if none has
// responded.
func (c *Client) Node() string { return c.nodes[int(c.next.Load())%len(c.nodes)] }

// Ping returns the version of a node. It needs no token.
func (c *Client) Ping(ctx context.Context) (version string, err error) {
	var answer struct{ Version string }
	err = c.callJSON(ctx, request{method: http.MethodGet, path: "/ping", public: true}, &answer)
	return answer.Version, err
}

// Call sends a request to a route that has no method of its own. parts are the unescaped segments of the URL
// path. Call sends body as JSON unless it is nil, and decodes the JSON response unless into is nil.
func (c *Client) Call(ctx context.Context, method string, parts []string, body, into any) error {
	return c.callJSON(ctx, request{method: method, path: escapePath(slices.Clone(parts)...), body: body}, into)
}

// escapePath escapes each part, including its slashes, and joins the parts into a URL path.
func escapePath(parts ...string) string {
	for i, part := range parts {
		parts[i] = url.PathEscape(part)
	}
	return "/" + strings.Join(parts, "/")
}
