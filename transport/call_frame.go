package transport

import (
	"encoding/binary"
	"fmt"
	"io"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// An internal call is one request frame and one response frame on a connection, each preceded by its
// length in 4 bytes.
const (
	frameHead = 4
	// requestHead is the size of a request's header: 1 byte for the method, and 4 for the timeout in milliseconds.
	requestHead = 1 + 4
	// replyHead is the size in bytes of a response's header, which holds the result code.
	replyHead = 2
)

type request struct {
	method  byte
	timeout time.Duration
	body    []byte
}

func writeRequest(w io.Writer, q request) error {
	ms := min(max(q.timeout.Milliseconds(), 1), int64(^uint32(0)))
	b := make([]byte, 0, frameHead+requestHead+len(q.body))
	b = binary.BigEndian.AppendUint32(b, uint32(requestHead+len(q.body)))
	b = append(b, q.method)
	b = binary.BigEndian.AppendUint32(b, uint32(ms))
	_, err := w.Write(append(b, q.body...))
	return err
}

// readRequest reads one request. limit returns the maximum size of a request, which depends on whether the peer is
// a cluster member. It is called only when the request arrives, because the peer may have become a member while the
// connection was idle.
func readRequest(r io.Reader, limit func() int) (request, error) {
	b, err := readFrame(r, requestHead, limit)
	if err != nil {
		return request{}, err
	}
	ms := binary.BigEndian.Uint32(b[1:])
	return request{method: b[0], timeout: time.Duration(ms) * time.Millisecond, body: b[requestHead:]}, nil
}

func writeReply(w io.Writer, code command.Code, body []byte) error {
	b := make([]byte, 0, frameHead+replyHead+len(body))
	b = binary.BigEndian.AppendUint32(b, uint32(replyHead+len(body)))
	b = binary.BigEndian.AppendUint16(b, uint16(code))
	_, err := w.Write(append(b, body...))
	return err
}

func readReply(r io.Reader, limit int) (command.Code, []byte, error) {
	b, err := readFrame(r, replyHead, func() int { return limit })
	if err != nil {
		return 0, nil, err
	}
	return command.Code(binary.BigEndian.Uint16(b)), b[replyHead:], nil
}

// readFrame reads one frame. It allocates memory as bytes arrive, so a large length field alone allocates
// little.
func readFrame(r io.Reader, least int, limit func() int) ([]byte, error) {
	var head [frameHead]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(head[:])
	if most := limit(); n < uint32(least) || uint64(n) > uint64(most) {
		return nil, fmt.Errorf("frame of %d bytes, allowed are %d to %d", n, least, most)
	}
	const step = 64 << 10
	b := make([]byte, 0, min(int(n), step))
	for len(b) < int(n) {
		if len(b) == cap(b) {
			b = append(make([]byte, 0, min(int(n), 2*cap(b))), b...)
		}
		part := b[len(b):cap(b)]
		if _, err := io.ReadFull(r, part); err != nil {
			return nil, err
		}
		b = b[:cap(b)]
	}
	return b, nil
}
