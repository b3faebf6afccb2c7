package load

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
)

func TestHistoryIsBoundedAndKeepsPeaks(t *testing.T) {
	var h History
	const twoDays, peak = 2 * 8640, 12_345
	for i := range twoDays + 1 {
		s := Sample{Time: float64(10 * i), Disk: 100}
		if i == peak {
			s.Lag, s.Queue, s.Disk = 7, 8, 9
		}
		h.Add(s)
	}
	hour, day := h.Hour(), h.Day()
	require.Len(t, hour, 360)
	require.Len(t, day, 288)
	require.InDelta(t, 10*twoDays, hour[359].Time, 0)
	require.InDelta(t, 10*twoDays-287*300, day[0].Time, 0)
	require.Contains(t, day, Sample{Time: 123_600, Lag: 7, Queue: 8, Disk: 9})
}

func TestReadSeparatesReadsFromWrites(t *testing.T) {
	latency := prometheus.NewHistogramVec(
		prometheus.HistogramOpts{Name: "dapple_http_ok_duration_seconds", Buckets: []float64{0.01, 1}}, []string{"kind"})
	latency.WithLabelValues("read").Observe(0.001)
	latency.WithLabelValues("write").Observe(0.5)
	latency.WithLabelValues("write").Observe(5)

	outcomes := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "dapple_http_outcomes_total"}, []string{"kind", "outcome"})
	outcomes.WithLabelValues("read", "failed").Add(1)
	outcomes.WithLabelValues("write", "failed").Add(2)
	outcomes.WithLabelValues("read", "client_left").Add(3)
	outcomes.WithLabelValues("write", "client_left").Add(4)
	outcomes.WithLabelValues("write", "client_error").Add(100)

	registry := prometheus.NewRegistry()
	registry.MustRegister(latency, outcomes)
	families, err := registry.Gather()
	require.NoError(t, err)

	now := Read(families, 3)
	require.Equal(t, []float64{0.01, 1}, now.Bounds)
	require.Equal(t, Sample{
		Time: now.Samples[0].Time, Lag: 3, FailedReads: 1, FailedWrites: 2, AbandonedReads: 3, AbandonedWrites: 4,
		Latencies: []uint64{1, 2, 3}, ReadLatencies: []uint64{1, 1, 1}, WriteLatencies: []uint64{0, 1, 2},
	}, now.Samples[0])
}
