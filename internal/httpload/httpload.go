// Package httpload sends requests to HTTP servers, either as fast as they are answered or at a
// fixed rate, and measures the answers. It knows nothing about the requests.
//
// Start with httpload.go (Run). It often shares its processors with the servers, so it uses plain
// connections and reads only as much of an answer as it needs.
package httpload

import (
	"context"
	"crypto/tls"
	"errors"
	"time"

	"github.com/valyala/fasthttp"
	"golang.org/x/sync/errgroup"
)

const (
	progressInterval = 200 * time.Millisecond
	lastAnswers      = answerTimeout // that requests under way at the end may take
)

// Request is one request. Its path and body are in buffers that the client's next one reuses.
type Request struct {
	Method string
	// Path follows the target's; it is escaped already.
	Path, Body []byte
	// Items is the number of items that a successful request counts for.
	Items int
	// Lines is the number of lines that an answer must have, or 0 for any number.
	Lines int
}

// Set makes it a request without a body so far.
func (r *Request) Set(method string, items, lines int, path string) {
	r.Method, r.Items, r.Lines = method, items, lines
	r.Path, r.Body = append(r.Path[:0], path...), r.Body[:0]
}

// Generator makes the next request of one client; false where there is nothing left to do.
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
	// Check, if set, gets the beginning of each success and says what is wrong with it.
	Check func(head []byte) error
}

// Load says for how long and how fast to send.
type Load struct {
	// Warmup runs before Duration and is not reported.
	Duration, Warmup time.Duration
	// Requests ends the run after so many, those of the warm-up included. 0 is no bound.
	Requests int64
	// Rate is the number of requests that all clients together start per second. With 0, each client sends
	// its next request when it has the answer to the last.
	Rate float64
	// Lateness is the maximum delay before a fixed-rate request starts. Later requests are never sent, so
	// that latency reflects the server and not a local queue. 0 is no bound.
	Lateness time.Duration
	// Progress, if set, is called from time to time with the completed part of a stage, from 0 to 1.
	Progress func(stage string, part float64)
}

// Run lets all clients send until the load's end. Requests that fail are part of the result.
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
	bounded, cancel := context.WithDeadline(ctx, s.end.Add(lastAnswers))
	defer cancel()
	var group errgroup.Group
	for _, r := range runners {
		group.Go(func() error {
			r.run(bounded, s)
			return nil
		})
	}
	watched := make(chan struct{})
	go func() {
		defer close(watched)
		if load.Progress != nil {
			s.watch(bounded, load.Progress)
		}
	}()
	err := group.Wait()
	cancel()
	<-watched
	total := newRecord()
	for _, r := range runners {
		total.merge(r.record)
	}
	return newResult(total, s), errors.Join(err, ctx.Err())
}

type runner struct {
	sender   *sender
	generate Generator
	record   *record
}

// run sends requests until the schedule ends, nothing is left to do, or ctx ends.
func (c *runner) run(ctx context.Context, s *schedule) {
	var r Request
	for c.generate(&r) {
		at, ok := s.next(ctx)
		if !ok {
			return
		}
		o := c.sender.send(ctx, &r)
		done := time.Now()
		if !at.Before(s.measured) {
			c.record.add(at, done, r.Items, o)
		}
		if s.rate == 0 && Pause(ctx, min(o.pause(), s.end.Sub(done))) != nil {
			return
		}
	}
}

// Pause waits, and returns early with the error of a context that ends.
func Pause(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
		return nil
	}
}
