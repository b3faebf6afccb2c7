package shadow

import (
	"context"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync"
	"sync/atomic"
)

// Shadow is a proxy in front of Rucio that also replays requests at Dapple, and compares the two responses. New
// makes one; Run must be running for requests to be compared. It is safe for concurrent use.
type Shadow struct {
	upstream *url.URL
	cfg      Config
	proxy    httputil.ReverseProxy
	rucio    *server
	dapple   *server
	logins   *loginCache
	ids      *ids
	report   *Report

	queue chan *exchange
	again chan *recheck
	held  atomic.Int64 // total size of the request and response bodies that are held in memory for comparison

	stop     chan struct{}
	stopOnce sync.Once
}

// New returns a Shadow, or an error for an incomplete configuration. It sends no request.
func New(cfg Config) (*Shadow, error) {
	upstream, targets, err := cfg.parseServerURLs()
	if err != nil {
		return nil, err
	}
	return &Shadow{
		cfg: cfg, upstream: upstream, proxy: newProxy(upstream, cfg.Logger), rucio: newServer(upstream.String()), dapple: newServer(targets...),
		logins: newLoginCache(), ids: newIDs(), report: newReport(cfg.Logger, cfg.Differences),
		queue: make(chan *exchange, queueLength), again: make(chan *recheck, recheckLength), stop: make(chan struct{}),
	}, nil
}

// Report returns the results of comparing Rucio's and Dapple's responses. They keep being updated.
func (s *Shadow) Report() *Report { return s.report }

// Run replays requests at Dapple until ctx ends, or until Stop was called and the queue is empty.
func (s *Shadow) Run(ctx context.Context) {
	var rechecks sync.WaitGroup
	played := make(chan struct{})
	rechecks.Go(func() { s.recheckAll(ctx, played) })
	s.replayAll(ctx)
	close(played)
	rechecks.Wait()
	s.rucio.closeIdleConnections()
	s.dapple.closeIdleConnections()
}

// Stop makes Run return once the queue is empty. Later requests are still proxied to Rucio, but not compared.
func (s *Shadow) Stop() { s.stopOnce.Do(func() { close(s.stop) }) }

// ServeHTTP proxies a request to Rucio, and queues it for the comparison.
func (s *Shadow) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e := newExchange(r, &s.held)
	defer e.freeUnlessQueued()
	proxy := s.proxy // copy the proxy, so that ModifyResponse can be set for this request only
	proxy.ModifyResponse = func(response *http.Response) error {
		makeRedirectRelative(response.Header, s.upstream)
		// Close the connection if the request body is unfinished. Otherwise net/http would discard the rest of the
		// body while the transport is still forwarding it.
		if !e.asked.hasEnded() {
			w.Header().Set("Connection", "close")
		}
		e.recordResponse(response, func() { s.queueExchange(e) })
		return nil
	}
	proxy.ServeHTTP(w, r)
}

// queueExchange queues a proxied request and Rucio's response, so that the request is replayed at Dapple. It never
// blocks: if the queue is full, it counts the request as dropped.
func (s *Shadow) queueExchange(e *exchange) {
	if reason := s.whyNotReplayed(e); reason != "" {
		s.report.countOutcome(reason)
		return
	}
	e.queued = true
	select {
	case s.queue <- e:
	default:
		e.queued = false
		s.report.countOutcome(Dropped)
	}
}

// whyNotReplayed returns the reason why a request that was proxied to Rucio is not repeated at Dapple for
// comparison, or "" if it is to be repeated.
func (s *Shadow) whyNotReplayed(e *exchange) Outcome {
	switch {
	case e.route == nil || e.rucio.isUnrouted():
		return NotRucio
	case e.rucio.status >= http.StatusInternalServerError:
		return RucioFailed
	case s.cfg.ReadsOnly && e.kind == write:
		return LeftOut
	case e.sentCut || e.rucio.cut && e.kind != write:
		return NotCompared
	}
	return ""
}
