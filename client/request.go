package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
)

// request is one call of the API.
type request struct {
	method, path string
	query        url.Values
	// body is sent as JSON, nil for none.
	body any
	// reads is set on a call that changes nothing though its method is POST.
	reads bool
	// public is set if no token is needed.
	public bool
	// header holds additional request headers.
	header http.Header
	// whole makes each attempt read the entire response body, so that the request is also retried if the body breaks off.
	whole bool
	// write is shared by the attempts of a write. It is nil for a read.
	write *pendingWrite
	// watch is set if the attempt ends as soon as its node is frozen.
	watch *nodeWatch
	// abandoned counts the attempts that have ended that way.
	abandoned int
}

// isReadOnly reports whether the request may be sent again after any failure.
func (r *request) isReadOnly() bool { return r.reads || r.method == http.MethodGet }

// explain returns the error to report for a request whose last attempt has failed with last.
func (r *request) explain(last error) error {
	if r.isReadOnly() {
		return last
	}
	return r.write.explain(last)
}

// interrupted returns the error to report for a request whose next attempt the caller has prevented with cause.
func (r *request) interrupted(cause error) error {
	if err := r.explain(cause); errors.Is(err, ErrUnknownOutcome) {
		return fmt.Errorf("%w (%w)", cause, err)
	}
	return cause
}

// sendWrite sends a write and discards the body of the response.
func (c *Client) sendWrite(ctx context.Context, method, path string, body any) error {
	return c.callJSON(ctx, request{method: method, path: path, body: body}, nil)
}

// callJSON sends a request and decodes the response into a value, unless into is nil.
func (c *Client) callJSON(ctx context.Context, r request, into any) error {
	r.whole = true
	response, err := c.sendWithRetries(ctx, r)
	if err != nil || into == nil {
		return err
	}
	body, err := io.ReadAll(response.Body)
	if err == nil {
		err = decodeAnswer(body, into)
	}
	if err != nil {
		return fmt.Errorf("%s %s: %w", r.method, r.path, c.explainResponse(response, err))
	}
	return nil
}

// decodeAnswer decodes the JSON of a response. Rucio writes an unlimited value as Infinity, which is not JSON,
// so that becomes 1e999.
func decodeAnswer(body []byte, into any) error {
	if !json.Valid(body) {
		body = bytes.ReplaceAll(body, []byte(": Infinity"), []byte(": 1e999"))
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber() // a number in metadata may have more digits than a float64
	return decoder.Decode(into)
}

func encodeBody(body any) ([]byte, error) {
	if body == nil {
		return nil, nil
	}
	return json.Marshal(body)
}

// sendToNode sends a request to one node.
func (c *Client) sendToNode(ctx context.Context, node string, r *request, body []byte) (*http.Response, error) {
	address := node + r.path
	if len(r.query) > 0 {
		address += "?" + r.query.Encode()
	}
	out, err := http.NewRequestWithContext(ctx, r.method, address, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	out.Header.Set("User-Agent", userAgent)
	for key, values := range r.header {
		out.Header[key] = values
	}
	if r.body != nil {
		out.Header.Set("Content-Type", "application/json")
	}
	c.reads.setHeaders(out.Header) // writes ignore them, and Call cannot tell whether a POST only reads
	if session := c.currentSession(); session != "" {
		out.Header.Set("Cookie", session)
	}
	if !r.public {
		token, err := c.currentToken(ctx, node)
		if err != nil {
			return nil, notSent{err}
		}
		out.Header.Set(headerToken, token)
		if c.cfg.Token != "" && c.cfg.Account != "" {
			// The given token may be an OpenID Connect token, which does not name an account, so send the
			// account too.
			out.Header.Set(headerAccount, c.cfg.Account)
		}
	}
	if r.isReadOnly() {
		return c.exchange(node, out, r)
	}
	if err := c.prepareWatchedWrite(ctx, node, r.watch); err != nil {
		return nil, notSent{err}
	}
	if ctx.Err() != nil {
		return nil, notSent{context.Cause(ctx)}
	}
	out.Header.Set("Idempotency-Key", r.write.key)
	var sent deliveries
	response, err := c.exchange(node, out.WithContext(sent.trace(ctx)), r)
	if err == nil {
		err = c.explainResponse(response, refuseForeignPage(response))
	}
	r.write.record(err, &sent)
	if err != nil {
		return nil, err
	}
	return response, nil
}

// exchange sends the HTTP request of r, and converts an unsuccessful response to an error.
func (c *Client) exchange(node string, out *http.Request, r *request) (*http.Response, error) {
	if r.watch != nil {
		reportUpload(out, r.watch.noteProgress)
	}
	response, err := c.doHTTP(node, out)
	if err != nil {
		return nil, err
	}
	if r.watch != nil {
		response.Body = reportingBody{response.Body, r.watch.noteProgress}
	}
	c.keepSession(response)
	if response.StatusCode >= http.StatusMultipleChoices || response.StatusCode == http.StatusPartialContent {
		return nil, c.refusalOf(response)
	}

	c.reportIgnored(out.Context(), r, response)
	if r.whole {
		return readWhole(response)
	}
	return response, nil
}

// doHTTP sends an HTTP request, and records whether the server is Dapple, which supports idempotency keys.
func (c *Client) doHTTP(node string, out *http.Request) (*http.Response, error) {
	response, err := c.sendUnlessStalled(node, out)
	if err != nil {
		return nil, throughProxy(c.proxyFor(out), err)
	}

	if response.Header.Get("X-Dapple-Node") != "" {
		c.keepsKeys.Store(true)
		if response.Close { // the node lets its clients go, and behind a balancer, idle connections would lead to it again
			c.Close()
		}
	}
	return response, nil
}

// readWhole replaces the body of a response by a copy in memory, and closes the original.
func readWhole(response *http.Response) (*http.Response, error) {
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, fmt.Errorf("the answer broke off: %w", err)
	}
	response.Body = io.NopCloser(bytes.NewReader(body))
	return response, nil
}
