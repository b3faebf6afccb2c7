package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

const (
	// routeSources is the number of loopback addresses from which the clients connect.
	routeSources = 4
	// routePatience is how long a client waits. The last of a crowd waits for all others, and a node with two processors
	// serves one long read at a time, such as an export of 1,000 RSEs.
	routePatience = 10 * time.Minute
)

// routeClient is one client with a connection of its own. It never retries, and follows no redirect.
type routeClient struct {
	web *http.Client
	url string
}

func newRouteClient(url string, n int) *routeClient {
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(2+n%routeSources))}}
	return &routeClient{url: url, web: &http.Client{
		Timeout:       routePatience,
		Transport:     &http.Transport{DialContext: dialer.DialContext, DisableCompression: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

type routeRequest struct {
	method, target, token string
	body                  []byte
}

// routeResponse is the outcome of a request. err is set unless the response is complete.
type routeResponse struct {
	status int
	// isRefusal is set for 429 or 503 with Retry-After, with which the node's limits refuse.
	isRefusal bool
	// message is the text of an error response.
	message string
	err     error
}

func (c *routeClient) send(ctx context.Context, r routeRequest) routeResponse {
	request, err := http.NewRequestWithContext(ctx, r.method, c.url+r.target, bytes.NewReader(r.body))
	if err != nil {
		return routeResponse{err: err}
	}
	request.Header = http.Header{"X-Rucio-Auth-Token": {r.token}, "Accept-Encoding": {"gzip"}}

	response, err := c.web.Do(request)
	if err != nil {
		return routeResponse{err: err}
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return outcomeOf(response, err)
}

// outcomeOf returns the outcome of a response whose body has been read, with the error of that read.
func outcomeOf(response *http.Response, err error) routeResponse {
	status := response.StatusCode
	isLimit := status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable
	return routeResponse{
		status: status, isRefusal: isLimit && response.Header.Get("Retry-After") != "",
		message: response.Header.Get("ExceptionMessage"), err: err,
	}
}

func (r routeResponse) String() string {
	if r.err != nil {
		return r.err.Error()
	}
	return fmt.Sprint(r.status, " ", r.message)
}

// sendAtOnce lets each of so many clients send one request. It fails unless all get a complete response that is accepted.
func (c *routeCrowd) sendAtOnce(ctx context.Context, clients int, request func(n int) routeRequest, accepts func(routeResponse) bool) error {
	responses := make([]routeResponse, min(clients, len(c.clients)))
	together(len(responses), func(n int) { responses[n] = c.clients[n].send(ctx, request(n)) })

	var wrong []routeResponse
	for _, got := range responses {
		if got.err != nil {
			wrong = append(wrong, got)
			continue
		}

		c.part.Statuses[got.status]++
		if !accepts(got) {
			wrong = append(wrong, got)
		}
	}

	if len(wrong) > 0 {
		return fmt.Errorf("%d of %d requests have failed, the first with: %s", len(wrong), len(responses), wrong[0])
	}
	return nil
}
