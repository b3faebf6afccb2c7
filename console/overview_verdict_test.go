package console

import (
	"fmt"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/attention"
)

func gauge(value float64) *dto.MetricFamily {
	return &dto.MetricFamily{Metric: []*dto.Metric{{Gauge: &dto.Gauge{Value: &value}}}}
}

// drawStatus returns a status with few faults, and whether one of them needs an operator.
func drawStatus(t *rapid.T) (status client.ClusterStatus, hasFault, hasLearnerDown bool) {
	status.Writes.Accepted = rapid.IntRange(0, 9).Draw(t, "writes") < 9
	hasFault = !status.Writes.Accepted

	for i := range rapid.IntRange(1, 5).Draw(t, "members") {
		m := client.Member{ID: fmt.Sprint("n", i, "github.com/dapple-catalogue/dapple/1"), Name: fmt.Sprint("n", i), Role: rapid.SampledFrom([]string{"voter", "learner"}).Draw(t, "role")}
		fault := rapid.SampledFrom([]string{"", "", "", "", "", "", "down", "lags", "refused", "fall_back", "alarm", "warning"}).Draw(t, "fault")
		m.Reachable = fault != "down"
		switch fault {
		case "refused", "fall_back":
			m.Reads = fault
		case "alarm":
			status.Alarms = append(status.Alarms, client.Alarm{Reason: "clock_skew", Member: m.ID})
		case "warning":
			status.Warnings = append(status.Warnings, client.MemberWarning{Reason: "slow_disk", Member: m.ID})
		}
		status.Members = append(status.Members, m)

		mattersOnlyForVoters := fault == "down" || fault == "lags"
		if m.Role == "learner" && mattersOnlyForVoters {
			hasLearnerDown = hasLearnerDown || !m.Reachable
			continue
		}
		hasFault = hasFault || fault != ""
		if m.Role == "voter" {
			countVoter(&status.Voters, m.Reachable, !mattersOnlyForVoters)
		}
	}
	return status, hasFault, hasLearnerDown
}

func countVoter(v *client.Voters, isReachable, canWrite bool) {
	v.Total++
	if isReachable {
		v.Reachable++
	}
	if canWrite {
		v.Writing++
	}
}

// 'dapple cluster status --check' fails exactly if attention.List returns a problem.
func TestHeadlineAgreesWithTheCheck(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		status, hasFault, hasLearnerDown := drawStatus(t)
		require.Equal(t, hasFault, len(attention.List(status)) > 0)

		o := overview{Cluster: &status, Metrics: metrics{"dapple_catalogue_replicas": gauge(1)}}
		o.findConcerns()
		require.Equal(t, hasFault || hasLearnerDown, o.Title() != "All is well", o.Title())
	})
}

func TestHeadlineWithoutTheStatusGivesNoAllClear(t *testing.T) {
	o := overview{Metrics: metrics{"dapple_catalogue_replicas": gauge(1), "dapple_cluster_writes_refused": gauge(0)}}
	require.Equal(t, "No problems found in the catalogue", o.Title())

	o.Metrics = metrics{"dapple_cluster_writes_refused": gauge(1)}
	require.Equal(t, "Writes are refused", o.Title())
	require.False(t, o.Welcome())
}
