package cluster

import (
	"slices"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"
)

// The alert for restarts takes the value 0 as proof of an orderly stop.
func TestCrashGaugeNeedsTheJournal(t *testing.T) {
	t.Parallel()
	for _, journal := range []bool{true, false} {
		f := newFleet(t, "a")
		if !journal {
			f.tweak = func(c *Config) { c.MayJournal = nil }
		}
		f.startAll()
		registry := prometheus.NewRegistry()
		registry.MustRegister(f.nodes["a"].Collectors()...)
		all, err := registry.Gather()
		require.NoError(t, err)
		require.Equal(t, journal, slices.ContainsFunc(all, func(m *dto.MetricFamily) bool { return m.GetName() == "dapple_raft_started_after_crash" }))
	}
}
