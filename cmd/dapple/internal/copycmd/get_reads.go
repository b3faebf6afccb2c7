package copycmd

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
	"github.com/dapple-catalogue/dapple/internal/files/marker"
	"github.com/dapple-catalogue/dapple/storage"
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

// reportFault makes a copy suspect that a download has found missing or damaged, so that no purge relies on it. It must
// see the storage's marker, because this host may only lack the disk. The user learns of the fault in any case.
func (d *download) reportFault(ctx context.Context, f *client.Replicas, from source, err error) {
	isFault := errors.Is(err, storage.ErrMissing) || errors.Is(err, storage.ErrDamaged)
	if !isFault || f.Verdicts[from.rse] != client.VerdictGood { // repeated reports can make a replica bad
		return
	}
	storages, _ := d.markedStorages()
	for _, s := range storages {
		i := slices.IndexFunc(s.PFNs, func(root string) bool { return strings.HasPrefix(from.pfn, root) })
		if s.RSE != from.rse || !s.MayReport || s.Marker == "" || i < 0 {
			continue
		}
		at := marker.Storage{Root: s.PFNs[i], Files: d.anywhere}
		if id, _ := filetree.Ask(at.Location(), func() (string, error) { return at.Read(ctx) }); id == s.Marker {
			_, _ = d.api.DeclareSuspiciousAt(ctx, s.RSE, []client.DIDName{{Scope: f.Scope, Name: f.Name}}, command.ReasonReadOnce+"dapple get has found it missing or damaged")
			f.Verdicts[s.RSE] = client.VerdictSuspect
		}
	}
}
