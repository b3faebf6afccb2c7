// Package load records the load of a node for the charts of the web console. It keeps frequent samples of the
// last hour and sparser samples of the last day, in bounded memory. A restart of the node discards both.
package load

import (
	"math"
	"time"

	dto "github.com/prometheus/client_model/go"
)

// Sample is the node's load at one time. Counts are totals since the node started. The browser computes rates and
// percentiles from the differences between samples.
type Sample struct {
	Time   float64 `json:"time"` // Unix time in seconds
	Writes float64 `json:"writes"`
	Reads  float64 `json:"reads"`
	// Latencies counts the successful requests within each of Samples.Bounds. Its last element counts all
	// successful requests.
	Latencies []uint64 `json:"latencies"`
	// Lag is the number of log entries still to be applied, Queue the number of pending commands, and Disk the free disk
	// space in bytes, or 0 if that is unknown.
	Lag   float64 `json:"lag"`
	Queue float64 `json:"queue"`
	Disk  float64 `json:"disk"`
}

// Samples holds the data from which a browser draws charts, the oldest sample first.
type Samples struct {
	// Bounds are the upper ends of the latency buckets in seconds.
	Bounds []float64 `json:"bounds"`
	// LowDisk is the number of free bytes below which the disk counts as nearly full, 0 for none.
	LowDisk float64  `json:"low_disk"`
	Samples []Sample `json:"samples"`
}

// Read returns one sample of the current load, taken from a node's metrics. followerLag is the lag of the slowest
// follower if the node is the leader, and 0 otherwise.
func Read(families []*dto.MetricFamily, followerLag uint64) Samples {
	var all Samples
	s := Sample{Time: float64(time.Now().UnixMilli()) / 1000}
	var commit, applied float64
	sums := map[string]*float64{
		"dapple_fsm_commands_total": &s.Writes, "dapple_raft_commit_index": &commit, "dapple_fsm_applied_index": &applied,
		"dapple_cluster_queued_commands": &s.Queue, "dapple_cluster_disk_free_bytes": &s.Disk, "dapple_cluster_disk_min_free_bytes": &all.LowDisk,
	}
	for _, family := range families {
		for _, one := range family.GetMetric() {
			switch name := family.GetName(); {
			case sums[name] != nil:
				*sums[name] += one.GetCounter().GetValue() + one.GetGauge().GetValue()
			case name == "dapple_http_reads_total" && labelValue(one, "outcome") == "served":
				s.Reads += one.GetCounter().GetValue()
			case name == "dapple_http_request_duration_seconds" && labelValue(one, "status") == "2xx" && !isStream(labelValue(one, "route")):
				all.Bounds = s.addLatencies(one.GetHistogram())
			}
		}
	}
	s.Lag = math.Max(commit-applied, float64(followerLag))
	all.Samples = []Sample{s}
	return all
}

// isStream reports whether a route's responses are long-lived by design, so that their duration is not a latency.
func isStream(route string) bool { return route == "/changes" || route == "/cluster/backup" }

// addLatencies adds the latency histogram of one HTTP route to the sample. It returns the upper bounds of the
// histogram's buckets, which are the same for all routes.
func (s *Sample) addLatencies(h *dto.Histogram) (bounds []float64) {
	if s.Latencies == nil {
		s.Latencies = make([]uint64, len(h.GetBucket())+1)
	}
	for i, bucket := range h.GetBucket() {
		s.Latencies[i] += bucket.GetCumulativeCount()
		bounds = append(bounds, bucket.GetUpperBound())
	}
	s.Latencies[len(bounds)] += h.GetSampleCount()
	return bounds
}

func labelValue(one *dto.Metric, name string) string {
	for _, l := range one.GetLabel() {
		if l.GetName() == name {
			return l.GetValue()
		}
	}
	return ""
}
