package testproxy

import (
	"io"
	"net"
	"sync"
	"time"
)

// retryPause is the time for which a TCP proxy holds a connection that its server has refused, before it tries once more.
const retryPause = time.Second

// TCP forwards connections to a server. It accepts them even while the server is down, so a client cannot tell a dead
// server from a slow one. It is safe for concurrent use.
type TCP struct {
	net.Listener
	server  string
	clients sync.Map // a set of net.Conn
}

// ListenTCP starts a proxy at an address. After Close, existing connections last until one end closes them.
func ListenTCP(address, server string) (*TCP, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	p := &TCP{Listener: listener, server: server}
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go p.forward(client)
		}
	}()
	return p, nil
}

// Reset ends all connections.
func (p *TCP) Reset() {
	for client := range p.clients.Range {
		_ = client.(net.Conn).Close()
	}
}

func (p *TCP) forward(client net.Conn) {
	p.clients.Store(client, nil)
	defer p.clients.Delete(client)
	server, err := net.Dial("tcp", p.server)
	if err != nil {
		time.Sleep(retryPause)
		server, err = net.Dial("tcp", p.server)
	}
	if err != nil {
		_ = client.Close()
		return
	}
	go copyAndClose(server, client)
	copyAndClose(client, server)
}

func copyAndClose(to, from net.Conn) {
	_, _ = io.Copy(to, from)
	_ = to.Close()
}
