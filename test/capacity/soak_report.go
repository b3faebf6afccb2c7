package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	// parts is how many parts of equal length the report has: the hours of an eight-hour soak.
	parts = 8
	// levelAfter is how long a soak must be for growth to count. In a shorter one, the second part still fills caches.
	levelAfter = 2 * time.Hour
	// levelWithin is by how much the last part may exceed an early one.
	levelWithin = 1.1
)

// soakReport is what is written as JSON.
type soakReport struct {
	Seeds []uint64 `json:"seeds"` // one for each slice
	// The catalogue has the datasets from Oldest to before Next.
	Oldest   int         `json:"oldest_dataset"`
	Next     int         `json:"next_dataset"`
	Moved    int         `json:"moved_files"`
	Upgrades int         `json:"upgrades"`
	Rounds   []soakRound `json:"rounds"`
	Failure  string      `json:"failure,omitempty"`
}

// soakRound lasts from one fault to the next. Memory, disk and goroutines are those of the first node, at its end.
type soakRound struct {
	Fault      string    `json:"fault"`
	Seconds    float64   `json:"seconds"`
	Churned    int64     `json:"churned_replicas"`
	Writes     latencies `json:"writes"`
	Lookups    latencies `json:"lookups"`
	Memory     int64     `json:"rss_bytes"`
	Disk       int64     `json:"disk_bytes"`
	Goroutines int64     `json:"goroutines"`
}

// soakRow is a row of the table.
type soakRow struct {
	name string
	of   func(soakRound) float64
	sum  func([]float64) float64
	// early is the part, from 1, that the last one must not exceed; 0 for none.
	early int
}

var soakRows = []soakRow{
	{"single write, p50, ms", func(r soakRound) float64 { return r.Writes.P50 }, median, 1},
	{"single write, p99, ms", func(r soakRound) float64 { return r.Writes.P99 }, median, 0},
	{"longest write, ms", func(r soakRound) float64 { return r.Writes.Max }, slices.Max[[]float64], 0},
	{"lookup, p50, ms", func(r soakRound) float64 { return r.Lookups.P50 }, median, 1},
	{"replicas replaced per second", func(r soakRound) float64 { return float64(r.Churned) / r.Seconds }, median, 0},
	{"memory, MiB", func(r soakRound) float64 { return float64(r.Memory) / (1 << 20) }, median, 2},
	{"most disk, MiB", func(r soakRound) float64 { return float64(r.Disk) / (1 << 20) }, slices.Max[[]float64], 2},
	{"most goroutines", func(r soakRound) float64 { return float64(r.Goroutines) }, slices.Max[[]float64], 0},
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func (r *soakReport) duration() (d time.Duration) {
	for _, round := range r.Rounds {
		d += time.Duration(round.Seconds * float64(time.Second))
	}
	return d.Round(time.Second)
}

// values returns the value of a row in each part.
func (r *soakReport) values(row soakRow) (values []float64) {
	count := min(parts, len(r.Rounds))
	for i := range count {
		var all []float64
		for _, round := range r.Rounds[i*len(r.Rounds)/count : (i+1)*len(r.Rounds)/count] {
			all = append(all, row.of(round))
		}
		values = append(values, row.sum(all))
	}
	return values
}

// checkLevel checks that a long soak ends as fast and as small as it began.
func (r *soakReport) checkLevel() (err error) {
	if r.duration() < levelAfter || len(r.Rounds) < parts {
		return nil
	}
	for _, row := range soakRows {
		if v := r.values(row); row.early > 0 && v[parts-1] > levelWithin*v[row.early-1] {
			err = errors.Join(err, fmt.Errorf("%s: %s in the last part, %s in part %d", row.name, figure(v[parts-1]), figure(v[row.early-1]), row.early))
		}
	}
	return err
}

// table returns the report as Markdown.
func (r *soakReport) table() string {
	var b strings.Builder
	faults := map[string]int{}
	for _, round := range r.Rounds {
		faults[round.Fault]++
	}
	fmt.Fprintf(&b, "%s with the seeds %v: %d replicas deleted and as many registered, %d files moved, %d upgrades",
		r.duration(), r.Seeds, r.Oldest*datasetReplicas, r.Moved, r.Upgrades)
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		fmt.Fprintf(&b, ", %d × %s", faults[name], name)
	}
	b.WriteString("\n\n| part |")
	count := min(parts, len(r.Rounds))
	for i := range count {
		fmt.Fprintf(&b, " %d |", i+1)
	}
	fmt.Fprintf(&b, "\n|---|%s\n", strings.Repeat("---|", count))
	for _, row := range soakRows {
		fmt.Fprintf(&b, "| %s |", row.name)
		for _, v := range r.values(row) {
			fmt.Fprintf(&b, " %s |", figure(v))
		}
		b.WriteByte('\n')
	}
	return b.String()
}
