// Package endpoint compares the servers that the protocols of RSEs name.
package endpoint

import (
	"cmp"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// Answer is the result of SameServer. A caller that protects files must treat Maybe like Yes. A caller that merges
// two RSEs must treat it like No.
type Answer int

// The answers of SameServer, from the weakest to the strongest.
const (
	No Answer = iota
	Maybe
	Yes
)

// SameServer says whether two protocols lead to the same server, so that equal paths name the same file.
//
// On one host, two ports of one scheme are separate servers. Two schemes, such as https and root, may be two ways to
// one storage. Local folders may be the same whatever their hosts, because programs ignore the host of a file:// PFN.
func SameServer(a, b *client.Protocol) Answer {
	x, y := addressOf(a), addressOf(b)
	areLocal := x.transport == "file" && y.transport == "file"
	hasUnknownPort := x.port == 0 || y.port == 0

	switch {
	case x == y:
		return Yes
	case areLocal:
		return Maybe
	case x.host != y.host:
		return No
	case hasUnknownPort, !strings.EqualFold(a.Scheme, b.Scheme):
		return Maybe
	}
	return No
}

// address is the server of a protocol in one spelling. port is 0 if it is unknown.
type address struct {
	transport, host string
	port            int
}

// Host returns the host of a protocol in lower case, without brackets or a final dot.
func Host(p *client.Protocol) string {
	return strings.TrimSuffix(strings.Trim(strings.ToLower(p.Hostname), "[]"), ".")
}

func addressOf(p *client.Protocol) address {
	host := cmp.Or(Host(p), "localhost")

	switch scheme := strings.ToLower(p.Scheme); scheme {
	case "file":
		return address{scheme, host, 0}
	case "http", "dav":
		return address{"http", host, cmp.Or(p.Port, 80)}
	case "https", "davs":
		return address{"https", host, cmp.Or(p.Port, 443)}
	case "root":
		return address{scheme, host, cmp.Or(p.Port, 1094)}
	default:
		return address{scheme, host, p.Port}
	}
}
