//go:build !windows

package program

import (
	"errors"
	"fmt"
	"net"
	"strconv"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// clusterPortOffset is added to a development node's HTTP port to give its cluster port.
const clusterPortOffset = 10000

// devAddresses are the addresses of a development node. The listeners are nil if the node opens its own.
type devAddresses struct {
	http, cluster                 string // host:port
	httpListener, clusterListener net.Listener
}

// chooseAddresses decides where the nodes listen: at --http-port and the ports after it, or at any
// free ports if that is 0.
func (d *devCmd) chooseAddresses() error {
	if d.HTTPPort == 0 {
		return d.listenAnywhere()
	}
	for i := range d.Nodes {
		at := func(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port+i)) }
		d.addresses = append(d.addresses, devAddresses{http: at(d.HTTPPort), cluster: at(d.HTTPPort + clusterPortOffset)})
	}
	return nil
}

// listenAnywhere opens listeners on free ports for all nodes, before the first node starts. If it only chose the
// port numbers, another process could take a port before its node listens.
func (d *devCmd) listenAnywhere() error {
	for i := range d.Nodes {
		clients, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return fmt.Errorf("no free port for node %d: %w", i+1, err)
		}
		nodes, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			_ = clients.Close()
			return fmt.Errorf("no free port for node %d: %w", i+1, err)
		}
		d.addresses = append(d.addresses, devAddresses{clients.Addr().String(), nodes.Addr().String(), clients, nodes})
	}
	return nil
}

// closeListeners closes all listeners, including those of nodes that were never started.
func (d *devCmd) closeListeners() {
	for _, p := range d.addresses {
		for _, l := range []net.Listener{p.httpListener, p.clusterListener} {
			if l != nil {
				_ = l.Close() // a node that was started has closed its listeners already
			}
		}
	}
}

// checkPorts refuses port numbers that do not exist.
func (d *devCmd) checkPorts() error {
	highest := 65535 - clusterPortOffset - d.Nodes + 1
	if d.Nodes < 1 || d.HTTPPort < 0 || d.HTTPPort > highest {
		return cli.WithCode(exitUsage, errors.New("--nodes must be at least 1 and --http-port 0 or from 1 to "+strconv.Itoa(highest)))
	}
	return nil
}
