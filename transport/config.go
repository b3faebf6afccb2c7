package transport

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"time"
)

// Contact is the outcome of a dial or of a call.
type Contact struct {
	// ServerID is the Raft server id of the peer that this node tried to reach, or empty if any node at the
	// address would do.
	ServerID string
	Address  string
	// Method is the number of the remote method that was called, or 0 if the contact was only a connection attempt.
	Method byte
	// RoundTrip is the duration of a remote call, without the time to connect. For a connection attempt, it is the
	// duration of the handshake's hello exchange.
	RoundTrip time.Duration
	// Err is why the connection attempt or call failed, or nil if the intended server responded.
	Err error
}

// Hook sees every connection that this node dials. Tests use it to drop, delay and cut traffic.
type Hook interface {
	// Dial may refuse or delay a connection from the node named from to an address.
	Dial(ctx context.Context, from, to string) error
	// Wrap may replace a connection that was just made.
	Wrap(from, to string, c net.Conn) net.Conn
}

// Connector is a Hook that makes the connections itself, for tests without a real network.
type Connector interface {
	// Connect connects the node named from to an address.
	Connect(ctx context.Context, from, to string) (net.Conn, error)
}

// isProtected reports whether peers must authenticate with a cluster key or a certificate.
func (c *Config) isProtected() bool { return c.TLS != nil || c.Key != nil }

// Config holds the address, security settings and limits of a Transport. A zero limit takes its default.
type Config struct {
	// Listen is the address to listen on, host:port. Ignored where Listener is given.
	Listen string
	// Listener, if set, is an open listener on which to accept connections from other nodes. The transport closes it.
	Listener net.Listener
	// Name identifies this node in handshakes. It has at most 255 bytes.
	Name string
	// Methods has the handlers of the remote calls that other nodes may make to this one, by method number.
	Methods map[byte]Method
	// TLS, if set, makes every connection use mutual TLS. Key, if set, makes both sides prove that they know the
	// cluster's shared secret.
	TLS *TLSFiles
	Key *KeyFile
	// Insecure allows plain TCP on an address that other hosts can reach.
	Insecure bool
	// IsClosed, if set, reports whether the node responds to no peer now. It is called for each accepted connection.
	IsClosed func() bool
	// IsMember reports whether a peer whose handshake carries this node's cluster id is a member of the cluster.
	// Only members may open Raft connections and call methods, except for the methods that form or join a cluster
	// (Method.Forming). If IsMember is nil, every such peer is a member.
	IsMember func(Peer) bool
	// Replaced reports whether this node's cluster is the successor of the cluster with the given id, from whose
	// data it was recovered. If Replaced is nil, no cluster counts as replaced.
	Replaced func(ClusterID) bool
	// Foreign, if set, is called with each peer that passes the key or TLS check and then names
	// another cluster. source is the peer's IP address.
	Foreign func(p Peer, source string)
	// Observe, if set, is called with the outcome of each dial and each call. It must not block.
	Observe func(Contact)

	// Resolver looks up the hosts of addresses; nil is the system's.
	Resolver *net.Resolver

	MaxConns         int           // maximum number of connections accepted from members; default 512
	MaxFrame         int           // maximum size of a request or response in bytes; default 16 MiB
	MaxPerPeer       int           // maximum number of concurrent connections for remote calls to one peer; default 32
	MaxIdle          int           // maximum number of idle connections for remote calls kept per peer; default 8
	DialTimeout      time.Duration // limit of a dial, which takes up to four round trips and a DNS lookup; default 4 s
	HandshakeTimeout time.Duration // limit of a connection's handshake; default 4 s
	IdleTimeout      time.Duration // time after which an idle connection for remote calls is closed; default 60 s
	CallTimeout      time.Duration // maximum duration of a call, even if its context has no deadline; default 60 s

	Hook   Hook
	Logger *slog.Logger
}

func (c *Config) setDefaults() {
	c.MaxConns = cmp.Or(c.MaxConns, 512)
	c.MaxFrame = cmp.Or(c.MaxFrame, 16<<20)
	c.MaxPerPeer = cmp.Or(c.MaxPerPeer, 32)
	c.MaxIdle = cmp.Or(c.MaxIdle, 8)
	c.DialTimeout = cmp.Or(c.DialTimeout, 4*time.Second)
	c.HandshakeTimeout = cmp.Or(c.HandshakeTimeout, 4*time.Second)
	c.IdleTimeout = cmp.Or(c.IdleTimeout, time.Minute)
	c.CallTimeout = cmp.Or(c.CallTimeout, time.Minute)
	if c.Observe == nil {
		c.Observe = func(Contact) {}
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
}
