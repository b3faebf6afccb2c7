package shadow

import (
	"context"
	"net/http"
	"time"
)

// recheckLength is the maximum number of reads with different responses from Rucio and Dapple that may wait to be
// repeated. If the queue is full, a difference is reported without that second check.
const recheckLength = 1000

// recheck is a read whose responses from Rucio and Dapple differed, perhaps only because of timing. It waits to be
// sent to both servers again.
type recheck struct {
	*exchange
	got   *reply
	found findings
	due   time.Time
}

// recheckLater queues a read request to be sent to Rucio and Dapple again, if their responses differ in a way that
// is not a known difference. It reports whether it has queued the request.
func (s *Shadow) recheckLater(e *exchange, got *reply, found findings) bool {
	if s.cfg.RecheckAfter <= 0 || e.kind != read || !found.anyUnknown() {
		return false
	}
	select {
	case s.again <- &recheck{e, got, found, time.Now().Add(s.cfg.RecheckAfter)}:
		return true
	default:
		return false
	}
}

// recheckAll repeats the queued reads whose responses from Rucio and Dapple differed, each when it is due. played
// is closed when no more requests will be replayed. recheckAll then repeats the rest without delay and returns.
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
		s.recheckOne(ctx, r)
		r.freeBodies()
	}
}

// recheckOne repeats a read at Rucio and then at Dapple. If either fails, the original difference counts.
func (s *Shadow) recheckOne(ctx context.Context, r *recheck) {
	rucio, err := s.rucio.sendRequest(ctx, r.newRequest(r.header.Get(headerToken), nil))
	if err != nil || rucio.status == http.StatusUnauthorized {
		s.report.addResult(r.exchange, r.got, r.found)
		return
	}
	now := *r.exchange
	now.rucio = *rucio
	got, err := s.sendToDapple(ctx, &now)
	if err != nil {
		s.report.addResult(r.exchange, r.got, r.found)
		return
	}
	if found := s.compareResponses(&now, got); found.anyUnknown() {
		s.report.addResult(&now, got, found)
	} else {
		s.report.countOutcome(Passing)
	}
}
