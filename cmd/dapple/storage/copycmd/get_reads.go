package copycmd

import (
	"context"
	"net/http"
	"sync"
	"time"
)

// readReports collects the traces that tell the catalogue which data a download has read.
type readReports struct {
	mu      sync.Mutex
	pending []map[string]string
	warning sync.Once
}

// traceTimeout bounds the time for which a download waits until a node has accepted its traces.
const traceTimeout = 10 * time.Second

// addTrace queues a trace, and sends the queue once it has a full batch.
func (d *download) addTrace(ctx context.Context, trace map[string]string) {
	var full []map[string]string
	d.reads.mu.Lock()
	d.reads.pending = append(d.reads.pending, trace)
	if len(d.reads.pending) == batchFiles {
		full, d.reads.pending = d.reads.pending, nil
	}
	d.reads.mu.Unlock()
	d.sendTraces(ctx, full)
}

// sendTraces only warns of a failure, because the files have arrived.
func (d *download) sendTraces(ctx context.Context, traces []map[string]string) {
	if len(traces) == 0 {
		return
	}
	sending, cancel := context.WithTimeout(ctx, traceTimeout)
	defer cancel()
	if err := d.api.Call(sending, http.MethodPost, []string{"traces"}, traces, nil); err != nil && ctx.Err() == nil {
		d.reads.warning.Do(func() { d.report.printNote("warning: the catalogue has not recorded these reads: %v", err) })
	}
}
