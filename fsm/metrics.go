package fsm

import (
	"strconv"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/command"
)

// The outcomes of a command.
const (
	outcomeDone     = "done"
	outcomeRefused  = "refused"
	outcomeRepeated = "repeated" // a resent command, which got the stored result of its first execution
	// outcomeVoid is a command that was not executed, because the sequence with which its proposer detects
	// duplicates is unknown, or its number in that sequence is stale.
	outcomeVoid = "void"
	// outcomeDeferred is a command that was not executed, because its log entry was full.
	outcomeDeferred = "deferred"
)

type metrics struct {
	applySeconds prometheus.Histogram
	batchEntries prometheus.Histogram
	entryBytes   prometheus.Histogram
	commitKeys   prometheus.Histogram
	commands     *prometheus.CounterVec
	commandTime  *prometheus.HistogramVec
	installed    prometheus.Counter
	flushSeconds prometheus.Histogram
	sentBytes    prometheus.Counter
	views        atomic.Int64 // number of read views (consistent snapshots of the store) that are open
	// reads counts the reads of the store by commands' scans and by read views. A view adds its count when it
	// closes.
	reads atomic.Uint64
	// keysRead counts the keys read through read views of the store. A view adds its count when it closes.
	keysRead atomic.Uint64
}

func newMetrics() *metrics {
	histogram := func(name, help string, buckets []float64) prometheus.Histogram {
		return prometheus.NewHistogram(prometheus.HistogramOpts{
			Namespace: "dapple", Subsystem: "fsm", Name: name, Help: help, Buckets: buckets,
		})
	}
	return &metrics{
		applySeconds: histogram("apply_seconds", "Time to apply and commit one batch of log entries.",
			prometheus.ExponentialBuckets(0.00005, 2, 16)),
		batchEntries: histogram("batch_entries", "Log entries in one batch.", prometheus.ExponentialBuckets(1, 2, 8)),
		entryBytes: histogram("entry_bytes", "Size of a log entry as it is stored.",
			prometheus.ExponentialBuckets(64, 4, 9)),
		commitKeys: histogram("commit_keys", "Keys written in one commit.", prometheus.ExponentialBuckets(4, 4, 9)),
		commands: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "dapple", Subsystem: "fsm", Name: "commands_total", Help: "Commands applied, by type and outcome.",
		}, []string{"command", "outcome"}),
		commandTime: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Namespace: "dapple", Subsystem: "fsm", Name: "command_seconds", Help: "Time to apply one command, without its commit.",
			Buckets: prometheus.ExponentialBuckets(0.0001, 10, 5),
		}, []string{"command"}),
		installed: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: "dapple", Subsystem: "fsm", Name: "snapshots_installed_total",
			Help: "Snapshots received from other nodes that replaced this node's state.",
		}),
		flushSeconds: histogram("snapshot_seconds", "Time to take one snapshot, which flushes this node's state to disk.",
			prometheus.ExponentialBuckets(0.005, 2, 13)),
		sentBytes: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: "dapple", Subsystem: "fsm", Name: "snapshot_sent_bytes_total",
			Help: "Bytes of snapshots sent to other nodes.",
		}),
	}
}

// countCommand increments the metric of applied commands for a command type and an outcome. number must be a
// registered command type, so that the metric has a bounded number of label values.
func (s *metrics) countCommand(number command.Type, outcome string) {
	s.commands.WithLabelValues(number.String(), outcome).Inc()
}

func (s *metrics) observeCommand(number command.Type, took time.Duration) {
	s.commandTime.WithLabelValues(number.String()).Observe(took.Seconds())
}

func (s *metrics) observeBatch(entries []*raft.Log, took time.Duration) {
	s.applySeconds.Observe(took.Seconds())
	s.batchEntries.Observe(float64(len(entries)))
	for _, e := range entries {
		s.entryBytes.Observe(float64(len(e.Data)))
	}
}

// timeSnapshot starts to time a snapshot of this node's state. Call done when the snapshot is complete.
func (s *metrics) timeSnapshot() (done func()) {
	started := time.Now()
	return func() { s.flushSeconds.Observe(time.Since(started).Seconds()) }
}

func (s *metrics) observeCommit(keys int) { s.commitKeys.Observe(float64(keys)) }

func (s *metrics) collectors() []prometheus.Collector {
	return []prometheus.Collector{s.applySeconds, s.batchEntries, s.entryBytes, s.commitKeys, s.commands, s.commandTime, s.installed, s.flushSeconds, s.sentBytes}
}

// collector is a Prometheus collector that reads the metrics of the state machine and its store at each scrape.
type collector struct{ m *Machine }

// pebbleMetric is a metric that is derived from Pebble's statistics at each scrape.
type pebbleMetric struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	value func(*pebble.Metrics) float64
}

func newPebbleMetric(kind prometheus.ValueType, name, help string, value func(*pebble.Metrics) float64) pebbleMetric {
	return pebbleMetric{prometheus.NewDesc("dapple_pebble_"+name, help, nil, nil), kind, value}
}

var (
	appliedDesc = prometheus.NewDesc("dapple_fsm_applied_index", "Index of the last log entry applied to this node's catalogue.", nil, nil)
	failedDesc  = prometheus.NewDesc("dapple_fsm_failed", "1 if the state machine has stopped after a failure.", nil, nil)
	viewsDesc   = prometheus.NewDesc("dapple_fsm_views", "Read views that are open.", nil, nil)
	keysDesc    = prometheus.NewDesc("dapple_fsm_keys_read_total", "Keys that closed read views have read from the store.", nil, nil)

	levelFilesDesc = prometheus.NewDesc("dapple_pebble_level_files", "Tables in a level.", []string{"level"}, nil)
	levelBytesDesc = prometheus.NewDesc("dapple_pebble_level_bytes", "Size of a level's tables.", []string{"level"}, nil)
)

