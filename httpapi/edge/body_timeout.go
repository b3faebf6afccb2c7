package edge

import (
	"errors"
	"os"
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

// bodyRate is the minimum number of body bytes that must arrive per second, on average over each
// Limits.Stall. Slower links are rare, and a client that trickles its body would tie up memory.
const bodyRate = 16 << 10

// bodyProgress watches how fast a body arrives.
type bodyProgress struct {
	stall, timeout time.Duration
	begin          time.Time
	window         time.Time // start of the current measurement of the rate
	bytesBefore    int       // body bytes received before the current measurement of the rate began
}

func newBodyProgress(limits Limits) bodyProgress {
	now := time.Now()
	return bodyProgress{stall: limits.Stall, timeout: limits.BodyTime, begin: now, window: now}
}

// nextDeadline returns the deadline for the next read, given that have bytes have arrived so far. It
// returns a limits.Error if the body arrives too slowly.
func (p *bodyProgress) nextDeadline(have int) (until time.Time, err error) {
	now := time.Now()
	if elapsed := now.Sub(p.window); elapsed >= p.stall {
		if float64(have-p.bytesBefore) < bodyRate*elapsed.Seconds() {
			return now, p.tooSlowError()
		}
		p.window, p.bytesBefore = now, have
	}
	until, end := now.Add(p.stall), p.begin.Add(p.timeout)
	if end.Before(until) {
		until = end
	}
	return until, nil
}

// explainTimeout converts a timeout while reading a request body into a "too slow" limits.Error, if the total time
// allowed for the body (Limits.BodyTime) has passed. It returns other errors unchanged, so the client is told that
// a body which stalled before that limit was incomplete. But the body of a stream of HTTP/2 may have waited behind
// the node's refusals of other streams, so its client may always try again.
func (p *bodyProgress) explainTimeout(err error, isStream bool) error {
	mayRetry := isStream || time.Since(p.begin) >= p.timeout
	if mayRetry && errors.Is(err, os.ErrDeadlineExceeded) {
		return p.tooSlowError()
	}
	return err
}

func (p *bodyProgress) tooSlowError() error {
	return limits.OverShare(limits.SlowBody, 0,
		"the body came too slowly: send at least %d bytes per second and all of it within %s (--body-timeout)", bodyRate, p.timeout)
}

func isSlow(err error) bool {
	over, ok := errors.AsType[*limits.Error](err)
	return ok && over.Limit == limits.SlowBody
}
