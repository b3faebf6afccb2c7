package console

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	dto "github.com/prometheus/client_model/go"
)

// metrics are those of this node.
type metrics map[string]*dto.MetricFamily

// readMetrics reads what the node tells Prometheus, and notes the request that does the same.
func (p *page) readMetrics() (metrics, error) {
	p.Calls = append(p.Calls, call{Method: http.MethodGet, Path: "/metrics"})
	families, err := p.console.Metrics.Gather() // those that cannot be collected are missing, as in /metrics
	if len(families) == 0 {
		return nil, err
	}
	m := make(metrics, len(families))
	for _, family := range families {
		m[family.GetName()] = family
	}
	return m, nil
}

// Sum adds up the values of a metric, of histograms their counts. The pairs of labels and values
// choose among them.
func (m metrics) Sum(name string, labels ...string) float64 {
	sum := 0.0
	for _, one := range m[name].GetMetric() {
		if hasLabels(one, labels) {
			sum += one.GetCounter().GetValue() + one.GetGauge().GetValue() + one.GetUntyped().GetValue() + float64(one.GetHistogram().GetSampleCount())
		}
	}
	return sum
}

// earliest returns the first of the Unix times that a metric has, zero if there is none.
func (m metrics) earliest(name string) time.Time {
	var first time.Time
	for _, one := range m[name].GetMetric() {
		if at := time.Unix(int64(one.GetGauge().GetValue()), 0); at.Unix() > 0 && (first.IsZero() || at.Before(first)) {
			first = at
		}
	}
	return first
}

// rseValue is the value of a metric for an RSE.
type rseValue struct {
	RSE   string
	Value float64
}

// byRSE returns a metric for each RSE, the largest first, where pairs of other labels and values are
// as wanted. Values of 0 or less are omitted.
func (m metrics) byRSE(name string, wanted ...string) (found []rseValue) {
	for _, one := range m[name].GetMetric() {
		if value := one.GetGauge().GetValue(); value > 0 && hasLabels(one, wanted) {
			for _, l := range one.GetLabel() {
				if l.GetName() == "rse" {
					found = append(found, rseValue{l.GetValue(), value})
				}
			}
		}
	}
	slices.SortStableFunc(found, func(a, b rseValue) int { return cmp.Compare(b.Value, a.Value) })
	return found
}

// values returns the values that one label has where the others are as wanted and the metric is not 0,
// in order.
func (m metrics) values(name, label string, wanted ...string) (values []string) {
	for _, one := range m[name].GetMetric() {
		if one.GetGauge().GetValue() == 0 || !hasLabels(one, wanted) {
			continue
		}
		for _, l := range one.GetLabel() {
			if l.GetName() == label {
				values = append(values, l.GetValue())
			}
		}
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// hasLabels reports whether a metric has the values that pairs of labels and values ask for.
func hasLabels(one *dto.Metric, wanted []string) bool {
	for i := 0; i+1 < len(wanted); i += 2 {
		found := false
		for _, label := range one.GetLabel() {
			found = found || label.GetName() == wanted[i] && label.GetValue() == wanted[i+1]
		}
		if !found {
			return false
		}
	}
	return true
}
