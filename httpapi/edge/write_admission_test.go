package edge

import (
	"context"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// pausedBody is a body of two parts: what was asked in between is asked when the first has been
// read.
type pausedBody struct {
	parts   []string
	between func()
}

func (b *pausedBody) Read(p []byte) (int, error) {
	if len(b.parts) == 0 {
		return 0, io.EOF
	}
	part := b.parts[0]
	if b.parts = b.parts[1:]; len(b.parts) == 0 {
		b.between()
	}
	return copy(p, part), nil
}

func (*pausedBody) Close() error { return nil }

// Bodies of writes are on their way to become commands until they have become one; those of reads
// never are.
func TestPendingBodies(t *testing.T) {
	ts := newRouteServer(t, nil)
	at := func() [2]int64 { return [2]int64{ts.Gate.PendingWrites.Load(), ts.Gate.PendingBytes.Load()} }
	var read, decoded [2]int64
	handler := func(req *Request) {
		if _, ok := req.DecodeObject(); ok {
			decoded = at()
			req.Ticket().EndPending()
			require.Zero(t, at(), "it is a command now")
			req.WriteEmpty()
		}
	}
	ts.route(Post("/w", handler), Post("/r", handler).Reading())
	send := func(path string, body ...string) int {
		read, decoded = [2]int64{}, [2]int64{}
		got := ts.Do("POST", path, "", func(r *http.Request) {
			size := 0
			for _, part := range body {
				size += len(part)
			}
			r.ContentLength = int64(size)
			r.Body = &pausedBody{body, func() { read = at() }}
		})
		require.Zero(t, at(), "the request is over")
		return got.Code
	}
	require.Equal(t, 200, send("/w", `{"a":`, `1}`))
	require.Equal(t, [2]int64{1, 8}, read, "one byte more than announced is held")
	require.Equal(t, read, decoded)
	require.Equal(t, 200, send("/r", `{"a":`, `1}`))
	require.Zero(t, read)
	require.Equal(t, 400, send("/w", `{"a":`, `?}`))
	require.NotZero(t, read)
	ts.Store.Full.Store(true)
	require.Equal(t, http.StatusServiceUnavailable, send("/w", `{"a":`, `1}`))
	require.Zero(t, read)
}

// If the node is overloaded, it delays the refusal of a write, unless the client disconnects.
func TestRefusalIsHeld(t *testing.T) {
	const pause = 100 * time.Millisecond
	ts := newRouteServer(t, nil, func(c *Config) { c.Limits.Refusal = pause })
	ts.route(Post("/w", func(req *Request) { req.DecodeObject() }))
	ts.Store.Full.Store(true)
	begin := time.Now()
	ts.Do("POST", "/w", "{}").Want(t, 503, "ResourceTemporaryUnavailable")
	require.GreaterOrEqual(t, time.Since(begin), pause/2)

	ts.limits.Refusal = time.Hour
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	ts.Do("POST", "/w", "{}", func(r *http.Request) { *r = *r.WithContext(gone) })

	_, err := ts.Gate.HeldRefusals.TryTake("", int64(ts.limits.Connections/4)) // others have all the places
	require.NoError(t, err)
	ts.Do("POST", "/w", "{}").Want(t, 503, "ResourceTemporaryUnavailable")
}

// A write that is refused when its body has been read lets go of it before it is held.
func TestHeldRefusalHoldsNoBody(t *testing.T) {
	ts := newRouteServer(t, nil, func(c *Config) { c.Limits.Refusal = time.Hour })
	gone, cancel := context.WithCancel(t.Context())
	defer cancel()
	ts.route(Post("/w", func(req *Request) {
		if _, ok := req.DecodeObject(); ok {
			require.NotZero(t, ts.Gate.Bodies.Used())
			cancel()
			req.Fail(apitest.Fault(command.CodeQueueFull))
			require.Zero(t, ts.Gate.Bodies.Used())
		}
	}))
	ts.Do("POST", "/w", "{}", func(r *http.Request) { *r = *r.WithContext(gone) }).Want(t, 503, "ResourceTemporaryUnavailable")
	require.Zero(t, ts.Gate.Bodies.Used())
}
