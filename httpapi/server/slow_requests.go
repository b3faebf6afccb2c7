package server

import (
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// A node logs at most slowLines slow requests per slowPeriod, and then one line with the number of the others.
const (
	slowLines  = 10
	slowPeriod = 10 * time.Second
)

// isLongByDesign reports whether a request has read the whole catalogue or the change feed, which takes as long as
// there is data.
func isLongByDesign(req *edge.Request) bool {
	switch req.RoutePath() {
	case "/changes", "/dumps/files", "/dumps/replicas", "/cluster/backup", "/cluster/digest":
		return req.Writer.Status() == http.StatusOK
	}
	return false
}

// slowLog warns of slow requests at a limited rate. It is safe for concurrent use.
type slowLog struct {
	log *slog.Logger

	mu        sync.Mutex
	periodEnd time.Time
	lines     int // the warnings of the current period
	omitted   int
	// summary reports the omitted requests at the end of the period. It is nil if there are none.
	summary *time.Timer
}

// warn logs a slow request. active is the part of the elapsed time in which it did not wait for its client.
func (l *slowLog) warn(timed *timedRequest, active, elapsed time.Duration) {
	if !l.admitLine() {
		return
	}

	req := &timed.Request
	l.log.Warn("slow request", "method", edge.MethodLabel(req.Request.Method), "route", req.RoutePath(), "account", timed.account(),
		"address", req.ClientAddress().String(), "request", apikey.Hide(req.ID()), "status", req.RecordedStatus(),
		"took", active.Round(time.Microsecond), "client_wait", (elapsed - active).Round(time.Millisecond))
}

// admitLine reports whether another warning may be logged, and otherwise counts it.
func (l *slowLog) admitLine() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if !now.Before(l.periodEnd) {
		l.periodEnd, l.lines = now.Add(slowPeriod), 0
	}

	if l.lines < slowLines {
		l.lines++
		return true
	}

	l.omitted++
	if l.summary == nil {
		l.summary = time.AfterFunc(l.periodEnd.Sub(now), l.reportOmitted)
	}
	return false
}

// reportOmitted logs the number of slow requests that have got no warning, if there are any.
func (l *slowLog) reportOmitted() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.summary == nil {
		return
	}

	l.summary.Stop()
	l.log.Warn("more requests were slow than the log shows: 'dapple cluster top' names the busiest accounts", "omitted", l.omitted)
	l.omitted, l.summary = 0, nil
}
