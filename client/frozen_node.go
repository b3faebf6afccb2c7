package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// probeInterval is how long a node may be silent before the client asks it for /healthz, and how long that response
// may take. A lower value leaves a frozen node sooner, but also a node on a slow link.
const probeInterval = time.Second

// errFrozen is the cause with which the client cancels a request at a node that answers nothing.
var errFrozen = errors.New("the node responds neither to the request nor at /healthz")

// watchNode returns a context that is cancelled with errFrozen if the node stops responding before stop is called.
// It tells a frozen node from a slow request, which must not be sent twice. Call release when the request has ended.
func (c *Client) watchNode(ctx context.Context, node string) (watched context.Context, stop, release context.CancelFunc) {
	watched, cancel := context.WithCancelCause(ctx)
	probing, stopProbing := context.WithCancel(watched)
	timer := time.AfterFunc(probeInterval, func() {
		ticker := time.NewTicker(probeInterval)
		defer ticker.Stop()
		for c.isAlive(probing, node) {
			select {
			case <-ticker.C:
			case <-probing.Done():
				return
			}
		}
		if probing.Err() == nil {
			cancel(fmt.Errorf("%s: %w", node, errFrozen))
		}
	})
	return watched, func() { timer.Stop(); stopProbing() }, func() { cancel(nil) }
}

// isAlive reports whether a node responds at /healthz in time. Any status counts, because Rucio lacks that route.
func (c *Client) isAlive(ctx context.Context, node string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeInterval)
	defer cancel()
	probe, err := http.NewRequestWithContext(ctx, http.MethodGet, node+"/healthz", nil)
	if err != nil {
		return false
	}
	response, err := c.cfg.Transport.RoundTrip(probe)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, maxErrorBody) // only so that the connection can be reused
	return true
}

// sendUnlessFrozen is like sendToNode, but gives up if the node is frozen during a read, or during the login before a
// write. Later requests then begin at the next node.
func (c *Client) sendUnlessFrozen(ctx context.Context, node int, r *request, body []byte) (*http.Response, error) {
	watched, stop, release := c.watchNode(ctx, c.nodes[node])
	defer stop()
	attempt := *r
	attempt.endWatch = stop
	response, err := c.sendToNode(watched, c.nodes[node], &attempt, body)
	if err != nil {
		if errors.Is(context.Cause(watched), errFrozen) {
			c.next.Store(uint32((node + 1) % len(c.nodes)))
		}
		release()
		return nil, err
	}
	if r.whole { // the body is in memory, and callers do not close it
		release()
	}
	response.Body = cancelingBody{response.Body, release}
	return response, nil
}
