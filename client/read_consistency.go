package client

import (
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Level is a consistency level: it determines how fresh the data of a read must be.
type Level string

const (
	// Local reads the node's state immediately, even if that state lacks this Client's own writes.
	Local Level = "local"
	// Session reflects all earlier writes of this Client.
	Session Level = "session"
	// Bounded reads from a node whose last contact with a leader is at most Reads.MaxStale old.
	Bounded Level = "bounded"
	// Linearizable reflects every write that was acknowledged before the read began.
	Linearizable Level = "linearizable"
)

// Reads configures the consistency of a Client's reads. The zero value means the node's default: a read
// reflects every acknowledged write, or fails with ErrBusy. To read without a majority, use Session or Local.
type Reads struct {
	// Level is the level of all reads, or empty for the default.
	Level Level
	// MaxStale is the staleness limit of the level Bounded.
	MaxStale time.Duration
	// MinIndex is a log index that the node must have applied, or 0 for none. The level Local
	// ignores it. Set it to the Index of another Client to see that Client's writes.
	MinIndex uint64
}

// Reading returns a Client that reads with the given consistency. It shares its nodes, token and
// session with c.
func (c *Client) Reading(r Reads) *Client { return &Client{c.connection, r, c.write} }

// Index returns the log index of this Client's latest write, or 0 if it has not written.
func (c *Client) Index() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.index
}

// setHeaders sets the consistency headers of a request.
func (r *Reads) setHeaders(header http.Header) {
	if r.Level != "" {
		header.Set("X-Dapple-Consistency", string(r.Level))
	}
	if r.Level == Bounded {
		header.Set("X-Dapple-Max-Stale", r.MaxStale.String())
	}
	if r.MinIndex > 0 {
		header.Set("X-Dapple-Min-Index", strconv.FormatUint(r.MinIndex, 10))
	}
}

const sessionCookie = "dapple-session"

func (c *Client) currentSession() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.session
}

// keepSession stores the response's session cookie, by which the client reads its own writes. It keeps the current
// cookie if that has a higher log index.
func (c *Client) keepSession(response *http.Response) {
	for _, cookie := range response.Cookies() {
		if cookie.Name != sessionCookie {
			continue
		}
		_, text, _ := strings.Cut(cookie.Value, ":")
		index, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			continue
		}
		c.mu.Lock()
		if c.session == "" || index > c.index {
			c.session, c.index = cookie.Name+"="+cookie.Value, index
		}
		c.mu.Unlock()
	}
}