// pebbleMetrics lists the metrics of the store. It is read-only.
var pebbleMetrics = [...]pebbleMetric{
	newPebbleMetric(prometheus.GaugeValue, "disk_bytes", "Disk space used by the store.",
		func(p *pebble.Metrics) float64 { return float64(p.DiskSpaceUsage()) }),
	newPebbleMetric(prometheus.GaugeValue, "memtable_bytes", "Memory of the memtables.",
		func(p *pebble.Metrics) float64 { return float64(p.MemTable.Size) }),
	newPebbleMetric(prometheus.GaugeValue, "memtables", "Memtables, including the active one.",
		func(p *pebble.Metrics) float64 { return float64(p.MemTable.Count) }),
	newPebbleMetric(prometheus.GaugeValue, "read_amplification", "Tables that a read may have to look into.",
		func(p *pebble.Metrics) float64 { return float64(p.ReadAmp()) }),
	newPebbleMetric(prometheus.GaugeValue, "compaction_debt_bytes", "Estimate of the bytes that wait to be compacted.",
		func(p *pebble.Metrics) float64 { return float64(p.Compact.EstimatedDebt) }),
	newPebbleMetric(prometheus.GaugeValue, "compactions_running", "Compactions in progress.",
		func(p *pebble.Metrics) float64 { return float64(p.Compact.NumInProgress) }),
	newPebbleMetric(prometheus.GaugeValue, "snapshots", "Open snapshots of the store, those of read views included.",
		func(p *pebble.Metrics) float64 { return float64(p.Snapshots.Count) }),
	newPebbleMetric(prometheus.GaugeValue, "block_cache_bytes", "Size of the block cache.",
		func(p *pebble.Metrics) float64 { return float64(p.BlockCache.Size) }),
	newPebbleMetric(prometheus.CounterValue, "block_cache_hits_total", "Blocks found in the block cache.",
		func(p *pebble.Metrics) float64 { return float64(p.BlockCache.Hits) }),
	newPebbleMetric(prometheus.CounterValue, "block_cache_misses_total", "Blocks read from disk.",
		func(p *pebble.Metrics) float64 { return float64(p.BlockCache.Misses) }),
	newPebbleMetric(prometheus.CounterValue, "bloom_filter_hits_total", "Table reads that a Bloom filter avoided.",
		func(p *pebble.Metrics) float64 { return float64(p.Filter.Hits) }),
	newPebbleMetric(prometheus.CounterValue, "flushes_total", "Flushes of memtables.",
		func(p *pebble.Metrics) float64 { return float64(p.Flush.Count) }),
	newPebbleMetric(prometheus.CounterValue, "flushed_bytes_total", "Bytes written by flushes.",
		func(p *pebble.Metrics) float64 { return float64(p.Levels[0].TableBytesFlushed) }),
	newPebbleMetric(prometheus.CounterValue, "compactions_total", "Compactions.",
		func(p *pebble.Metrics) float64 { return float64(p.Compact.Count) }),
	newPebbleMetric(prometheus.CounterValue, "compacted_bytes_total", "Bytes written by compactions.",
		func(p *pebble.Metrics) float64 { t := p.Total(); return float64(t.TableBytesCompacted) }),
	newPebbleMetric(prometheus.CounterValue, "compaction_seconds_total", "Time spent in compactions.",
		func(p *pebble.Metrics) float64 { return p.Compact.Duration.Seconds() }),
}

func (c *collector) Describe(to chan<- *prometheus.Desc) {
	for _, part := range c.m.stats.collectors() {
		part.Describe(to)
	}
	for _, d := range []*prometheus.Desc{appliedDesc, failedDesc, viewsDesc, keysDesc, levelFilesDesc, levelBytesDesc} {
		to <- d
	}
	for i := range pebbleMetrics {
		to <- pebbleMetrics[i].desc
	}
}

// Collect implements prometheus.Collector. A closed machine omits the metrics of its store.
func (c *collector) Collect(to chan<- prometheus.Metric) {
	for _, part := range c.m.stats.collectors() {
		part.Collect(to)
	}
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	failed := 0.0
	if c.m.Err() != nil {
		failed = 1
	}
	gauge(appliedDesc, float64(c.m.AppliedIndex()))
	gauge(failedDesc, failed)
	gauge(viewsDesc, float64(c.m.stats.views.Load()))
	to <- prometheus.MustNewConstMetric(keysDesc, prometheus.CounterValue, float64(c.m.stats.keysRead.Load()))
	live, err := c.m.stores.acquire()
	if err != nil {
		return
	}
	defer live.release()
	p := live.db.Metrics()
	for i := range pebbleMetrics {
		r := &pebbleMetrics[i]
		to <- prometheus.MustNewConstMetric(r.desc, r.kind, r.value(p))
	}
	for level := range p.Levels {
		gauge(levelFilesDesc, float64(p.Levels[level].TablesCount), strconv.Itoa(level))
		gauge(levelBytesDesc, float64(p.Levels[level].TablesSize), strconv.Itoa(level))
	}
}
