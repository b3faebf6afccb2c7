package shadow

import (
	"context"
	"net/http"
	"time"
)

// recheckLength is the maximum number of differences that may wait to be checked again. Beyond it, they count at once.
const recheckLength = 1000

// recheck is a difference between two reads that may only be due to the time at which each was answered.
type recheck struct {
	*exchange
	got   *answer
	found findings
	due   time.Time
}

// recheckLater reports whether a difference waits to be checked again.
func (s *Shadow) recheckLater(e *exchange, got *answer, found findings) bool {
	if s.cfg.RecheckAfter <= 0 || e.kind != read || !found.unknown() {
		return false
	}
	select {
	case s.again <- &recheck{e, got, found, time.Now().Add(s.cfg.RecheckAfter)}:
		return true
	default:
		return false
	}
}

// recheckAll asks both servers again for what differed. Once everything is played, it does not wait first.
func (s *Shadow) recheckAll(ctx context.Context, played <-chan struct{}) {
	for {
		var r *recheck
		select {
		case r = <-s.again:
		case <-played:
			select {
			case r = <-s.again:
			default:
				return
			}
		}
		select {
		case <-time.After(time.Until(r.due)):
		case <-played:
		}
		s.recheck(ctx, r)
		r.free()
	}
}

// recheck asks Rucio, then Dapple. If Rucio no longer answers the request, what was found counts.
func (s *Shadow) recheck(ctx context.Context, r *recheck) {
	rucio, err := s.rucio.send(ctx, r.request(r.header.Get(headerToken), nil))
	if err != nil || rucio.status == http.StatusUnauthorized {
		s.report.add(r.exchange, r.got, r.found)
		return
	}
	now := *r.exchange
	now.rucio = *rucio
	got, err := s.ask(ctx, &now)
	if err != nil {
		s.report.add(r.exchange, r.got, r.found)
		return
	}
	if found := s.judge(&now, got); found.unknown() {
		s.report.add(&now, got, found)
	} else {
		s.report.count(Passing)
	}
}
