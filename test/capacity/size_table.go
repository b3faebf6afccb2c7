package main

import (
	"fmt"
	"math"
	"strings"

	"golang.org/x/text/language"
	"golang.org/x/text/message"
)

// row is a row of the table.
type row struct {
	name, unit string
	// of returns the value at a milestone. load are the steps since the one before.
	of func(m *milestone, load []step) float64
}

func rows() []row {
	return []row{
		{"load", "replicas per second", func(_ *milestone, load []step) float64 {
			return 1 / perReplica(load, func(s step) float64 { return 1 / s.Rate })
		}},
		{"processor time of the load", "µs per replica", func(_ *milestone, load []step) float64 {
			return perReplica(load, func(s step) float64 { return s.CPU })
		}},
		{"state on disk", "bytes per replica", func(m *milestone, _ []step) float64 { return float64(m.Nodes[0].State) / float64(m.Replicas) }},
		{"most resident memory", "MiB", mostMemory},
		{"cold lookup, p50", "ms", func(m *milestone, _ []step) float64 { return m.Cold.P50 }},
		{"cold lookup, p99", "ms", func(m *milestone, _ []step) float64 { return m.Cold.P99 }},
		{"warm lookup, p50", "ms", func(m *milestone, _ []step) float64 { return m.Warm.P50 }},
		{"warm lookup, p99", "ms", func(m *milestone, _ []step) float64 { return m.Warm.P99 }},
		{"lookups of any files", "per second", func(m *milestone, _ []step) float64 { return m.Lookup.Rate }},
		{"list of 1,000 files, p50", "ms", func(m *milestone, _ []step) float64 { return m.List.P50 }},
		{"attach 1,000 files, p50", "ms", func(m *milestone, _ []step) float64 { return m.Attach.P50 }},
		{"rule on 1,000 files, p50", "ms", func(m *milestone, _ []step) float64 { return m.Rule.P50 }},
		{"counters of an RSE, p50", "ms", func(m *milestone, _ []step) float64 { return m.Counters.P50 }},
		{"restart", "s", func(m *milestone, _ []step) float64 { return m.Restart }},
		{"restart after a kill", "s", func(m *milestone, _ []step) float64 { return m.Recovery }},
		{"longest snapshot", "s", func(m *milestone, _ []step) float64 { return m.Snapshot }},
		{"join", "s", func(m *milestone, _ []step) float64 { return m.Join }},
		{"digest", "s", func(m *milestone, _ []step) float64 { return m.Digest }},
		{"backup", "s", func(m *milestone, _ []step) float64 { return m.Backup }},
		{"restore", "s", func(m *milestone, _ []step) float64 { return m.Restore }},
	}
}

// perReplica returns the mean of a value over the replicas of some steps.
func perReplica(load []step, of func(step) float64) float64 {
	var sum, replicas float64
	for _, s := range load {
		sum, replicas = sum+of(s)*s.Rate*s.Seconds, replicas+s.Rate*s.Seconds
	}
	return sum / replicas
}

func mostMemory(_ *milestone, load []step) float64 {
	var most int64
	for _, s := range load {
		for _, n := range s.Nodes {
			most = max(most, n.RSSPeak)
		}
	}
	return float64(most) / (1 << 20)
}

// values returns the value of a row at each milestone.
func (r *sizeReport) values(of row) (values []float64) {
	steps := r.Steps
	for i := range r.Milestones {
		m, n := &r.Milestones[i], 0
		for n < len(steps) && steps[n].Replicas <= m.Replicas {
			n++
		}
		values, steps = append(values, of.of(m, steps[:n])), steps[n:]
	}
	return values
}

// table returns the milestones as Markdown.
func (r *sizeReport) table() string {
	var b strings.Builder
	b.WriteString("| replicas |")
	for i := range r.Milestones {
		fmt.Fprintf(&b, " %s |", figure(float64(r.Milestones[i].Replicas)))
	}
	fmt.Fprintf(&b, "\n|---|%s\n", strings.Repeat("---|", len(r.Milestones)))
	for _, row := range rows() {
		fmt.Fprintf(&b, "| %s, %s |", row.name, row.unit)
		for _, v := range r.values(row) {
			fmt.Fprintf(&b, " %s |", figure(v))
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// figure returns a number with no more digits than it is worth.
func figure(v float64) string {
	digits := 0
	if v < 100 {
		digits = min(2-int(math.Floor(math.Log10(max(v, 1)))), 2)
	}
	return message.NewPrinter(language.English).Sprintf("%.*f", digits, v)
}
