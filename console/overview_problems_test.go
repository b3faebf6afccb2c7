package console

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// The overview reads a bounded number of rules and names a few causes. It does not take them for all.
func TestMoreConcernsThanShown(t *testing.T) {
	var o overview
	for range countedRules {
		o.Stuck = append(o.Stuck, rule{Rule: client.Rule{State: "STUCK", RSEExpression: "DISK"}})
	}
	o.findConcerns()
	require.Equal(t, "100 or more rules stuck", o.Concerns[0].Label)
	require.Equal(t, "1 thing needs attention", o.Title())

	o = overview{}
	for i := range shownConcerns + 1 {
		o.Stuck = append(o.Stuck, rule{Rule: client.Rule{State: "STUCK", RSEExpression: fmt.Sprint("DISK", i)}})
	}
	o.findConcerns()
	require.Len(t, o.Concerns, shownConcerns)
	require.Equal(t, "5 or more things need attention", o.Title())
}

// A search that has timed out is no proof that nothing is lost.
func TestOverviewAdmitsATimeout(t *testing.T) {
	defer func(usual time.Duration) { searchTime = usual }(searchTime)
	searchTime = time.Millisecond
	var o overview
	require.NoError(t, o.findDamage(pageOn(func(w http.ResponseWriter, r *http.Request) {
		<-r.Context().Done()
		w.WriteHeader(http.StatusServiceUnavailable)
	}, "/ui/")))
	require.Contains(t, o.Title(), "There was no time")
}

// A backup that was made by hand need not be followed by another.
func TestLateBackup(t *testing.T) {
	o := overview{Backup: time.Now().Add(-2 * lateBackup)}
	require.Empty(t, o.overdueMaintenance())
	o.Metrics = metrics{metricBackup: &dto.MetricFamily{}}
	require.Len(t, o.overdueMaintenance(), 1)
}

func TestOverviewCallsNoSuspiciousReplicaBad(t *testing.T) {
	o := overview{Bad: []rseValue{{"A", 2}, {"B", 2}, {"C", 2}}, Suspects: map[string]float64{"B": 1, "C": 2}}
	var labels []string
	for _, c := range o.badReplicas() {
		labels = append(labels, c.Label)
	}
	require.Equal(t, []string{"2 bad", "2 in doubt", "2 suspicious"}, labels)
}
