package plainhttp

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// served is a server on a port of its own.
type served struct {
	*http.Server
	t       *testing.T
	plain   *Listener
	address string
	done    chan error
}

func serve(t *testing.T, handler http.HandlerFunc) *served {
	t.Helper()
	on, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	s := &served{Server: &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}, t: t, address: on.Addr().String(), done: make(chan error, 1)}
	s.plain = Listen(s.Server, on)
	go func() { s.done <- s.Serve(s.plain) }()
	t.Cleanup(func() { // a test that has failed may have left a handler waiting
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		_ = s.stop(ctx)
	})
	return s
}

func (s *served) stop(ctx context.Context) error {
	return errors.Join(s.Shutdown(ctx), s.plain.Drain(ctx))
}

// send opens a connection and sends bytes.
func (s *served) send(text string) (net.Conn, *bufio.Reader) {
	s.t.Helper()
	conn, err := net.Dial("tcp", s.address)
	require.NoError(s.t, err)
	s.t.Cleanup(func() { conn.Close() })
	require.NoError(s.t, conn.SetDeadline(time.Now().Add(time.Minute)))
	_, err = io.WriteString(conn, text)
	require.NoError(s.t, err)
	return conn, bufio.NewReader(conn)
}

func read(t *testing.T, from *bufio.Reader) string {
	t.Helper()
	answer, err := http.ReadResponse(from, nil)
	require.NoError(t, err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	return string(body)
}

const get = "GET / HTTP/1.1\r\nHost: x\r\n\r\n"

func TestClientThatLeavesEndsItsRequest(t *testing.T) {
	left := make(chan error, 1)
	s := serve(t, func(_ http.ResponseWriter, r *http.Request) {
		<-r.Context().Done()
		left <- r.Context().Err()
	})
	conn, _ := s.send(get)
	require.NoError(t, conn.Close())
	require.ErrorIs(t, <-left, context.Canceled)
}

// A client may send its next request while a long one is watched.
func TestNextRequestComesEarly(t *testing.T) {
	went := make(chan bool)
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		<-went
		require.NoError(t, r.Context().Err())
		_, err := io.Copy(w, r.Body)
		require.NoError(t, err)
	})
	const post = "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\n"
	conn, answers := s.send(post + "abc")
	time.Sleep(watchAfter + 100*time.Millisecond) // so that it is watched; both ways must work
	_, err := io.WriteString(conn, post+"def")
	require.NoError(t, err)
	went <- true
	require.Equal(t, "abc", read(t, answers))
	went <- true
	require.Equal(t, "def", read(t, answers))
}

// A body that is late makes its connection one of net/http.
func TestLateBody(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) })
	conn, answers := s.send("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 6\r\n\r\nabc")
	time.Sleep(2 * bodyReadTimeout)
	_, err := io.WriteString(conn, "def"+get)
	require.NoError(t, err)
	require.Equal(t, "abcdef", read(t, answers))
	require.Empty(t, read(t, answers))
}

// The deadline of an answer ends with it.
func TestDeadlineOfAnEarlierAnswer(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header()["Content-Length"] = []string{"5"}
		_, _ = io.WriteString(w, "whole")
		answer := http.NewResponseController(w)
		require.NoError(t, answer.Flush())
		if r.URL.Path == "/timed" {
			require.NoError(t, answer.SetWriteDeadline(time.Unix(1, 0)))
		}
	})
	_, answers := s.send(strings.Replace(get, "/", "/timed", 1) + get)
	require.Equal(t, "whole", read(t, answers))
	require.Equal(t, "whole", read(t, answers))
}

// A stop closes silent connections, and waits for the requests in progress.
func TestStop(t *testing.T) {
	began, end := make(chan bool), make(chan bool)
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/slow" {
			began <- true
			<-end
		}
		_, _ = io.WriteString(w, "whole")
	})
	_, silent := s.send(get)
	require.Equal(t, "whole", read(t, silent))
	_, slow := s.send(strings.Replace(get, "/", "/slow", 1))
	<-began
	stopped := make(chan error, 1)
	go func() { stopped <- s.stop(t.Context()) }()
	_, err := silent.ReadByte()
	require.ErrorIs(t, err, io.EOF)
	select {
	case <-stopped:
		t.Fatal("a request is in progress")
	default:
	}
	end <- true
	require.Equal(t, "whole", read(t, slow))
	require.NoError(t, <-stopped)
	require.ErrorIs(t, <-s.done, http.ErrServerClosed)
}

// A request is in progress as soon as its header is there.
func TestStopBeforeTheBodyIsThere(t *testing.T) {
	active := make(chan bool, 10)
	s := serve(t, func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) })
	s.ConnState = func(_ net.Conn, state http.ConnState) {
		if state == http.StateActive {
			active <- true
		}
	}
	conn, answers := s.send("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 6\r\n\r\nabc")
	<-active
	stopped := make(chan error, 1)
	go func() { stopped <- s.stop(t.Context()) }()
	<-s.plain.ended
	time.Sleep(2 * bodyReadTimeout)
	_, err := io.WriteString(conn, "def")
	require.NoError(t, err)
	require.Equal(t, "abcdef", read(t, answers))
	require.NoError(t, <-stopped)
}

// The memory that a large request needed is released.
func TestIdleConnectionsAreSmall(t *testing.T) {
	s := serve(t, func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) })
	body := strings.Repeat("x", MaxRequest-1000)
	_, answers := s.send("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: " + strconv.Itoa(len(body)) + "\r\n\r\n" + body)
	require.Equal(t, body, read(t, answers))
	s.plain.mu.Lock()
	defer s.plain.mu.Unlock()
	require.Len(t, s.plain.open, 1)
	for c := range s.plain.open {
		require.Eventually(t, func() bool { return c.state.Load() == idle }, time.Minute, time.Millisecond)
		require.Len(t, c.buffer, smallBuffer)
	}
}

// A request whose answer cannot be sent ends.
func TestAnswerThatCannotBeSent(t *testing.T) {
	ended := make(chan error, 1)
	s := serve(t, func(w http.ResponseWriter, r *http.Request) {
		answer := http.NewResponseController(w)
		_ = answer.SetWriteDeadline(time.Unix(1, 0))
		_, _ = io.WriteString(w, "never sent")
		_ = answer.Flush()
		<-r.Context().Done()
		ended <- r.Context().Err()
	})
	_, _ = s.send(get)
	require.ErrorIs(t, <-ended, context.Canceled)
}

// Requests that do not end in time are cut off.
func TestStopInTime(t *testing.T) {
	began, end := make(chan bool), make(chan bool)
	s := serve(t, func(http.ResponseWriter, *http.Request) {
		began <- true
		<-end
	})
	_, slow := s.send(get)
	<-began
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.NoError(t, s.plain.Close())
	require.ErrorIs(t, s.plain.Drain(ctx), context.Canceled)
	_, err := slow.ReadByte()
	require.Error(t, err)
	end <- true
}

func TestCloseAfterTheServerHasClosed(t *testing.T) {
	s := serve(t, func(http.ResponseWriter, *http.Request) {})
	require.NoError(t, s.plain.Close())
	require.ErrorIs(t, <-s.done, net.ErrClosed)
	require.NoError(t, s.plain.Close())
}
