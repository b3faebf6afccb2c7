package edge

import (
	"encoding/hex"
	"strconv"
	"strings"
)

// SessionCookie carries the id of the cluster and the index of the client's last write:
// "<hex>:<index>". A node that gets it waits until it has applied that index, so that a client
// reads its own writes on every node.
const SessionCookie = "dapple-session"

// setSession stores index, the Raft log index of the client's write, in the session cookie. A node that gets the
// cookie waits until it has applied that index, so the client reads its own write on every node.
func (req *Request) setSession(index uint64) {
	req.committed = true
	req.SetIndex(index)
	id, formed := req.Shared.clusterID()
	if !formed {
		return
	}

	attributes := "; Path=/; HttpOnly; SameSite=Lax"
	if req.Secure() {
		attributes = "; Path=/; HttpOnly; Secure; SameSite=Lax"
	}

	// Build the cookie by hand for speed: http.SetCookie would validate and quote each part on every write request.
	cookie := SessionCookie + "=" + hex.EncodeToString(id[:]) + ":" + strconv.FormatUint(index, 10) + attributes
	req.SetResponseHeader("Set-Cookie", cookie) // replaces the cookie of an earlier command of this request
}

// SessionIndex returns the Raft log index of the client's last write: the highest index in the request's session
// cookies, or 0 if there is none. It ignores malformed cookies and those of other clusters.
func (req *Request) SessionIndex() uint64 {
	id, formed := req.Shared.clusterID()
	if !formed {
		return 0
	}
	var highest uint64
	for _, cookie := range req.Request.CookiesNamed(SessionCookie) {
		cluster, text, _ := strings.Cut(cookie.Value, ":")
		index, err := strconv.ParseUint(text, 10, 64)
		if err == nil && cluster == hex.EncodeToString(id[:]) {
			highest = max(highest, index)
		}
	}
	return highest
}
