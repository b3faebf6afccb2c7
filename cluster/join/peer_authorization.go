package join

import (
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/addressbook"
	"github.com/dapple-catalogue/dapple/cluster/admission"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/transport"
)

// IsClosed reports whether this node is a single server that has no reason to respond to any peer. Without a key
// or certificates, it could not tell a node from any other process of its host. It responds once its settings or its
// membership name another node, and while a join token invites one.
func (j *Joiner) IsClosed() bool {
	if j.Config.IsProtected() || j.Config.Insecure {
		return false
	}

	expectsOthers := j.Config.BootstrapExpect > 1 || len(j.book.Settings()) > 1 || j.book.UsesDNS()
	hasOthers := slices.ContainsFunc(j.KnownServers(), func(s raft.Server) bool { return string(s.ID) != j.ServerID() })
	if expectsOthers || hasOthers {
		return false
	}

	return j.Config.HasJoinTokens == nil || !j.Config.HasJoinTokens()
}

// IsMember reports whether a peer that names this node's cluster may act as a member. The peer must be in the
// membership, with a certificate for its address.
//
// A node that lags behind may not know a new member or address yet, and must not keep that member from being
// elected. So without a membership or a leader, it also accepts a peer whose certificate is for a known host or
// names a member, and a peer in the membership of a member with a longer log.
func (j *Joiner) IsMember(p transport.Peer) bool {
	servers, v := j.KnownServers(), j.Leadership.Get()
	if isAmong(p, servers) {
		return true
	}
	if len(servers) == 0 || v.LeaderID == "" {
		return j.isListed(p) || j.hasMoved(p) || j.isVouchedFor(p)
	}
	known := j.hasMoved(p) || j.isListed(p) || j.isVouchedFor(p)
	return p.Name == v.LeaderID && known && p.Covers(v.LeaderAddr, core.NameOf(p.Name))
}

// isAmong reports whether a peer is one of some servers, with a certificate for its address.
func isAmong(p transport.Peer, servers []raft.Server) bool {
	return slices.ContainsFunc(servers, func(s raft.Server) bool {
		return p.Is(string(s.ID)) && p.Covers(string(s.Address), core.NameOf(string(s.ID)))
	})
}

// LaterMembership is the list of cluster members that a node sends to a member whose Raft log is behind its own,
// and which may therefore not know the newest members yet.
type LaterMembership struct {
	Last    *EntryMark    `json:"last"`
	Servers []raft.Server `json:"servers"`
}

// keepLaterMembership stores the newest list of cluster members that other nodes have sent in their responses. It
// trusts only responses that came from a member's address in the known membership, because the responder has a
// certificate for that address.
func (j *Joiner) keepLaterMembership(responses []RecallAnswer) {
	for _, a := range responses {
		if kept := j.later.Load(); a.Later != nil && a.at == addressbook.Plain(j.AddressOf(a.ServerID)) && (kept == nil || kept.Last.isBefore(a.Later.Last)) {
			j.later.Store(a.Later)
		}
	}
}

// isVouchedFor reports whether another member has listed a peer as a member of the cluster. That list counts only
// while the sender's Raft log, as of sending, is ahead of this node's.
func (j *Joiner) isVouchedFor(p transport.Peer) bool {
	later := j.later.Load()
	return later != nil && isAmong(p, later.Servers) && j.logEnd().isBefore(later.Last)
}

// hasMoved reports whether a peer's certificate names a member, even if it is not for that member's host.
// Such a peer may report its new address. It acts as a member only once the leader has accepted that address,
// so a certificate for an abandoned host grants nothing.
func (j *Joiner) hasMoved(p transport.Peer) bool {
	return p.SameCluster && p.IsNamed() && j.AddressOf(p.Name) != ""
}

// isListed reports whether a peer's certificate is for a host that this node knows: the host of a cluster member,
// or one in this node's configuration. Without TLS it always returns true.
func (j *Joiner) isListed(p transport.Peer) bool {
	j.mu.Lock()
	// Addresses from DNS lookups are left out, because DNS is not authenticated.
	known := append(j.book.Settings(), j.hosts...)
	j.mu.Unlock()
	for _, s := range j.KnownServers() {
		known = append(known, string(s.Address))
	}
	node := core.NameOf(p.Name)
	if strings.Contains(node, ".") {
		// Ignore a peer name that contains a dot. The peer chooses its own name, which replaces {node} in the
		// pattern for certificate names. Like a wildcard, {node} must match only one DNS label.
		node = ""
	}
	return slices.ContainsFunc(known, func(address string) bool { return p.Covers(address, node) })
}

// setMemberHosts records the members' addresses that the leader has sent to this joining node. Until the node
// receives the membership through the Raft log, it checks the certificates of peers against these addresses.
func (j *Joiner) setMemberHosts(addresses []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.hosts = addresses
	j.later.Store(nil) // the leader's list supersedes the membership that other members have reported
}

// ProofOf returns what a connection proves about the node that asks to join, such as whether it is the member that
// it claims to be, and whether its certificate is for a known host.
func (j *Joiner) ProofOf(p transport.Peer, q Request) admission.Proof {
	proof := admission.Proof{
		Self:   p.SameCluster && p.Is(q.ServerID) && (j.IsMember(p) || j.hasMoved(p)),
		Listed: j.Config.TLS != nil && j.isListed(p),
	}
	if j.Config.TLS == nil {
		return proof
	}
	addresses := []string{q.Address}
	for _, s := range j.Servers() {
		addresses = append(addresses, string(s.Address))
	}
	for _, a := range addresses {
		if p.Covers(a, q.Name) {
			proof.Covers = append(proof.Covers, a)
		}
	}
	return proof
}
