package connlimit

import (
	"net"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// watchedConn calls a function when it is closed.
type watchedConn struct {
	net.Conn
	onClose func()
}

func (c watchedConn) Close() error {
	c.onClose()
	return nil
}

func TestEvictionSparesAConnectionWhoseRequestHasBegunMeanwhile(t *testing.T) {
	l := Listen(nil, Config{Max: 3 * evictDivisor}).(*limitedListener)
	var conns [4]*limitedConn
	var closed []int
	for i := range conns {
		conns[i] = &limitedConn{listener: l, Conn: watchedConn{onClose: func() {
			closed = append(closed, i)
			NoteState(conns[1], http.StateActive)
		}}}
		conns[i].idleSince.Store(int64(1 + i))
		l.open[conns[i]] = struct{}{}
	}

	require.True(t, l.evictIdle())
	require.Equal(t, []int{0, 2}, closed)
}
