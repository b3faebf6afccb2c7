package main

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"sync"
	"time"

	dto "github.com/prometheus/client_model/go"
)

const (
	// watchPause separates two readings of a node's metrics, and beatPause two looks at the clock.
	watchPause, beatPause = 500 * time.Millisecond, 10 * time.Millisecond
	// notable is the time in seconds from which a kind of command is named.
	notable = 0.05
)

// nodeWork is what a node did between the readings before and after a write. Times are in seconds.
type nodeWork struct {
	Node    string  `json:"node"`
	Leader  bool    `json:"leader"`
	Seconds float64 `json:"seconds"`
	CPU     float64 `json:"cpu_seconds"`
	// Commands is the time of apply by kind of command. Commit is the rest of apply, which includes stalls of Pebble.
	Commands map[string]commandWork `json:"commands"`
	Commit   float64                `json:"commit_seconds"`
	// Log is the time of appends to Raft's log, with their syncs and their waits for a truncation.
	Log       float64 `json:"log_seconds"`
	Truncated float64 `json:"truncated_entries"`
	Snapshots float64 `json:"snapshot_seconds"`
	Elections float64 `json:"elections"`
	GCPauses  float64 `json:"gc_pause_seconds"`
	// Misses are the blocks that Pebble read from its files. Many memtables leave its cache no room.
	Misses float64 `json:"block_cache_misses"`
	// The others are the highest values that were read.
	Heap        float64 `json:"heap_inuse_bytes"`
	Queued      float64 `json:"queued_commands"`
	Memtables   float64 `json:"memtables"`
	ReadAmp     float64 `json:"read_amplification"`
	Compactions float64 `json:"compactions_running"`
}

type commandWork struct {
	Count   uint64  `json:"count"`
	Seconds float64 `json:"seconds"`
}

func (w nodeWork) String() string {
	role := "follower"
	if w.Leader {
		role = "leader"
	}
	return fmt.Sprintf("%s (%s) in %.2f s: CPU %.2f s, commands %s, commit %.2f s, log %.2f s, snapshots %.2f s, GC pauses %.2f s, "+
		"%.0f cache misses, %.0f entries truncated, %.0f elections; at most %s heap, %.0f queued, %.0f memtables, %.0f tables per read, %.0f compactions",
		w.Node, role, w.Seconds, w.CPU, strings.TrimPrefix(fmt.Sprint(w.Commands), "map"), w.Commit, w.Log, w.Snapshots, w.GCPauses,
		w.Misses, w.Truncated, w.Elections, size(int64(w.Heap)), w.Queued, w.Memtables, w.ReadAmp, w.Compactions)
}

func (c commandWork) String() string { return fmt.Sprintf("%d in %.2f s;", c.Count, c.Seconds) }

// watchedMetrics is a reading of a node, which took place between two times.
type watchedMetrics struct {
	asked, answered time.Time
	families
}

// metricWatch reads the metrics of all nodes again and again, so that a slow write can be explained afterwards.
type metricWatch struct {
	fleet    *fleet
	readings [][]watchedMetrics // by node
	// pause is the longest time for which this program did not run. If it is long, the machine is at fault.
	pause time.Duration
	stop  func()
}

func startWatch(ctx context.Context, f *fleet) *metricWatch {
	w := &metricWatch{fleet: f, readings: make([][]watchedMetrics, len(f.nodes))}
	watching, cancel := context.WithCancel(ctx)
	var all sync.WaitGroup
	for i := range f.nodes {
		w.read(ctx, i)
		all.Go(func() {
			for last := false; !last; w.read(ctx, i) {
				select {
				case <-time.After(watchPause):
				case <-watching.Done():
					last = true
				}
			}
		})
	}
	all.Go(func() {
		for watching.Err() == nil {
			begun := time.Now()
			time.Sleep(beatPause)
			w.pause = max(w.pause, time.Since(begun)-beatPause)
		}
	})
	w.stop = func() { cancel(); all.Wait() }
	return w
}

// read adds a reading of a node. A node that has stopped is reported elsewhere.
func (w *metricWatch) read(ctx context.Context, node int) {
	asked := time.Now()
	if m, err := w.fleet.nodes[node].metrics(ctx); err == nil {
		maps.DeleteFunc(m, func(name string, _ *dto.MetricFamily) bool { return strings.HasPrefix(name, "dapple_http_") })
		w.readings[node] = append(w.readings[node], watchedMetrics{asked, time.Now(), m})
	}
}

// during returns what the nodes did in a period. The watch must have stopped.
func (w *metricWatch) during(from, to time.Time) (all []nodeWork) {
	for i, readings := range w.readings {
		for len(readings) > 2 && readings[1].answered.Before(from) {
			readings = readings[1:]
		}
		for len(readings) > 2 && readings[len(readings)-2].asked.After(to) {
			readings = readings[:len(readings)-1]
		}
		if len(readings) > 1 {
			all = append(all, workBetween(w.fleet.nodes[i].Name, readings))
		}
	}
	return all
}

func workBetween(node string, readings []watchedMetrics) nodeWork {
	first, last := readings[0], readings[len(readings)-1]
	grown := func(name string) float64 { return last.value(name) - first.value(name) }
	spent := func(name string) float64 { return last.seconds(name) - first.seconds(name) }
	highest := func(name string) (most float64) {
		for _, r := range readings {
			most = max(most, r.value(name))
		}
		return most
	}
	w := nodeWork{
		Node: node, Leader: first.value("dapple_raft_is_leader") == 1, Seconds: last.answered.Sub(first.asked).Seconds(),
		CPU: grown("process_cpu_seconds_total"), Commands: last.commands(), Commit: spent("dapple_fsm_apply_seconds") - spent("dapple_fsm_command_seconds"),
		Log: spent("dapple_raft_log_store_seconds"), Truncated: grown("dapple_raft_first_index"), Snapshots: spent("dapple_fsm_snapshot_seconds"),
		Elections: grown("dapple_raft_term"), GCPauses: spent("go_gc_duration_seconds"), Heap: highest("go_memstats_heap_inuse_bytes"),
		Misses: grown("dapple_pebble_block_cache_misses_total"), Queued: highest("dapple_cluster_queued_commands"), Memtables: highest("dapple_pebble_memtables"),
		ReadAmp: highest("dapple_pebble_read_amplification"), Compactions: highest("dapple_pebble_compactions_running"),
	}
	for name, before := range first.commands() {
		w.Commands[name] = commandWork{w.Commands[name].Count - before.Count, w.Commands[name].Seconds - before.Seconds}
	}
	maps.DeleteFunc(w.Commands, func(_ string, c commandWork) bool { return c.Seconds < notable })
	return w
}

// seconds returns the sum of what a histogram or a summary has observed.
func (f families) seconds(name string) (total float64) {
	for _, m := range f[name].GetMetric() {
		total += m.GetHistogram().GetSampleSum() + m.GetSummary().GetSampleSum()
	}
	return total
}

// commands returns the work of apply by kind of command.
func (f families) commands() map[string]commandWork {
	all := map[string]commandWork{}
	for _, m := range f["dapple_fsm_command_seconds"].GetMetric() {
		for _, label := range m.GetLabel() {
			if label.GetName() == "command" {
				all[label.GetValue()] = commandWork{m.GetHistogram().GetSampleCount(), m.GetHistogram().GetSampleSum()}
			}
		}
	}
	return all
}
