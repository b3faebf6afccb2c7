package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync/atomic"
	"time"
)

// probeInterval is how long a node may be silent before the client asks it for /healthz, and how long that response
// may take. A lower value leaves a frozen node sooner, but also a node on a slow link.
const probeInterval = time.Second

// errFrozen is the cause with which the client cancels a request at a node that answers nothing.
var errFrozen = errors.New("the node responds neither to the request nor at /healthz")

// nodeWatch looks for signs of life of a node during one attempt.
type nodeWatch struct {
	// stop ends the watch, and lets the attempt continue.
	stop func()
	// progressed is set if data has moved since the latest probe began. That data can delay a probe on a slow link.
	progressed atomic.Bool
}

func (w *nodeWatch) noteProgress() { w.progressed.Store(true) }

// watchNode returns a context that is cancelled with errFrozen if the node stops responding before the watch stops.
// It tells a frozen node from a slow request, which must not be sent twice. Call release when the request has ended.
func (c *Client) watchNode(ctx context.Context, node string) (watched context.Context, watch *nodeWatch, release context.CancelFunc) {
	watched, cancel := context.WithCancelCause(ctx)
	probing, stopProbing := context.WithCancel(watched)
	watch = &nodeWatch{}
	responds := func() bool {
		watch.progressed.Store(false)
		return c.isAlive(probing, node, probeInterval) || watch.progressed.Load()
	}
	timer := time.AfterFunc(probeInterval, func() {
		ticker := time.NewTicker(probeInterval)
		defer ticker.Stop()
		for responds() {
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
	watch.stop = func() { timer.Stop(); stopProbing() }
	return watched, watch, func() { cancel(nil) }
}

// isAlive reports whether a node responds at /healthz within limit. Any status counts, because Rucio lacks that route.
func (c *Client) isAlive(ctx context.Context, node string, limit time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	probe, err := http.NewRequestWithContext(ctx, http.MethodGet, node+"/healthz", nil)
	if err != nil {
		return false
	}
	response, err := c.cfg.Transport.RoundTrip(probe)
	if err != nil {
		return false
	}
	discardBody(response)
	return true
}

// discardBody reads and closes a short body, so that its connection can be reused.
func discardBody(response *http.Response) {
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, maxErrorBody)
}

// prepareWatchedWrite stops the watch unless the servers honour idempotency keys, because only then may a write be
// repeated at another node. Until a server has shown that, it sends /ping, which also reveals a frozen node in time.
func (c *Client) prepareWatchedWrite(ctx context.Context, node string, watch *nodeWatch) error {
	if watch == nil || c.keepsKeys.Load() {
		return nil
	}
	ping, err := http.NewRequestWithContext(ctx, http.MethodGet, node+"/ping", nil)
	if err != nil {
		return err
	}
	response, err := c.doHTTP(node, ping)
	if err != nil {
		return err
	}
	discardBody(response)
	if !c.keepsKeys.Load() {
		watch.stop()
	}
	return nil
}

// sendUnlessFrozen is like sendToNode, but gives up if the node is frozen. Later requests then begin at the next node.
func (c *Client) sendUnlessFrozen(ctx context.Context, node int, r *request, body []byte) (*http.Response, error) {
	watched, watch, release := c.watchNode(ctx, c.nodes[node])
	defer watch.stop()
	attempt := *r
	attempt.watch = watch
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
