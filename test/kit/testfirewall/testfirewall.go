// Package testfirewall closes the cluster port of a node to some or all other nodes. Connections that the
// node dials itself keep working.
package testfirewall

import (
	"context"
	"errors"
	"net"
	"sync"
)

// Everyone stands for all nodes in Block.
const Everyone = ""

var errBlocked = errors.New("blocked by the firewall")

// Firewall is a transport.Hook that the nodes of one test share. The zero value blocks nothing. It is safe for
// concurrent use.
type Firewall struct{ rules sync.Map }

type rule struct{ from, address string }

// Block makes connections from the node with a name to an address fail, including those that exist.
func (f *Firewall) Block(from, address string) { f.rules.Store(rule{from, address}, true) }

// Open removes all rules.
func (f *Firewall) Open() { f.rules.Clear() }

func (f *Firewall) check(from, address string) error {
	for _, name := range []string{from, Everyone} {
		if _, blocked := f.rules.Load(rule{name, address}); blocked {
			return errBlocked
		}
	}
	return nil
}

// Dial implements transport.Hook.
func (f *Firewall) Dial(_ context.Context, from, to string) error { return f.check(from, to) }

// Wrap implements transport.Hook.
func (f *Firewall) Wrap(from, to string, c net.Conn) net.Conn { return &conn{c, f, rule{from, to}} }

type conn struct {
	net.Conn
	firewall *Firewall
	rule
}

func (c *conn) Write(b []byte) (int, error) {
	if err := c.firewall.check(c.from, c.address); err != nil {
		_ = c.Close()
		return 0, err
	}
	return c.Conn.Write(b)
}
