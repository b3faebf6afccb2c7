package shadow

import (
	"context"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync"
	"sync/atomic"
)

// Shadow is the proxy and the comparison behind it. New makes one; Run must be running for requests to be
// compared. It is safe for concurrent use.
type Shadow struct {
	upstream *url.URL
	cfg      Config
	proxy    httputil.ReverseProxy
	rucio    *server
	dapple   *server
	sessions *sessions
	ids      *ids
	report   *Report

	queue chan *exchange
	again chan *recheck
	held  atomic.Int64 // bytes of the bodies in memory

	stop     chan struct{}
	stopOnce sync.Once
}

// New returns a Shadow. It fails on a configuration that lacks something, and asks no server.
func New(cfg Config) (*Shadow, error) {
	upstream, targets, err := cfg.servers()
	if err != nil {
		return nil, err
	}
	return &Shadow{
		cfg: cfg, upstream: upstream, proxy: newProxy(upstream, cfg.Logger), rucio: newServer(upstream.String()), dapple: newServer(targets...),
		sessions: newSessions(), ids: newIDs(), report: newReport(cfg.Logger, cfg.Differences),
		queue: make(chan *exchange, queueLength), again: make(chan *recheck, recheckLength), stop: make(chan struct{}),
	}, nil
}

// Report returns what was found until now.
func (s *Shadow) Report() *Report { return s.report }

// Run plays requests at Dapple until Stop is called and all that wait have been played, or until ctx ends.
func (s *Shadow) Run(ctx context.Context) {
	var rechecks sync.WaitGroup
	played := make(chan struct{})
	rechecks.Go(func() { s.recheckAll(ctx, played) })
	s.playAll(ctx)
	close(played)
	rechecks.Wait()
	s.rucio.close()
	s.dapple.close()
}

// Stop makes Run end once it has played what waits. Later requests still pass to Rucio, and are not compared.
func (s *Shadow) Stop() { s.stopOnce.Do(func() { close(s.stop) }) }

// ServeHTTP passes a request to Rucio and its answer to the client.
func (s *Shadow) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	e := newExchange(r, &s.held)
	defer e.leave()
	proxy := s.proxy // a copy, with a hook for this request
	proxy.ModifyResponse = func(response *http.Response) error {
		stayHere(response.Header, s.upstream)
		if !e.asked.ended() { // net/http would discard the rest of the body, which the transport still reads
			w.Header().Set("Connection", "close")
		}
		e.record(response, func() { s.enqueue(e) })
		return nil
	}
	proxy.ServeHTTP(w, r)
}

// enqueue hands an answered request to Run. It never waits.
func (s *Shadow) enqueue(e *exchange) {
	if reason := s.unfit(e); reason != "" {
		s.report.count(reason)
		return
	}
	e.queued = true
	select {
	case s.queue <- e:
	default:
		e.queued = false
		s.report.count(Dropped)
	}
}

// unfit returns why a request is not played, or "".
func (s *Shadow) unfit(e *exchange) Outcome {
	switch {
	case e.route == nil || e.rucio.unrouted():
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
