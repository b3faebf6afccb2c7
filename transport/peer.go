package transport

import (
	"context"
	"crypto/x509"
	"net"
	"slices"
	"strings"
)

// Peer describes the node that made an accepted connection, as far as the connection reveals it.
type Peer struct {
	// Name is the server id that the peer claims.
	Name string
	// SameCluster reports whether the cluster id that the peer sent in the handshake is that of this node's cluster.
	SameCluster bool

	cert  *x509.Certificate // the peer's certificate, verified against the trusted CAs; nil without TLS
	files *TLSFiles
}

// Is reports whether the peer claims to be the server of that id.
func (p Peer) Is(serverID string) bool { return p.Name == serverID }

// nodeOf returns the node name in a Raft server id, which is the part before the "@".
func nodeOf(serverID string) string {
	name, _, _ := strings.Cut(serverID, "@")
	return name
}

// Covers reports whether the peer's TLS certificate is valid for the host in address, or matches a certificate name
// that is configured for the named node. Without TLS it returns true.
func (p Peer) Covers(address, node string) bool {
	return p.files == nil || p.files.coversNode(p.cert, address, node)
}

// IsNamed reports whether the peer's certificate was issued for the node that the peer claims to be. Its common
// name must equal NAME in the claimed server id NAME@..., as in certificates from 'dapple tls node'. Certificates
// that are not valid for servers, such as those of people, do not count.
func (p Peer) IsNamed() bool {
	node, _, full := strings.Cut(p.Name, "@")
	return full && p.cert != nil && p.cert.Subject.CommonName == node && slices.Contains(p.cert.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
}

type peerKey struct{}

// PeerOf returns the peer that made the call, given the context of a Handler.
func PeerOf(ctx context.Context) Peer {
	p, _ := ctx.Value(peerKey{}).(Peer)
	return p
}

// isMember reports whether a peer may act as a member of this node's cluster.
func (t *Transport) isMember(p Peer) bool {
	return p.SameCluster && (t.cfg.IsMember == nil || t.cfg.IsMember(p))
}

// describePeer returns the identity that the peer of a connection has claimed and proved.
func (t *Transport) describePeer(h hello, secure net.Conn) Peer {
	own := t.Cluster()
	return Peer{
		Name: h.from, SameCluster: own != ClusterID{} && h.cluster == own,
		cert: certificateOf(secure), files: t.cfg.TLS,
	}
}

// noteMissed records a hello in which a member of a cluster asks for this node's name under another server id.
func (t *Transport) noteMissed(h hello, source string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.missedBy == "" && h.cluster != (ClusterID{}) && h.to != t.identity && nodeOf(h.to) == t.cfg.Name {
		t.missedBy = nodeOf(h.from) + " at " + source
	}
}

// MissedBy returns the name and IP address of the first member of a cluster that has dialled this node under an
// earlier server id, as members do after the node's folder was emptied. It returns "" if there was none.
func (t *Transport) MissedBy() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.missedBy
}
