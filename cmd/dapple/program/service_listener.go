package program

import (
	"net"

	"github.com/dapple-catalogue/dapple/internal/connlimit"
)

// listenLimited returns a listener that limits the number of open connections. The HTTP server must
// set ConnState to connlimit.NoteState.
func listenLimited(address string, connections int) (net.Listener, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	return connlimit.Listen(listener, connlimit.Config{Max: connections}), nil
}
