package edge

import (
	"net/netip"
	"slices"
	"strings"
)

// peerAddress returns the address at the other end of the connection, or the zero address if that is no IP
// address.
func (req *Request) peerAddress() netip.Addr {
	address, err := netip.ParseAddrPort(req.Request.RemoteAddr)
	if err != nil {
		return netip.Addr{}
	}
	return address.Addr().Unmap()
}

// FromTrustedProxy reports whether the connection comes from a proxy that is trusted to report the
// client's address.
func (req *Request) FromTrustedProxy() bool { return req.Shared.Trusts(req.peerAddress()) }

// FromCertificateProxy reports whether the connection comes from a proxy that is trusted to report the
// client's certificate.
func (req *Request) FromCertificateProxy() bool {
	return inAnyNetwork(req.Shared.certificateProxies, req.peerAddress())
}

// Trusts reports whether address is a proxy that is trusted to report the client's address.
func (s *Shared) Trusts(address netip.Addr) bool { return inAnyNetwork(s.trustedProxies, address) }

func inAnyNetwork(networks []netip.Prefix, address netip.Addr) bool {
	return slices.ContainsFunc(networks, func(p netip.Prefix) bool { return p.Contains(address) })
}

// Secure reports whether the client uses HTTPS, to this node or to a trusted proxy in front of it.
func (req *Request) Secure() bool {
	return req.Request.TLS != nil || req.FromTrustedProxy() && strings.EqualFold(req.GetHeader("X-Forwarded-Proto"), "https")
}

// forwardedFor returns all X-Forwarded-For values, joined by commas, the client's address first. The
// client may have forged any address before the entry of a trusted proxy.
func (req *Request) forwardedFor() string {
	return strings.Join(req.Request.Header.Values("X-Forwarded-For"), ",")
}

// ClaimedAddress returns the address that the client claims in X-Forwarded-For, or else that of its
// connection. Use it only for hints such as the order of PFNs: a client can claim anything.
func (req *Request) ClaimedAddress() netip.Addr {
	if first, _, _ := strings.Cut(req.forwardedFor(), ","); first != "" {
		if address, err := parseHop(first); err == nil {
			return address
		}
	}
	return req.peerAddress()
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

// unknownProxies is the maximum number of untrusted proxy addresses that the node warns about in its log.
const unknownProxies = 16

// warnOfUntrustedProxy logs, once per address, that an untrusted peer sends X-Forwarded-For.
func (s *Shared) warnOfUntrustedProxy(address netip.Addr) {
	s.unknownProxies.Lock()
	defer s.unknownProxies.Unlock()
	if known := s.unknownProxies.seen; len(known) < unknownProxies && !slices.Contains(known, address) {
		s.unknownProxies.seen = append(known, address)
		s.log.Warn("requests have X-Forwarded-For, and this node ignores it: if a proxy of yours sends them, name it in --trusted-proxy. "+
			"Until then all of its clients count as one, also for the limit on wrong passwords", "proxy", address)
	}
}

// sourceAddress returns the client's address: the connection's, or, behind trusted proxies, the last one
// in X-Forwarded-For that is not such a proxy itself.
func (req *Request) sourceAddress() netip.Addr {
	address := req.peerAddress()
	all := req.forwardedFor()
	if all == "" {
		return address
	}
	if !req.Shared.Trusts(address) {
		req.Shared.warnOfUntrustedProxy(address)
		return address
	}
	hops := strings.Split(all, ",")
	for i := len(hops) - 1; i >= 0 && req.Shared.Trusts(address); i-- {
		next, err := parseHop(hops[i])
		if err != nil {
			break
		}
		address = next
	}
	return address
}

// ClientAddress returns the client's address, for logs. It uses X-Forwarded-For only from trusted proxies.
func (req *Request) ClientAddress() netip.Addr { return req.sourceAddress() }

// ClientNetwork returns the key of per-client limits: the client's IPv4 address, or the /64 network of
// its IPv6 address. It uses X-Forwarded-For only from trusted proxies.
func (req *Request) ClientNetwork() string { return NetworkOf(req.sourceAddress()) }

// NetworkOf returns an IPv4 address unchanged, and the /64 network of an IPv6 address, because one
// client usually controls a whole /64.
func NetworkOf(address netip.Addr) string {
	const network = 64
	if address.Is6() {
		if prefix, err := address.WithZone("").Prefix(network); err == nil {
			return prefix.String()
		}
	}
	return address.String()
}
