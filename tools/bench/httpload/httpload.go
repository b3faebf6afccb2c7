// Package httpload sends requests to HTTP servers, either as fast as they respond or at a fixed rate,
// and measures the responses. The caller generates the requests.
//
// Start with httpload.go (Run). The load generator often shares its processors with the servers, so it
// uses plain connections and examines only as much of a response as it needs.
package httpload

import (
	"context"
	"crypto/tls"
	"errors"
	"time"

	"github.com/valyala/fasthttp"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

const (
	progressInterval = 200 * time.Millisecond
	drainTimeout     = responseTimeout // how long to wait for requests in flight at the end of a run
)

// Request is one request. The client's next request reuses the buffers Path and Body.
type Request struct {
	Method string
	// Path is appended to the target's path, and must already be escaped.
	Path, Body []byte
	// Items is the number of items, such as files in a bulk request, that a successful request adds to the
	// result's throughput.
	Items int
	// Lines is the number of lines that the response must have, or 0 for any number.
	Lines int
}

// Set resets r to a request with an empty body.
func (r *Request) Set(method string, items, lines int, path string) {
	r.Method, r.Items, r.Lines = method, items, lines
	r.Path, r.Body = append(r.Path[:0], path...), r.Body[:0]
}

// Generator fills in a client's next request. It returns false if there are no more requests.
type Generator func(r *Request) bool

// Client is one client: a connection with one request at a time.
type Client struct {
	// Target is a base URL, http://host:port.
	Target string
	// TLS is the configuration of an https connection, nil for the default.
	TLS      *tls.Config
	Generate Generator
	// Prepare, if set, is called before each request. Its changes to the headers persist for later requests.
	Prepare func(ctx context.Context, header *fasthttp.RequestHeader) error
	// Check, if set, receives the start of each successful response. An error counts the request as failed.
	Check func(head []byte) error
}

// Load says for how long and how fast to send.
type Load struct {
	// Duration is the length of the measured run. Warmup is a period of load before it, whose results are not
	// reported.
	Duration, Warmup time.Duration
	// Requests ends the run after this many requests, including those of the warm-up. 0 means no limit.
	Requests int64
	// Rate is the number of requests that all clients together start per second. If it is 0, each client
	// sends its next request when it has the previous response.
	Rate float64
	// Lateness is the maximum delay with which a fixed-rate request may start. A request that would start later is
	// dropped, so that latency reflects the server and not a local queue. 0 means no limit.
	Lateness time.Duration
	// Progress, if set, is called periodically with the completed fraction of a stage, from 0 to 1.
	Progress func(stage string, part float64)
}

// Run sends requests from all clients until the load ends. Failed requests are counted in the result,
// not returned as an error.
func Run(ctx context.Context, load Load, clients []Client) (Result, error) {
	var runners []*runner
	for _, c := range clients {
		s, err := newSender(c)
		if err != nil {
			return Result{}, err
		}
		defer s.close()
		runners = append(runners, &runner{sender: s, generate: c.Generate, record: newRecord()})
	}
	s := newSchedule(time.Now(), load)
	bounded, cancel := context.WithDeadline(ctx, s.end.Add(drainTimeout))
	defer cancel()
	var group errgroup.Group
	for _, r := range runners {
		group.Go(func() error {
			r.sendRequests(bounded, s)
			return nil
		})
	}
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		if load.Progress != nil {
			s.reportProgress(bounded, load.Progress)
		}
	}()
	err := group.Wait()
	cancel()
	<-watched
	total := newRecord()
	for _, r := range runners {
		total.mergeRecord(r.record)
	}
	return newResult(total, s), errors.Join(err, ctx.Err())
}

type runner struct {
	sender   *sender
	generate Generator
	record   *record
}

// sendRequests sends requests until the schedule ends, the generator has no more, or ctx ends.
func (c *runner) sendRequests(ctx context.Context, s *schedule) {
	var r Request
	for c.generate(&r) {
		at, ok := s.awaitStart(ctx)
		if !ok {
			return
		}
		o := c.sender.sendRequest(ctx, &r)
		done := time.Now()
		if !at.Before(s.measured) {
			c.record.addOutcome(at, done, r.Items, o)
		}
		if s.rate == 0 && timing.Sleep(ctx, min(o.backoffTime(), s.end.Sub(done))) != nil {
			return
		}
	}
}
