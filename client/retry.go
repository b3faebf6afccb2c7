package client

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"time"
	"uuid"
)

// sendWithRetries sends a request, and retries at the next node until it succeeds, fails permanently, runs out of
// attempts, or the context ends. The caller closes the body.
func (c *Client) sendWithRetries(ctx context.Context, r request) (*http.Response, error) {
	body, err := encodeBody(r.body)
	if err != nil {
		return nil, err
	}
	// Every attempt has the same key, so that Dapple applies a write only once.
	if r.write = c.write; r.write == nil && !r.isReadOnly() {
		r.write = &pendingWrite{key: uuid.NewV4().String()}
	}
	first, renewed := c.next.Load(), false
	var last, refusal error
	for attempt := range c.cfg.Attempts {
		if c.cfg.Wait != nil {
			if err := c.cfg.Wait(ctx); err != nil {
				return nil, fmt.Errorf("%s %s: %w", r.method, r.path, r.interrupted(err))
			}
		}
		node := (int(first) + attempt) % len(c.nodes)
		response, err := c.sendAttempt(ctx, &r, body, node, attempt)
		if err == nil {
			c.next.Store(uint32(node))
			return response, nil
		}
		last = r.explain(err)
		switch {
		case ctx.Err() != nil:
			return nil, fmt.Errorf("%s %s: %w (%w)", r.method, r.path, ctx.Err(), last)
		case !r.public && !renewed && errors.Is(err, ErrUnauthenticated) && !neverSent(err) && c.canLogIn():
			c.tokens.drop()
			renewed = true
			continue
		case !c.mayRetry(&r, err):
			if r.isReadOnly() {
				c.next.Store(uint32(node))
			}
			return nil, fmt.Errorf("%s %s: %w", r.method, r.path, last)
		}
		if errors.Is(err, ErrBusy) {
			refusal = err
		}
		renewed = false // the new token can expire too while the cluster is unavailable
		c.leaveBusyNode(attempt, err)
		if !c.awaitNextAttempt(ctx, attempt, err) {
			break
		}
	}
	return nil, fmt.Errorf("%s %s: %w", r.method, r.path, r.finalError(last, refusal))
}

// finalError chooses between the error of the last attempt and the latest refusal, which may be nil. A node that is
// down says less about the failure of a read than a node that has refused it.
func (r *request) finalError(last, refusal error) error {
	if refusal == nil || !r.isReadOnly() {
		return last
	}
	if _, answered := errors.AsType[*Error](last); answered {
		return last
	}
	return refusal
}

// awaitNextAttempt pauses after a failed attempt, and reports whether another one follows.
func (c *Client) awaitNextAttempt(ctx context.Context, attempt int, err error) bool {
	isLast := attempt+1 == c.cfg.Attempts
	return !isLast && waitBeforeRetry(ctx, attempt, err)
}

// sendAttempt makes one attempt of a request, at the node with this index.
func (c *Client) sendAttempt(ctx context.Context, r *request, body []byte, node, attempt int) (response *http.Response, err error) {
	if c.mayAbandon(r, attempt) {
		response, err = c.sendUnlessFrozen(ctx, node, r, body)
	} else {
		response, err = c.sendToNode(ctx, c.nodes[node], r, body)
	}
	return c.screenFallback(ctx, r, node, attempt, response, err)
}

// leaveBusyNode closes the idle connections if the only URL keeps refusing a request. That URL may be a balancer, where
// only a new connection leads to another node.
func (c *Client) leaveBusyNode(attempt int, err error) {
	answered, ok := errors.AsType[*Error](err)
	if ok && answered.Status == http.StatusServiceUnavailable && attempt > 0 && len(c.nodes) == 1 {
		c.Close()
	}
}

// notSent wraps an error that occurred before the request was sent.
type notSent struct{ error }

// Unwrap returns the cause.
func (n notSent) Unwrap() error { return n.error }

// mayRetry reports whether a request may be retried after a failure. A read may be, and so may a write once the servers
// are known to support idempotency keys. Any other write may be retried only if it certainly had no effect.
func (c *Client) mayRetry(r *request, err error) bool {
	once := r.isReadOnly() || c.keepsKeys.Load()
	if answered, ok := errors.AsType[*Error](err); ok {
		switch answered.Status {
		case http.StatusServiceUnavailable, http.StatusTooManyRequests:
			return !errors.Is(answered, ErrBlocked)
		case http.StatusBadGateway, http.StatusGatewayTimeout:
			return once
		}
		return false
	}
	return once || neverSent(err)
}

// neverSent reports whether a request surely did not reach the node.
func neverSent(err error) bool {
	var before notSent
	var dial *net.OpError
	return errors.As(err, &before) || errors.As(err, &dial) && dial.Op == "dial"
}

const (
	firstPause = 20 * time.Millisecond
	// longestPause bounds the wait between attempts, even if a server suggests a longer one.
	longestPause = 2 * time.Second
)

// waitBeforeRetry waits before the next attempt, with exponential backoff and jitter, and longer if the server sent
// Retry-After. It returns false if the context ends first.
func waitBeforeRetry(ctx context.Context, attempt int, err error) bool {
	wait := firstPause << min(attempt, 7)
	if answered, ok := errors.AsType[*Error](err); ok {
		wait = max(wait, answered.RetryAfter/4)
	}
	wait = min(wait, longestPause)
	return sleep(ctx, wait/2+rand.N(wait/2+1))
}

// sleep waits for d. It returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
