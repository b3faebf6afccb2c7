package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/importer/internal/mirror"
)

const (
	// windowBatches is the number of batches of lines that are sorted by RSE together, so that requests are
	// full even if the files of many RSEs alternate.
	windowBatches = 32
	// windowBytes bounds the text of a window's lines, which may be long.
	windowBytes = 16 << 20
	// valueBytes is the memory that a metadata value needs besides its text.
	valueBytes = 128
	// batchBytes bounds a request with long names. Servers take bodies of 64 MiB, but not many at a time.
	batchBytes = 2 << 20
	// windowsInFlight is the number of windows imported concurrently, so that the next one starts while
	// the previous one finishes.
	windowsInFlight  = 2
	knownDatasets    = 100_000
	progressInterval = 200 * time.Millisecond
	// datesLevel is the feature level of the cluster since which admins can say when files were made.
	datesLevel = 9
)

// importRun is an import under way.
type importRun struct {
	cfg      Config
	sources  []Source
	clients  []*client.Client
	next     atomic.Uint32
	requests *semaphore.Weighted
	places   *destinations
	// dates is set if the cluster lets this account set the creation times of files.
	dates bool
	// datasets caches the datasets that are known to exist.
	datasets *lru.Cache[client.DIDName, struct{}]
	// resume is the position at which the run starts.
	resume     position
	checkpoint *checkpoint
	tally      tally
	notes      notes
	// used holds the flags that have affected at least one item.
	used map[string]bool
	// empty is a cluster without settings, which checks metadata.
	empty *mirror.Cluster
	// rehearsal is set only in a dry run.
	rehearsal *rehearsal
}

// Run imports all lines of the sources, in constant memory. It reports and counts refused items and
// continues. An error ends the import: a source that cannot be read, a missing scope or RSE, a cluster
// that cannot be reached or stays overloaded for minutes, or the end of ctx. A read of a source may
// outlast ctx; Run does not wait for it. Importing the same lines again is harmless.
func Run(ctx context.Context, cfg Config, sources ...Source) (Summary, error) {
	r, err := newRun(cfg, sources)
	if err != nil {
		return Summary{}, err
	}
	if r.checkpoint.resumed && cfg.Resuming != nil {
		cfg.Resuming(sources[r.resume.Source].Name, r.resume.Line+1)
	}
	if r.clients, err = r.cfg.connect(attempts); err != nil {
		return Summary{}, err
	}
	defer r.close()
	if err := r.begin(ctx); err != nil {
		return Summary{}, err
	}
	return r.run(ctx)
}

func newRun(cfg Config, sources []Source) (*importRun, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	r := &importRun{cfg: cfg, sources: sources, requests: semaphore.NewWeighted(int64(cfg.Clients)), used: map[string]bool{}, empty: mirror.New(nil)}
	r.tally.start, r.tally.refusedTo = time.Now(), cfg.Refused
	if r.checkpoint, err = openCheckpoint(cfg, sources, r.tally.refused.Load); err != nil {
		return nil, err
	}
	r.resume = r.checkpoint.saved.position
	r.tally.refused.Store(r.checkpoint.saved.Refused)
	r.datasets, err = lru.New[client.DIDName, struct{}](knownDatasets)
	return r, err
}

// begin fetches the cluster's scopes and RSEs, and checks whether creation times can be imported.
func (r *importRun) begin(ctx context.Context) (err error) {
	if r.places, err = findPlaces(ctx, r.clients[0], r.cfg); err != nil {
		return err
	}
	status, err := r.clients[0].ClusterStatus(ctx) // only admins see it
	r.dates = err == nil && status.FeatureLevel >= datesLevel
	return nil
}

func (r *importRun) close() {
	for _, c := range r.clients {
		c.Close()
	}
}

// run imports the sources, and reports the progress meanwhile.
func (r *importRun) run(ctx context.Context) (Summary, error) {
	watching, stop := context.WithCancel(ctx)
	var progress sync.WaitGroup
	progress.Go(func() { r.watch(watching) })
	err := r.all(ctx)
	stop()
	progress.Wait()
	r.warn()
	if err == nil {
		err = r.checkpoint.finish()
	}
	return r.tally.summary(), err
}

// watch reports the progress until ctx ends.
func (r *importRun) watch(ctx context.Context) {
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for r.cfg.Progress != nil {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			r.cfg.Progress(r.tally.summary())
		}
	}
}

// client returns the client of the next request.
func (r *importRun) client() *client.Client {
	return r.clients[int(r.next.Add(1))%len(r.clients)]
}

// all reads the sources and imports them in windows: groups of items that are batched together.
func (r *importRun) all(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(windowsInFlight)
	var window []*item
	size := 0
	flush := func() {
		items := window
		window, size = nil, 0
		last := items[len(items)-1]
		end := r.checkpoint.begin(position{last.source, last.number})
		done := make(chan struct{})
		group.Go(func() error {
			defer close(done)
			if err := r.window(ctx, items); err != nil {
				return err
			}
			return end()
		})
		if r.rehearsal != nil { // the reader uses it too
			<-done
		}
	}
	var failed error
	for n := range r.sources {
		if failed = r.read(ctx, n, func(i *item, length int) {
			window, size = append(window, i), size+length+len(i.meta)*valueBytes
			if len(window) >= windowBatches*r.cfg.Batch || size >= windowBytes {
				flush()
			}
		}); failed != nil {
			break
		}
	}
	if len(window) > 0 { // also before a line that ends the import: what was read is imported
		flush()
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return failed
}

// read visits the files of a source, with the length of their lines.
func (r *importRun) read(ctx context.Context, n int, visit func(i *item, length int)) error {
	name := r.sources[n].Name
	err := r.eachEntry(ctx, r.sources[n], func(e entry) error {
		if ctx.Err() != nil || r.resume.covers(n, e.number) {
			return ctx.Err()
		}
		i, err := e.read()
		if i == nil && err == nil || errors.Is(err, errNoPlace) {
			return err
		}
		r.tally.lines.Add(1)
		if err != nil {
			r.tally.refuse(Refusal{Source: name, Line: e.number, Object: e.object, Err: err})
			return nil
		}
		i.source, i.itemPosition = n, e.itemPosition
		if err := r.settle(ctx, i); isRefusal(err) { // of a path, or of a new scope or RSE
			r.tally.refuse(Refusal{Source: name, Line: e.number, Object: e.object, Item: i.did(), Err: err})
			return nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", i.did(), err)
		}
		r.noteUse(i)
		visit(i, e.length)
		return nil
	})
	return cmp.Or(ctx.Err(), err)
}

func (r *importRun) eachEntry(ctx context.Context, source Source, visit func(entry) error) error {
	o := reading{r.cfg.Scope, r.cfg.RSE, r.cfg.Meta, r.cfg.Ignored}
	if sheet, isSheet := source.Reader.(sheetContent); isSheet {
		return o.readSheet(ctx, source.Name, sheet.Sheet, visit)
	}
	return o.readList(source.Name, io.TeeReader(newInterruptible(ctx, source), (*counter)(&r.tally.read)), visit)
}

// counter counts bytes.
type counter atomic.Int64

func (c *counter) Write(b []byte) (int, error) {
	(*atomic.Int64)(c).Add(int64(len(b)))
	return len(b), nil
}
