package httpload

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// maxLatency caps the recorded latencies.
const maxLatency = 10 * time.Minute

// record holds one client's results during the measured time.
type record struct {
	latency         *hdrhistogram.Histogram // latencies of successful requests, in microseconds
	requests, items int64                   // counts of successful requests and their items
	rejected        int64
	failed          map[string]int64 // number of failed requests, by HTTP status or short error description
	example         string           // description of the first failure
	last            time.Time        // when the last response arrived
}

func newRecord() *record {
	return &record{latency: hdrhistogram.New(1, maxLatency.Microseconds(), 3), failed: map[string]int64{}}
}

// addOutcome counts a request that was scheduled for at and finished at done.
func (r *record) addOutcome(at, done time.Time, items int, o outcome) {
	r.last = done
	switch {
	case o.isSuccess():
		r.requests++
		r.items += int64(items)
		_ = r.latency.RecordValue(min(max(done.Sub(at).Microseconds(), 1), maxLatency.Microseconds())) // the value is clamped to the histogram's range
	case o.isRejected():
		r.rejected++
	default:
		r.failed[o.failureKind()]++
		if r.example == "" {
			r.example = o.describeFailure()
		}
	}
}

// failureKind returns the key under which a failure is counted: the HTTP status, or a short description.
func (o outcome) failureKind() string {
	switch {
	case errors.Is(o.err, errShort):
		return "wrong number of lines"
	case errors.Is(o.err, errRefused):
		return "wrong answer"
	case o.err != nil && o.status != 0:
		return "answer cut off"
	case o.err != nil:
		return "no answer"
	default:
		return strconv.Itoa(o.status)
	}
}

func (o outcome) describeFailure() string {
	if o.err != nil {
		return o.err.Error()
	}
	return fmt.Sprintf("%d: %s", o.status, o.text)
}

// mergeRecord adds the results of another client.
func (r *record) mergeRecord(other *record) {
	r.latency.Merge(other.latency)
	r.requests += other.requests
	r.items += other.items
	r.rejected += other.rejected
	for kind, n := range other.failed {
		r.failed[kind] += n
	}
	if r.example == "" {
		r.example = other.example
	}
	if other.last.After(r.last) {
		r.last = other.last
	}
}

// backoffTime returns how long a client without a fixed rate waits after this outcome.
func (o outcome) backoffTime() time.Duration {
	switch {
	case o.isRejected():
		return o.retryAfter
	case o.status == 0:
		return failurePause // the server is unreachable, so avoid a busy loop
	default:
		return 0
	}
}
