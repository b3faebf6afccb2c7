package cluster

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// asTheyAre leaves Raft's messages at their levels.
func asTheyAre(level slog.Level, _ string, _ []any) slog.Level { return level }

func TestRaftLogger(t *testing.T) {
	var out bytes.Buffer
	l := core.NewRaftLogger(slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelInfo})), asTheyAre).Named("net").With("peer", "b")
	l.Debug("hidden")
	l.Warn("shown", "error", errors.New("broken"), "servers", hclog.Fmt("%+v", []int{1}))
	require.NotContains(t, out.String(), "hidden")
	for _, part := range []string{"level=WARN", "msg=shown", "peer=b", "error=broken", "servers=[1]", "component=raft"} {
		require.Contains(t, out.String(), part)
	}
	require.False(t, l.IsDebug())
	require.Equal(t, hclog.Info, l.GetLevel())
}

func TestMetricsLint(t *testing.T) {
	f := newFleet(t, "a")
	f.startAll()
	f.add("a", "x")
	r := prometheus.NewPedanticRegistry()
	r.MustRegister(f.nodes["a"].Collectors()...)
	families, err := r.Gather()
	require.NoError(t, err)
	problems, err := promlint.NewWithMetricFamilies(families).Lint()
	require.NoError(t, err)
	require.Empty(t, problems)
	values, seriesOfProposals := map[string]float64{}, 0
	for _, m := range families {
		values[m.GetName()] = m.GetMetric()[0].GetGauge().GetValue()
		for _, series := range m.GetMetric() {
			values[m.GetName()] += series.GetCounter().GetValue()
		}
		if m.GetName() == "dapple_cluster_proposals_total" {
			seriesOfProposals = len(m.GetMetric())
		}
	}
	require.EqualValues(t, 1, values["dapple_raft_is_leader"])
	require.EqualValues(t, 1, values["dapple_cluster_proposals_total"])
	require.Equal(t, 10, seriesOfProposals, "each outcome has a series before its first event")
	require.EqualValues(t, []float64{1, 0, 1, 1}, []float64{
		values["dapple_cluster_accepts_writes"], values["dapple_cluster_writes_refused"], values["dapple_cluster_voters"], values["dapple_cluster_writing_voters"],
	})
	require.Contains(t, values, "dapple_raft_log_store_seconds")
}

func TestCodeOf(t *testing.T) {
	require.Equal(t, command.CodeOK, command.CodeOf(nil))
	require.Equal(t, command.CodeInternal, command.CodeOf(context.Canceled))
	wrapped := &command.Error{Code: command.CodeDeadline, Message: "late", Err: context.DeadlineExceeded}
	require.Equal(t, command.CodeDeadline, command.CodeOf(errors.Join(errors.New("x"), wrapped)))
	require.ErrorIs(t, wrapped, context.DeadlineExceeded)
}
