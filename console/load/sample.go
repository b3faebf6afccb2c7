// Package load records the load of a node for the charts of the web console. It keeps frequent samples of the
// last hour and sparser samples of the last day, in bounded memory. A restart of the node discards both.
package load

import (
	"math"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/dapple-catalogue/dapple/command"
)

// Sample is the node's load at one time. Counts are totals since the node started. The browser computes rates and
// percentiles from the differences between samples.
type Sample struct {
	Time float64 `json:"time"` // Unix time in seconds
	// Writes counts the writes of the whole cluster's clients that this node has applied. All other counts are of
	// the requests to this node, without probes.
	Writes float64 `json:"writes"`
	Reads  float64 `json:"reads"`
	// Failed requests are those that the node has refused or cut short without a fault of the client. The client of an
	// abandoned request has left before the end of the response.
	FailedReads     float64 `json:"failed_reads"`
	FailedWrites    float64 `json:"failed_writes"`
	AbandonedReads  float64 `json:"abandoned_reads"`
	AbandonedWrites float64 `json:"abandoned_writes"`
	// Latencies counts the successful requests within each of Samples.Bounds. Its last element counts all
	// successful requests. It is the sum of ReadLatencies and WriteLatencies.
	Latencies      []uint64 `json:"latencies"`
	ReadLatencies  []uint64 `json:"read_latencies"`
	WriteLatencies []uint64 `json:"write_latencies"`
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
		"dapple_raft_commit_index": &commit, "dapple_fsm_applied_index": &applied,
		"dapple_cluster_queued_commands": &s.Queue, "dapple_cluster_disk_free_bytes": &s.Disk, "dapple_cluster_disk_min_free_bytes": &all.LowDisk,
	}
	for _, family := range families {
		for _, one := range family.GetMetric() {
			switch name := family.GetName(); {
			case sums[name] != nil:
				*sums[name] += one.GetCounter().GetValue() + one.GetGauge().GetValue()
			case name == "dapple_http_reads_total" && labelValue(one, "outcome") == "served":
				s.Reads += one.GetCounter().GetValue()
			case name == "dapple_fsm_commands_total" && isAppliedWrite(one):
				s.Writes += one.GetCounter().GetValue()
			case name == "dapple_http_outcomes_total":
				s.addOutcome(one)
			case name == "dapple_http_ok_duration_seconds":
				all.Bounds = s.addLatencies(one)
			}
		}
	}
	s.Lag = math.Max(commit-applied, float64(followerLag))
	all.Samples = []Sample{s}
	return all
}

// isAppliedWrite reports whether a series of dapple_fsm_commands_total counts writes of clients that have taken effect.
func isAppliedWrite(series *dto.Metric) bool {
	if labelValue(series, "outcome") != "done" {
		return false
	}

	name := labelValue(series, "command")
	for _, t := range command.Types() {
		if t.String() == name {
			return isWrite(t)
		}
	}
	return false
}

// isWrite reports whether a command stands for a client's write. Once only wraps a command that has an idempotency key,
// and is counted beside it. ExpireDIDs is the leader's own work, or completes another command.
func isWrite(t command.Type) bool {
	switch t {
	case command.TypeOnce, command.TypeRegisterSession, command.TypeExpireDIDs:
		return false
	default:
		return !t.LeaderOnly()
	}
}

// addOutcome stores a series of dapple_http_outcomes_total, if it counts failed or abandoned requests.
func (s *Sample) addOutcome(series *dto.Metric) {
	failed, abandoned := &s.FailedReads, &s.AbandonedReads
	if labelValue(series, "kind") == "write" {
		failed, abandoned = &s.FailedWrites, &s.AbandonedWrites
	}

	switch labelValue(series, "outcome") {
	case "failed":
		*failed = series.GetCounter().GetValue()
	case "client_left":
		*abandoned = series.GetCounter().GetValue()
	}
}

// addLatencies stores the latency histogram of reads or of writes. It returns the upper bounds of the histogram's
// buckets, which are the same for both.
func (s *Sample) addLatencies(series *dto.Metric) (bounds []float64) {
	var counts []uint64
	for _, bucket := range series.GetHistogram().GetBucket() {
		counts = append(counts, bucket.GetCumulativeCount())
		bounds = append(bounds, bucket.GetUpperBound())
	}
	counts = append(counts, series.GetHistogram().GetSampleCount())

	if labelValue(series, "kind") == "write" {
		s.WriteLatencies = counts
	} else {
		s.ReadLatencies = counts
	}

	if s.Latencies == nil {
		s.Latencies = make([]uint64, len(counts))
	}
	for i, count := range counts {
		s.Latencies[i] += count
	}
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
