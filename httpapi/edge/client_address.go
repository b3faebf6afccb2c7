package edge

import (
	"net/netip"
	"slices"
	"strings"
)

// peer returns the address at the other end of the connection, or the zero address if that is no IP
// address.
func (req *Request) peer() netip.Addr {
	address, err := netip.ParseAddrPort(req.Request.RemoteAddr)
	if err != nil {
		return netip.Addr{}
	}
	return address.Addr().Unmap()
}

// FromTrustedProxy reports whether the connection comes from a proxy whose headers are believed about
// the client's address.
func (req *Request) FromTrustedProxy() bool { return req.Node.Trusts(req.peer()) }

// FromCertificateProxy reports whether the connection comes from a proxy whose headers are believed
// about the client's certificate.
func (req *Request) FromCertificateProxy() bool {
	return within(req.Node.certificateProxies, req.peer())
}

// Trusts reports whether an address is that of a proxy whose headers are believed about the client's
// address.
func (n *Node) Trusts(address netip.Addr) bool { return within(n.trustedProxies, address) }

func within(networks []netip.Prefix, address netip.Addr) bool {
	return slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(address) })
}

// Secure reports whether the client speaks HTTPS, to this node or to the trusted proxy before it.
func (req *Request) Secure() bool {
	return req.Request.TLS != nil || req.FromTrustedProxy() && strings.EqualFold(req.GetHeader("X-Forwarded-Proto"), "https")
}

// forwarded returns the addresses that the proxies before this node have noted, the client's own
// first, with commas between them. The client may have forged any address before the entry of a
// trusted proxy.
func (req *Request) forwarded() string {
	return strings.Join(req.Request.Header.Values("X-Forwarded-For"), ",")
}

// ClaimedAddress returns the address that the client claims in X-Forwarded-For, or else that of its
// connection. Use it only for hints such as the order of PFNs: a client can claim anything.
func (req *Request) ClaimedAddress() netip.Addr {
	if first, _, _ := strings.Cut(req.forwarded(), ","); first != "" {
		if address, err := parseHop(first); err == nil {
			return address
		}
	}
	return req.peer()
}

// parseHop reads an address of X-Forwarded-For. Some proxies add the port.
func parseHop(text string) (netip.Addr, error) {
	text = strings.TrimSpace(text)
	if withPort, err := netip.ParseAddrPort(text); err == nil {
		return withPort.Addr().Unmap(), nil
	}
	address, err := netip.ParseAddr(text)
	return address.Unmap(), err
}

// unknownProxies bounds how many proxies are named in the log.
const unknownProxies = 16

// notePeer warns, once for each address, of what looks like a proxy that is not trusted.
func (n *Node) notePeer(address netip.Addr) {
	n.unknownProxies.Lock()
	defer n.unknownProxies.Unlock()
	if known := n.unknownProxies.seen; len(known) < unknownProxies && !slices.Contains(known, address) {
		n.unknownProxies.seen = append(known, address)
		n.log.Warn("requests have X-Forwarded-For, and this node ignores it: if a proxy of yours sends them, name it in --trusted-proxy. "+
			"Until then all of its clients count as one, also for the limit on wrong passwords", "proxy", address)
	}
}

// source returns the client's address: the connection's, or, behind trusted proxies, the last one
// in X-Forwarded-For that is not such a proxy itself.
func (req *Request) source() netip.Addr {
	address := req.peer()
	all := req.forwarded()
	if all == "" {
		return address
	}
	if !req.Node.Trusts(address) {
		req.Node.notePeer(address)
		return address
	}
	hops := strings.Split(all, ",")
	for i := len(hops) - 1; i >= 0 && req.Node.Trusts(address); i-- {
		next, err := parseHop(hops[i])
		if err != nil {
			break
		}
		address = next
	}
	return address
}

// ClientNetwork returns what limits per client count by: the address of the client or, for IPv6,
// its /64 network. It believes X-Forwarded-For only from trusted proxies.
func (req *Request) ClientNetwork() string { return NetworkOf(req.source()) }

// NetworkOf returns an address, or the network of an IPv6 address, of which one client has them
// all.
func NetworkOf(address netip.Addr) string {
	const network = 64
	if address.Is6() {
		if prefix, err := address.WithZone("").Prefix(network); err == nil {
			return prefix.String()
		}
	}
	return address.String()
}
