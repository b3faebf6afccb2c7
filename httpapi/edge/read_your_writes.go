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

// setSession sets the session cookie to index, so that the client reads its write on every node.
func (req *Request) setSession(index uint64) {
	req.committed = true
	req.SetIndex(index)
	id, formed := req.Node.clusterID()
	if !formed {
		return
	}
	// Build the cookie by hand for speed: http.SetCookie would validate and quote each part on every write request.
	cookie := SessionCookie + "=" + hex.EncodeToString(id[:]) + ":" + strconv.FormatUint(index, 10) + "; Path=/; HttpOnly"
	if req.Secure() {
		cookie += "; Secure"
	}
	req.Tell("Set-Cookie", cookie+"; SameSite=Lax") // replaces the cookie of an earlier command of this request
}

// SessionIndex returns the highest index among the request's session cookies, 0 for none. A cookie
// of another cluster, or one that cannot be read, does not count.
func (req *Request) SessionIndex() uint64 {
	id, formed := req.Node.clusterID()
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
