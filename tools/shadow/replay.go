package shadow

import (
	"context"
	"errors"
	"strings"
	"sync"
)

// replayAll replays requests in the order of Rucio's responses. Reads between two writes run concurrently, and
// each write runs alone. So a read sees all earlier writes and no later one.
func (s *Shadow) replayAll(ctx context.Context) {
	var reads sync.WaitGroup
	defer reads.Wait()
	places := make(chan struct{}, parallelReads)
	for e := s.nextExchange(ctx); e != nil; e = s.nextExchange(ctx) {
		if e.kind == write {
			reads.Wait()
			s.replayExchange(ctx, e)
			continue
		}
		if e.kind == login {
			s.expectLogin(ctx, e)
		}
		places <- struct{}{}
		reads.Go(func() {
			defer func() { <-places }()
			s.replayExchange(ctx, e)
		})
	}
}

// nextExchange returns the next queued request. It returns nil if ctx has ended, or after Stop when the queue is empty.
func (s *Shadow) nextExchange(ctx context.Context) *exchange {
	select {
	case e := <-s.queue:
		return e
	case <-ctx.Done():
		return nil
	case <-s.stop:
	}
	select {
	case e := <-s.queue:
		return e
	default:
		return nil
	}
}

// replayExchange sends a request to Dapple, compares the responses, and reports the outcome.
func (s *Shadow) replayExchange(ctx context.Context, e *exchange) {
	got, err := s.sendToDapple(ctx, e)
	switch {
	case errors.Is(err, errNoLogin):
		s.report.countOutcome(NoLogin)
	case err != nil:
		s.report.countUnanswered(e, err)
	case got.cut || e.rucio.cut || !e.rucio.decompressBody():
		s.report.countOutcome(NotCompared)
	default:
		found := s.compareResponses(e, got)
		if s.recheckLater(e, got, found) {
			return // keep the response bodies: they are needed for the later recheck, which frees them
		}
		s.report.addResult(e, got, found)
	}
	e.freeBodies()
}

// sendToDapple replays a request and returns Dapple's response.
func (s *Shadow) sendToDapple(ctx context.Context, e *exchange) (*reply, error) {
	if e.login != nil {
		return e.login()
	}
	token, err := s.tokenFor(ctx, e)
	if err != nil {
		return nil, err
	}
	return s.dapple.sendRequest(ctx, e.newRequest(token, s.ids))
}

// newRequest returns a copy of the client's recorded request with another token. If known is not nil, ids that
// Rucio has issued, such as those of rules, are replaced by Dapple's ids for the same objects.
func (e *exchange) newRequest(token string, known *ids) *request {
	r := &request{
		method: e.method, path: known.translateIDs(e.path), query: known.translateIDs(e.query), header: e.header.Clone(),
		body: []byte(known.translateIDs(string(e.sent))),
	}
	for _, name := range [...]string{"Accept-Encoding", "Connection", "Content-Length", "Cookie", headerToken} {
		r.header.Del(name)
	}
	// If the client asked for a Dapple-specific media type, Rucio ignored that and sent JSON. Make Dapple send JSON
	// too, so that the responses can be compared.
	if strings.Contains(r.header.Get("Accept"), "application/vnd.dapple.") {
		r.header.Del("Accept")
	}
	if token != "" {
		r.header.Set(headerToken, token)
	}
	return r
}
