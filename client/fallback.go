package client

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"time"
)

// isFallback reports whether a response may miss acknowledged writes, because its node could not catch up. Logins can
// fall back at every node, and other reads at a node with --default-consistency fresh.
func isFallback(header http.Header) bool { return header.Get("X-Dapple-Fallback") != "" }

// screenFallback turns the result of an attempt into the 503 of a node with default settings, if that result is a
// fallback. It lets logins pass, and a fallback that the caller accepts with Config.OnFallback.
func (c *Client) screenFallback(ctx context.Context, r *request, node, attempt int, response *http.Response, err error) (*http.Response, error) {
	nodeName, fellBack := fallbackIn(response, err)
	if !fellBack {
		return response, err
	}

	if isLogin := strings.HasPrefix(r.path, "/auth/") || neverSent(err); isLogin {
		return response, err
	}
	r.reads = true // only reads fall back, and Call cannot tell whether a POST is one

	hasAskedAllNodes := attempt+1 >= min(len(c.nodes), c.cfg.Attempts)
	if c.cfg.OnFallback != nil && hasAskedAllNodes && !errors.Is(err, ErrBusy) {
		c.cfg.OnFallback(ctx, c.nodes[node])
		return response, err
	}

	if err == nil {
		response.Body.Close()
	}
	return nil, &Error{
		Status: http.StatusServiceUnavailable, Class: "ResourceTemporaryUnavailable", Node: nodeName, RetryAfter: time.Second,
		Message: "this node knows no leader, and could miss recent writes; retry, or ask another node; " +
			"to read this node's data although it may be old, ask with consistency=local",
	}
}

// fallbackIn reports whether the result of an attempt is a fallback, and the name of its node.
func fallbackIn(response *http.Response, err error) (nodeName string, fellBack bool) {
	if err == nil {
		return response.Header.Get("X-Dapple-Node"), isFallback(response.Header)
	}
	if answered, ok := errors.AsType[*Error](err); ok {
		return answered.Node, answered.fellBack
	}
	return "", false
}
