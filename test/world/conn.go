package world

import (
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// conn is one end of a connection.
type conn struct {
	in, out       *flow
	local, remote *net.TCPAddr
}

func (c *conn) Read(b []byte) (int, error)  { return c.in.read(b) }
func (c *conn) Write(b []byte) (int, error) { return c.out.write(b) }
func (c *conn) LocalAddr() net.Addr         { return c.local }
func (c *conn) RemoteAddr() net.Addr        { return c.remote }

func (c *conn) Close() error {
	c.in.alter(func(f *flow) { f.deaf = true })
	c.out.alter(func(f *flow) { f.ended = true })
	c.in.network.forget(c)
	return nil
}

func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.alter(func(f *flow) { f.readBy = t })
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.out.alter(func(f *flow) { f.writeBy = t })
	return nil
}

// flow carries the bytes of one direction of a connection.
type flow struct {
	network  *network
	from, to *host
	dialled  bool // the sender has dialled the connection

	mu              sync.Mutex
	changed         chan struct{} // closed and replaced at each change
	parts           []part
	bytes           int  // of the parts
	ended           bool // the sender has closed it
	deaf            bool // the receiver has closed it
	broken          bool // by the network
	readBy, writeBy time.Time
	stalled         time.Time // nothing arrives before this time, as after a packet that was lost several times
	busy            time.Time // until when a limited link sends what it has accepted
	window          int       // of the last write
}

// part is what one call has written.
type part struct {
	bytes []byte
	at    time.Time // when it arrives
}

// window is how many bytes may be on their way before the sender waits.
const window = 256 << 10

// A link with a limited rate has a window of one second, and carries bytes in parts of segment.
const segment = 8 << 10

func newFlow(n *network, from, to *host) *flow {
	return &flow{network: n, from: from, to: to, changed: make(chan struct{})}
}

// alter changes the flow and wakes both ends.
func (f *flow) alter(change func(*flow)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(f)
	f.wakeLocked()
}

func (f *flow) wake() { f.alter(func(*flow) {}) }

// look returns what becomes of bytes now, and a channel that is closed when that may change.
func (f *flow) look() (fate, <-chan struct{}) {
	f.mu.Lock()
	changed := f.changed
	f.mu.Unlock()
	return f.network.fate(f.from, f.to, f.dialled), changed
}

func (f *flow) wakeLocked() {
	close(f.changed)
	f.changed = make(chan struct{})
}

func (f *flow) read(b []byte) (int, error) {
	for {
		n, wait, changed, err := f.take(b)
		if n > 0 || err != nil || len(b) == 0 {
			return n, err
		}
		pause(changed, wait)
	}
}

// take takes what has arrived. If that is nothing, it returns how long to wait at most, or until what
// changes.
func (f *flow) take(b []byte) (n int, wait time.Duration, changed <-chan struct{}, err error) {
	what, changed := f.look()
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	wait = time.Hour
	switch {
	case f.deaf:
		return 0, 0, nil, net.ErrClosed
	case !f.readBy.IsZero() && !now.Before(f.readBy):
		return 0, 0, nil, os.ErrDeadlineExceeded
	case f.broken || what == reset:
		return 0, 0, nil, syscall.ECONNRESET
	case what == waits:
	case now.Before(f.stalled):
		wait = f.stalled.Sub(now)
	case len(f.parts) > 0 && !now.Before(f.parts[0].at):
		return f.copy(b), 0, nil, nil
	case len(f.parts) > 0:
		wait = f.parts[0].at.Sub(now)
	case f.ended:
		return 0, 0, nil, io.EOF
	}
	if !f.readBy.IsZero() {
		wait = min(wait, f.readBy.Sub(now))
	}
	return 0, wait, changed, nil
}

// copy takes bytes of the first part.
func (f *flow) copy(b []byte) int {
	n := copy(b, f.parts[0].bytes)
	if f.parts[0].bytes = f.parts[0].bytes[n:]; len(f.parts[0].bytes) == 0 {
		f.parts = f.parts[1:]
	}
	if f.bytes >= f.window {
		f.wakeLocked()
	}
	f.bytes -= n
	return n
}

func (f *flow) write(b []byte) (n int, err error) {
	for n < len(b) {
		took, rate := f.network.travel(f.from, f.to)
		next := b[n:]
		if rate > 0 {
			next = next[:min(len(next), segment)]
		}
		wait, changed, err := f.put(next, took, rate)
		switch {
		case err != nil:
			return n, err
		case changed == nil:
			n += len(next)
		default:
			pause(changed, wait)
		}
	}
	return n, nil
}

// put sends bytes. If there is no room for them, it returns how long to wait at most, or until what changes.
func (f *flow) put(b []byte, took time.Duration, rate int) (wait time.Duration, changed <-chan struct{}, err error) {
	what, changed := f.look()
	f.mu.Lock()
	defer f.mu.Unlock()
	now := time.Now()
	wait, f.window = time.Hour, cmp.Or(rate, window)
	switch {
	case f.ended:
		return 0, nil, net.ErrClosed
	case !f.writeBy.IsZero() && !now.Before(f.writeBy):
		return 0, nil, os.ErrDeadlineExceeded
	case f.deaf || f.broken || what == reset:
		return 0, nil, syscall.EPIPE
	case f.bytes >= f.window:
		if !f.writeBy.IsZero() {
			wait = f.writeBy.Sub(now)
		}
		return wait, changed, nil
	}
	if f.busy.Before(now) {
		f.busy = now
	}
	if rate > 0 {
		f.busy = f.busy.Add(time.Duration(len(b)) * time.Second / time.Duration(rate))
	}
	at := f.busy.Add(took)
	if last := len(f.parts); last > 0 && f.parts[last-1].at.After(at) {
		at = f.parts[last-1].at
	}
	f.parts = append(f.parts, part{append([]byte(nil), b...), at})
	f.bytes += len(b)
	f.wakeLocked()
	return 0, nil, nil
}

func pause(changed <-chan struct{}, most time.Duration) {
	timer := time.NewTimer(most)
	defer timer.Stop()
	select {
	case <-changed:
	case <-timer.C:
	}
}
