package transport

import (
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// sendStall is the maximum time that a peer may read nothing of a large request or a snapshot.
	sendStall = 30 * time.Second
	// sendChunk is the number of bytes of a large Raft request that are written at a time. Each such chunk gets a new
	// write deadline.
	sendChunk = 32 << 10
	// slowestLink is the lowest supported bandwidth, in bytes per second. A written Raft request may still lie in
	// network buffers, where its progress cannot be seen, so its deadline allows for sending it at this rate. With
	// a lower value, a connection that stalls during a large request is noticed later.
	slowestLink = 32 << 10
	// longestDrain caps the extra time that a large Raft request gets to pass through the network buffers after it is
	// written. The buffers hold only a few megabytes, so larger requests need no more time.
	longestDrain = 3 * time.Minute
)

// raftDialled is a connection that this node's Raft has dialled to a peer. It adapts Raft's deadlines to the
// size of each request.
//
// Raft gives each request the same timeout, whatever its size. Here the timeout restarts with each chunk that
// is written, and once more for the response. It also grows with the bytes in flight.
//
// Raft calls SetDeadline before a single request. In a pipeline, it calls SetWriteDeadline before each request
// and SetReadDeadline before each response.
type raftDialled struct {
	net.Conn
	closed atomic.Bool
	lost   func()

	mu       sync.Mutex
	limit    time.Duration // the timeout that Raft has set for a request, regardless of its size
	requests []int         // bytes of each pending request, oldest first
	awaited  bool          // set once the read deadline for the response to the oldest pending Raft request is in place
}

func (c *raftDialled) SetDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limit, c.requests, c.awaited = time.Until(t), append(c.requests[:0], 0), false
	return nil
}

func (c *raftDialled) SetWriteDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.limit, c.requests = time.Until(t), append(c.requests, 0)
	return nil
}

func (c *raftDialled) SetReadDeadline(time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.awaited && len(c.requests) > 0 {
		c.requests = c.requests[1:]
	}
	return c.setResponseDeadline()
}

// setResponseDeadline sets the connection's read deadline for the response to the oldest pending Raft request. The
// caller holds the lock.
func (c *raftDialled) setResponseDeadline() error {
	if len(c.requests) == 0 {
		return nil
	}
	c.awaited = true
	return c.Conn.SetReadDeadline(time.Now().Add(c.limit + drainTime(c.requests[0])))
}

// drainTime returns the time, in whole seconds and at most longestDrain, to transmit that many bytes at the lowest
// supported bandwidth (slowestLink).
func drainTime(bytes int) time.Duration {
	return min(time.Duration(bytes/slowestLink)*time.Second, longestDrain)
}

func (c *raftDialled) Write(b []byte) (written int, err error) {
	for err == nil && written < len(b) {
		chunk := b[written:min(written+sendChunk, len(b))]
		if err = c.setChunkDeadline(len(chunk)); err == nil {
			var n int
			n, err = c.Conn.Write(chunk)
			written += n
		}
	}
	return written, err
}

// setChunkDeadline adds the size of the next chunk to that of the Raft request being sent, and sets the write
// deadline for that chunk. The deadline grows with the bytes of all pending requests.
func (c *raftDialled) setChunkDeadline(bytes int) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.requests) == 0 {
		return nil
	}
	c.requests[len(c.requests)-1] += bytes
	inFlight := 0
	for _, size := range c.requests {
		inFlight += size
	}
	return c.Conn.SetWriteDeadline(time.Now().Add(min(c.limit+drainTime(inFlight), sendStall)))
}

func (c *raftDialled) Read(b []byte) (n int, err error) {
	c.mu.Lock()
	if !c.awaited {
		err = c.setResponseDeadline()
	}
	c.mu.Unlock()
	if err == nil {
		n, err = c.Conn.Read(b)
	}
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) && !c.closed.Swap(true) {
		c.lost()
	}
	return n, err
}

func (c *raftDialled) Close() error {
	c.closed.Store(true)
	return c.Conn.Close()
}
