package edge

import (
	"crypto/rand"
	"encoding/hex"
	"strconv"
	"sync/atomic"
)

// requestIDs generates ids for requests that have none. A random prefix keeps the ids distinct across
// nodes and restarts.
type requestIDs struct {
	start string
	count atomic.Uint64
}

func newRequestIDs() *requestIDs {
	var start [4]byte
	_, _ = rand.Read(start[:]) // it never fails
	return &requestIDs{start: hex.EncodeToString(start[:]) + "-"}
}

func (ids *requestIDs) nextID() string {
	var room [32]byte
	return string(strconv.AppendUint(append(room[:0], ids.start...), ids.count.Add(1), 10))
}

// ID returns the request's id in responses and logs: the client's X-Request-Id if it is valid, and
// otherwise a generated id.
func (req *Request) ID() string {
	if req.id == "" {
		if req.id = req.RequestHeader(HeaderRequestID); !isValidClientID(req.id) {
			req.id = req.Shared.requestIDs.nextID()
		}
	}
	return req.id
}

// isValidClientID reports whether text is a valid idempotency key or request id: 1 to maxKeyLength
// visible ASCII characters.
func isValidClientID(text string) bool {
	for _, b := range []byte(text) {
		if b <= ' ' || b > '~' {
			return false
		}
	}
	return text != "" && len(text) <= maxKeyLength
}
