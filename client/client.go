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

// Config says where the nodes are and who asks. URLs is required; a Token, or a User with a
// Password, or a TLS configuration with a client certificate and X509 must be given for anything
// but Ping.
type Config struct {
	// URLs are the base URLs of the nodes, http://host:port.
	URLs []string
	// Account is the account to act for, "" for the identity's default or only one.
	Account string
	// User and Password log in.
	User, Password string
	// X509 logs in with the client certificate of TLS.
	X509 bool
	// Token is an existing token, used instead of a login.
	Token string
	// TLS is the configuration of https connections.
	TLS *tls.Config
	// Transport, if set, sends the requests instead. TLS and Timeout are up to it.
	Transport http.RoundTripper
	// Attempts is how often a request is sent at most: 8.
	Attempts int
	// Timeout bounds each attempt until its answer begins: 30 s. The context bounds the whole.
	Timeout time.Duration
	// Wait, if set, is called before each attempt, and its error ends the request. It can be the Wait
	// method of a rate limiter.
	Wait func(context.Context) error
}

// Client is made by New. It may be used by many goroutines.
type Client struct {
	*connection
	reads Reads
	key   string // of its writes; "" gives each a new one
}

// connection is what the Clients of one New share.
type connection struct {
	// keepsKeys is set once a server has answered that does a request with a key once.
	keepsKeys atomic.Bool
	cfg       Config
	nodes     []string
	http      *http.Client
	next      atomic.Uint32 // the node to ask first
	tokens    tokenKeeper

	mu      sync.Mutex
	session string // the session cookie with the highest index
	index   uint64
}

// New makes a client. It does not connect yet.
func New(cfg Config) (*Client, error) {
	if len(cfg.URLs) == 0 {
		return nil, errors.New("client: no URL of a node")
	}
	c := &Client{connection: &connection{}}
	for _, text := range cfg.URLs {
		u, err := url.Parse(text)
		if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
			return nil, fmt.Errorf("%q is no base URL of a node: it must be like http://HOST:PORT", text)
		}
		c.nodes = append(c.nodes, strings.TrimSuffix(text, "/"))
	}
	cfg.Attempts, cfg.Timeout = cmp.Or(cfg.Attempts, 8), cmp.Or(cfg.Timeout, 30*time.Second)
	if cfg.Transport == nil {
		cfg.Transport = &http.Transport{ // which changes its TLS configuration
			Proxy: http.ProxyFromEnvironment, TLSClientConfig: cfg.TLS.Clone(), MaxIdleConnsPerHost: 64, IdleConnTimeout: time.Minute,
			DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext, ResponseHeaderTimeout: cfg.Timeout, ForceAttemptHTTP2: true,
		}
	}
	c.cfg, c.http = cfg, &http.Client{Transport: cfg.Transport, CheckRedirect: checkRedirect}
	c.tokens.token = cfg.Token
	return c, nil
}

// dialTimeout bounds one attempt to reach a node: another may be there.
const dialTimeout = 5 * time.Second

// Close ends idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// WithKey returns a Client for one write, which it sends with an Idempotency-Key. If that write has failed, repeat it
// unchanged with the same Client: it takes effect once. The Client shares everything else with this one.
func (c *Client) WithKey(key string) *Client { return &Client{c.connection, c.reads, key} }

// URLs returns the base URLs of the nodes.
func (c *Client) URLs() []string { return slices.Clone(c.nodes) }

// Node returns the base URL of the node that has answered last, or of the first one if none has.
func (c *Client) Node() string { return c.nodes[int(c.next.Load())%len(c.nodes)] }

// Ping returns the version of the node that answers. It needs no token.
func (c *Client) Ping(ctx context.Context) (version string, err error) {
	var answer struct{ Version string }
	err = c.call(ctx, request{method: http.MethodGet, path: "/ping", public: true}, &answer)
	return answer.Version, err
}

// Call sends a request that no other method has. The path is given in parts, which are escaped. body
// is sent as JSON, nil for none; the answer is decoded into a value, nil for none.
func (c *Client) Call(ctx context.Context, method string, parts []string, body, into any) error {
	return c.call(ctx, request{method: method, path: path(slices.Clone(parts)...), body: body}, into)
}

// path joins the parts of a path; a slash within a part stays within it.
func path(parts ...string) string {
	for i, part := range parts {
		parts[i] = url.PathEscape(part)
	}
	return "/" + strings.Join(parts, "/")
}
