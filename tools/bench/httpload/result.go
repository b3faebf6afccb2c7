package httpload

import "time"

// Result is the result of a run. Latencies cover successful requests, in milliseconds. With a fixed
// rate, they count from each request's scheduled start.
type Result struct {
	// Seconds is the time from the end of the warm-up to the last response.
	Seconds           float64 `json:"seconds"`
	Requests          int64   `json:"requests"`
	Items             int64   `json:"items"`
	RequestsPerSecond float64 `json:"requests_per_second"`
	ItemsPerSecond    float64 `json:"items_per_second"`

	P50  float64 `json:"p50_ms"`
	P90  float64 `json:"p90_ms"`
	P99  float64 `json:"p99_ms"`
	Max  float64 `json:"max_ms"`
	Mean float64 `json:"mean_ms"`

	// Rejected counts the responses with 503 and Retry-After. Unsent counts the fixed-rate requests for
	// which no client was free.
	Rejected int64 `json:"rejected"`
	Unsent   int64 `json:"unsent"`
	// Errors counts all other failures by status or cause. Example describes one of them.
	Errors  map[string]int64 `json:"errors"`
	Example string           `json:"example,omitempty"`
}

func newResult(r *record, s *schedule) Result {
	result := Result{
		Seconds: max(r.last.Sub(s.measured), 0).Seconds(), Requests: r.requests, Items: r.items,
		P50: latencyQuantile(r, 50), P90: latencyQuantile(r, 90), P99: latencyQuantile(r, 99),
		Max: toMilliseconds(float64(r.latency.Max())), Mean: toMilliseconds(r.latency.Mean()),
		Rejected: r.rejected, Unsent: s.countUnsent(), Errors: r.failed, Example: r.example,
	}
	if result.Seconds > 0 {
		result.RequestsPerSecond = float64(r.requests) / result.Seconds
		result.ItemsPerSecond = float64(r.items) / result.Seconds
	}
	return result
}

func latencyQuantile(r *record, q float64) float64 {
	return toMilliseconds(float64(r.latency.ValueAtQuantile(q)))
}

func toMilliseconds(us float64) float64 {
	return us * float64(time.Microsecond) / float64(time.Millisecond)
}

// Failed returns the number of failed requests, not counting rejected ones.
func (r Result) Failed() (n int64) {
	for _, count := range r.Errors {
		n += count
	}
	return n
}
