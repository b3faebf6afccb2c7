package plainhttp

import (
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The handler gets a request whose body trickles in, so that its own time limits apply.
func TestBodyThatTricklesReachesTheHandler(t *testing.T) {
	called := make(chan struct{})
	s := serve(t, func(http.ResponseWriter, *http.Request) { close(called) })
	const length = 15_000
	conn, _ := s.send("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 15000\r\n\r\n")
	defer conn.Close()
	for range length - 1 {
		select {
		case <-called:
			return
		case <-time.After(time.Millisecond):
			_, _ = io.WriteString(conn, "x") // the server may have closed it by now
		}
	}
	t.Fatal("the body was collected to its end")
}

func TestClientThatLeavesIsNoticed(t *testing.T) {
	const head = "GET / HTTP/1.1\r\nHost: h\r\nX: "
	for name, request := range map[string]string{
		"full buffer":   head + strings.Repeat("x", smallBuffer-len(head)-4) + "\r\n\r\n",
		"one more byte": head + "x\r\n\r\nG",
	} {
		t.Run(name, func(t *testing.T) {
			entered, noticed := make(chan struct{}), make(chan bool, 1)
			s := serve(t, func(_ http.ResponseWriter, r *http.Request) {
				close(entered)
				select {
				case <-r.Context().Done():
					noticed <- true
				case <-time.After(30 * time.Second):
					noticed <- false
				}
			})
			conn, _ := s.send(request)
			<-entered
			require.NoError(t, conn.Close())
			require.True(t, <-noticed)
		})
	}
}

// The watch of a request that fills the buffer reads a byte of the next request, which must not get lost.
func TestRequestAfterAFullBuffer(t *testing.T) {
	const head = "GET / HTTP/1.1\r\nHost: h\r\nX: "
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/" {
			time.Sleep(watchAfter + 100*time.Millisecond)
		}
		_, _ = io.WriteString(w, r.Method+r.URL.Path)
	})
	_, from := s.send(head + strings.Repeat("x", smallBuffer-len(head)-4) + "\r\n\r\nGET /next HTTP/1.1\r\nHost: h\r\n\r\n")
	require.Equal(t, "GET/", read(t, from))
	require.Equal(t, "GET/next", read(t, from))
}

type deadlineConn struct {
	net.Conn
	deadline time.Time
}

func (c *deadlineConn) SetReadDeadline(t time.Time) error {
	c.deadline = t
	return nil
}

func TestHeaderTimeDoesNotBeginAgainAfterAHandOver(t *testing.T) {
	below, now := &deadlineConn{}, time.Now()
	c := &readConn{Conn: below, headBy: now}
	for _, want := range []time.Time{now, now.Add(time.Hour)} {
		require.NoError(t, c.SetReadDeadline(now.Add(time.Hour)))
		require.Equal(t, want, below.deadline)
	}
}
