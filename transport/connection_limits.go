package transport

import (
	"net"
	"slices"
)

const (
	// maxGuests and maxGuestsPerSource bound the connections whose peers have not proved that they are
	// members, in total and per IP address. Beyond a limit, the oldest such connection is closed, so that idle
	// connections cannot lock out a member.
	maxGuests          = 256
	maxGuestsPerSource = 64
)

// guests lists the accepted connections of peers that are not known to be members, oldest first. The caller
// must hold Transport.mu.
type guests struct {
	all []*trackedConn
}

// add adds a connection. If that exceeds a limit, add removes and returns the connection that the caller must
// close.
func (g *guests) add(c *trackedConn) *trackedConn {
	crowd := map[string][]*trackedConn{}
	for _, other := range append(g.all, c) {
		crowd[other.source] = append(crowd[other.source], other)
	}
	g.all = append(g.all, c)
	largest := crowd[c.source]
	if len(largest) <= maxGuestsPerSource {
		if len(g.all) <= maxGuests {
			return nil
		}
		for _, others := range crowd {
			if len(others) > len(largest) {
				largest = others
			}
		}
	}
	g.remove(largest[0])
	return largest[0]
}

// remove forgets a connection and reports whether it was there.
func (g *guests) remove(c *trackedConn) bool {
	before := len(g.all)
	g.all = slices.DeleteFunc(g.all, func(other *trackedConn) bool { return other == c })
	return len(g.all) < before
}

// sourceOf returns the address of a connection's peer without its port.
func sourceOf(c net.Conn) string {
	if tcp, ok := c.RemoteAddr().(*net.TCPAddr); ok {
		return tcp.IP.String()
	}
	return ""
}
