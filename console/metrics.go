package console

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	dto "github.com/prometheus/client_model/go"
)

// metrics holds this node's metric families by name.
type metrics map[string]*dto.MetricFamily

// readMetrics gathers the node's Prometheus metrics, and records the equivalent request in p.Calls.
func (p *page) readMetrics() (metrics, error) {
	p.Calls = append(p.Calls, call{Method: http.MethodGet, Path: "/metrics"})
	families, err := p.console.Metrics.Gather() // metrics that cannot be collected are omitted, as in /metrics
	if len(families) == 0 {
		return nil, err
	}
	m := make(metrics, len(families))
	for _, family := range families {
		m[family.GetName()] = family
	}
	return m, nil
}

// Sum adds up the series of a metric that match labels, which are pairs of a name and a value. A
// histogram contributes its sample count.
func (m metrics) Sum(name string, labels ...string) float64 {
	sum := 0.0
	for _, one := range m[name].GetMetric() {
		if hasLabels(one, labels) {
			sum += one.GetCounter().GetValue() + one.GetGauge().GetValue() + one.GetUntyped().GetValue() + float64(one.GetHistogram().GetSampleCount())
		}
	}
	return sum
}

// earliestTime returns the earliest Unix time among a metric's series, or the zero time if there is none.
func (m metrics) earliestTime(name string) time.Time {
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

// byRSE returns a metric's positive values with their RSEs, the largest first. wanted alternates the names and
// values of labels that the series must have.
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

// labelValues returns the sorted, distinct values of a label in a metric's non-zero series. wanted are
// pairs of a label and a value that the series must have.
func (m metrics) labelValues(name, label string, wanted ...string) (values []string) {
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

// hasLabels reports whether a series has all wanted pairs of a label and a value.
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
