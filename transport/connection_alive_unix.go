//go:build unix

package transport

import (
	"crypto/tls"
	"net"
	"syscall"
	"time"
)

// isOpen reports whether an idle connection is still open at the peer's end. The check matters because a
// request written to a closed connection counts as sent, so its outcome would be unknown.
func isOpen(c net.Conn) bool {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	if tracked, ok := c.(*trackedConn); ok {
		c = tracked.Conn
	}
	socket, ok := c.(*net.TCPConn)
	if !ok {
		return true
	}
	// Clear the read deadline of the previous call. If it has expired, an open connection would look closed.
	if socket.SetReadDeadline(time.Time{}) != nil {
		return false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return false
	}
	open := true
	err = raw.Read(func(fd uintptr) bool {
		var b [1]byte
		_, _, peekErr := syscall.Recvfrom(int(fd), b[:], syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
		open = peekErr == syscall.EAGAIN || peekErr == syscall.EWOULDBLOCK || peekErr == syscall.EINTR
		return true
	})
	return err == nil && open
}
