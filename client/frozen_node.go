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

const (
	// firstProbe is how long a request may last before the client asks its node for /healthz. It then asks once per
	// probeInterval.
	firstProbe, probeInterval = 500 * time.Millisecond, time.Second
	// probeHeadStart is the time in which a node must pass its probe to spare the other nodes theirs.
	probeHeadStart = 200 * time.Millisecond
	// probeLimit is the time after which the client starts over if no node has passed a probe.
	probeLimit = 5 * time.Second
	// Once another node has passed its probe, the silent node gets probeGrace, and linkFactor times as long as that
	// probe took. Its probes share the client's link, and may need the round trips of a new connection. Lower values
	// leave a frozen node sooner, but also a busy or distant one.
	probeGrace, linkFactor = 400 * time.Millisecond, 4
)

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
		return !c.isFrozen(probing, node) || watch.progressed.Load()
	}
	timer := time.AfterFunc(firstProbe, func() {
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

// isFrozen reports whether a node fails its probes while another node passes one. If all fail, the client's own link
// may be congested, and repeating the request would make that worse.
func (c *Client) isFrozen(ctx context.Context, node string) bool {
	suspected, acquit := context.WithCancel(ctx)
	defer acquit()
	otherPassed := make(chan struct{}, len(c.nodes))
	probe := func(target string) {
		switch {
		case !c.isAlive(suspected, target, (linkFactor+1)*probeLimit):
		case target == node:
			acquit()
		default:
			otherPassed <- struct{}{}
		}
	}
	go probe(node)
	if !sleep(suspected, probeHeadStart) {
		return false
	}
	began := time.Now()
	for _, target := range c.nodes { // also the silent node, whose first probe may have lost a packet
		go probe(target)
	}
	select {
	case <-otherPassed:
		return sleep(suspected, probeGrace+linkFactor*time.Since(began))
	case <-suspected.Done():
	case <-time.After(probeLimit):
	}
	return false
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

// mayAbandon reports whether an attempt ends as soon as its node is frozen.
func (c *Client) mayAbandon(r *request, attempt int) bool {
	// If one node after the other seems frozen, the request itself may congest their links, so wait at the last one.
	if r.abandoned+1 >= len(c.nodes) || attempt+1 >= c.cfg.Attempts {
		return false
	}
	// A write asks for idempotency keys only while an untried node remains.
	return r.isReadOnly() || c.keepsKeys.Load() || attempt+1 < len(c.nodes)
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
			r.abandoned++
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
