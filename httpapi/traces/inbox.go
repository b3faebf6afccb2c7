package traces

import (
	"cmp"
	"encoding/json"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/logfile"
)

// Limits on the traces (clients' reports of file accesses) that are collected between two flushes. Traces beyond
// these limits are dropped.
const (
	maxTraces = 20_000
	// sourceTraces is the maximum number of traces from one client address between two flushes, so that one client
	// cannot crowd out all others.
	sourceTraces = maxTraces / 4
	maxAccesses  = 10_000
	// maxText is the maximum length in bytes of a scope, name or RSE in a trace. A read with a longer one is not recorded.
	maxText = 512
)

// Config configures an Inbox. With the zero value, traces only update the times of last access.
type Config struct {
	// File gets each trace as one line of JSON, unless it is "". It is rotated at 100 MiB, and ten
	// older files are kept, compressed.
	File string
	// BeforeWrite, if set, is asked before each write to File. If it fails, the lines are dropped.
	BeforeWrite logfile.Checker
	// Interval is the time for which traces are collected before they are flushed. The default is 10 s.
	Interval time.Duration
}

// Inbox collects traces and flushes them in batches. It is safe for concurrent use.
type Inbox struct {
	proposer state.Proposer
	log      *slog.Logger
	interval time.Duration
	file     io.WriteCloser // the trace file, or nil if none is configured
	metrics  metrics

	mu    sync.Mutex
	batch *batch // nil if no trace has arrived since the last flush
}

// batch holds the traces (clients' reports of file accesses) that have arrived since the last flush.
type batch struct {
	count    int
	sources  map[string]int // number of traces per client address
	accesses map[access]struct{}
}

// access identifies the replica that a client has reported reading. If rse is "", it identifies a dataset instead.
type access struct{ scope, name, rse string }

// New returns an Inbox. Close it after the last request.
func New(cfg Config, proposer state.Proposer, log *slog.Logger, registry prometheus.Registerer) (*Inbox, error) {
	in := &Inbox{proposer: proposer, log: log, interval: cmp.Or(cfg.Interval, 10*time.Second), metrics: newMetrics()}
	if cfg.File != "" {
		file, err := logfile.Open(cfg.File, cfg.BeforeWrite, log, func(lines int) { in.metrics.countDropped(dropLines, lines) })
		if err != nil {
			return nil, err
		}
		in.file = file
	}
	return in, in.metrics.register(registry)
}

// addToBatch adds the traces from one client address (source) to the batch for the next flush. Traces over the
// batch's limits are counted as dropped.
func (in *Inbox) addToBatch(source string, items []rucio.Object) {
	in.metrics.received.Add(float64(len(items)))
	var lines []byte
	if in.file != nil {
		lines = appendLines(nil, items)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.batch == nil {
		in.batch = &batch{sources: map[string]int{}, accesses: map[access]struct{}{}}
		time.AfterFunc(in.interval, func() { in.flushBatch(flushTimeout) })
	}
	b := in.batch
	if b.count+len(items) > maxTraces || b.sources[source]+len(items) > sourceTraces {
		in.metrics.countDropped(dropTraces, len(items))
		return
	}
	b.count += len(items)
	b.sources[source] += len(items)
	if len(lines) > 0 {
		_, _ = in.file.Write(lines) // the file queues the lines, and counts those that it drops
	}
	for _, item := range items {
		for _, a := range accessesOf(item) {
			if len(b.accesses) >= maxAccesses {
				in.metrics.countDropped(dropAccesses, 1)
				continue
			}
			b.accesses[a] = struct{}{}
		}
	}
}

// appendLines appends each trace as a line of JSON.
func appendLines(b []byte, items []rucio.Object) []byte {
	for _, item := range items {
		line, err := json.Marshal(item)
		if err == nil {
			b = append(append(b, line...), '\n')
		}
	}
	return b
}

// accessesOf returns the reads that a trace reports: a file at one or more RSEs, or a dataset. An upload has none.
func accessesOf(trace rucio.Object) (all []access) {
	kind := strings.ToLower(stringField(trace, "eventType"))
	if kind != "download" && kind != "touch" && !strings.HasPrefix(kind, "get") && !strings.HasPrefix(kind, "sm_get") {
		return nil
	}
	add := func(a access) {
		if a.scope != "" && a.name != "" && max(len(a.scope), len(a.name), len(a.rse)) <= maxText {
			all = append(all, a)
		}
	}
	if kind == "touch" && trace.Has("datasetScope") {
		add(access{scope: stringField(trace, "datasetScope"), name: stringField(trace, "dataset")})
		return all
	}
	name := cmp.Or(stringField(trace, "filename"), stringField(trace, "name"))
	for rse := range strings.SplitSeq(stringField(trace, "remoteSite"), ",") {
		if rse = strings.TrimSpace(rse); rse != "" {
			add(access{stringField(trace, "scope"), name, rse})
		}
	}
	return all
}
