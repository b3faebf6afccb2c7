package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"
)

// fallback describes a response that may miss acknowledged writes, because its node knew no leader.
type fallback struct {
	// index is the log index that the response reflects.
	index uint64
}

// fallbackOf returns nil unless a response is a fallback.
func fallbackOf(header http.Header) *fallback {
	if header.Get("X-Dapple-Fallback") == "" {
		return nil
	}
	index, _ := strconv.ParseUint(header.Get("X-Dapple-Index"), 10, 64)
	return &fallback{index}
}

// outcome is the result of sending a request to one node: a response or an error.
type outcome struct {
	node     int // index in connection.nodes
	response *http.Response
	err      error
}

// fallback returns nil unless the node has responded with a fallback.
func (o outcome) fallback() *fallback {
	if o.err == nil {
		return fallbackOf(o.response.Header)
	}
	if answered, ok := errors.AsType[*Error](o.err); ok {
		return answered.fallback
	}
	return nil
}

// discard closes the response, if there is one.
func (o outcome) discard() {
	if o.err == nil {
		o.response.Body.Close()
	}
}

const (
	// searchPatience is how much longer than a fallback another node may take to respond. It exceeds the time for
	// which a node waits to catch up. A higher value makes reads slower while most nodes hang.
	searchPatience = 6 * time.Second
	// searchRest is the pause after a search that found no fresh node, as a multiple of the time that the search lost
	// at nodes that did not respond. Without it, each read would wait for every node that hangs.
	searchRest = 4
)

// findFresh sends a read that fell back to each other node once, and returns the first outcome that is fresh. If there
// is none, it returns the newest fallback. But a node that is only busy or catching up may soon have the right
// answer, so unless lastTry is set, findFresh returns that node's error for a retry. took is the duration of the first
// request.
func (c *Client) findFresh(ctx context.Context, r *request, body []byte, first outcome, took time.Duration, lastTry bool) outcome {
	if rest := c.noSearchUntil.Load(); rest != nil && time.Now().Before(*rest) {
		return first
	}
	best, busy, lost := first, outcome{}, time.Duration(0)
	for i := 1; i < len(c.nodes); i++ {
		began := time.Now()
		other := c.sendWithin(ctx, searchPatience+2*took, (first.node+i)%len(c.nodes), r, body)
		answered, _ := errors.AsType[*Error](other.err)
		switch stale := other.fallback(); {
		case stale != nil:
			if stale.index > best.fallback().index {
				best, other = other, best
			}
			other.discard()
		case other.err == nil, ctx.Err() != nil, answered != nil && !c.mayRetry(r, other.err):
			best.discard()
			return other
		case answered != nil && answered.Node != "":
			busy = other
		default:
			lost += time.Since(began)
		}
	}
	if busy.err != nil && !lastTry {
		best.discard()
		return busy
	}
	c.noSearchUntil.Store(new(time.Now().Add(searchRest * lost)))
	return best
}

// sendWithin sends a read to one node, and gives up if the response has not begun within limit.
func (c *Client) sendWithin(ctx context.Context, limit time.Duration, node int, r *request, body []byte) outcome {
	if c.cfg.Wait != nil {
		if err := c.cfg.Wait(ctx); err != nil {
			return outcome{node: node, err: err}
		}
	}
	ctx, cancel := context.WithCancel(ctx)
	timer := time.AfterFunc(limit, cancel)
	response, err := c.sendToNode(ctx, c.nodes[node], r, body)
	timer.Stop()
	if err != nil {
		cancel()
		return outcome{node: node, err: err}
	}
	response.Body = cancelingBody{response.Body, cancel}
	return outcome{node: node, response: response}
}

// cancelingBody releases the context of a request when its response is closed.
type cancelingBody struct {
	io.ReadCloser
	cancel context.CancelFunc
}

// Close closes the body, and cancels the context.
func (b cancelingBody) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}

// settle makes the node of a request's final outcome the first that later requests try, and reports a fallback.
func (c *Client) settle(ctx context.Context, r *request, final outcome) {
	c.next.Store(uint32(final.node))
	if c.cfg.OnFallback != nil && !r.followsFeed() && final.fallback() != nil {
		c.cfg.OnFallback(ctx, c.nodes[final.node])
	}
}
