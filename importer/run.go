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
)

const (
	// windowBatches is how many batches of lines are sorted by RSE together, so that requests are full even if
	// the files of many RSEs alternate.
	windowBatches = 32
	// windowBytes bounds the text of a window's lines, which may be long.
	windowBytes = 16 << 20
	// batchBytes bounds a request with long names. Servers take bodies of 64 MiB, but not many at a time.
	batchBytes = 2 << 20
	// windowsInFlight keeps the next window's requests going while the last one's end.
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
	// dates is set if the import can say when files were made.
	dates bool
	// datasets are some of those that are known to exist.
	datasets *lru.Cache[client.DIDName, struct{}]
	// resume is where the run begins.
	resume     position
	checkpoint *checkpoint
	tally      tally
}

// Run imports all lines of the sources, in constant memory. It reports and counts refused items and
// continues. An error ends the import: a source that cannot be read, a missing scope or RSE, a
// cluster that cannot be reached or has no room for minutes, or the end of ctx. A read of a source
// may outlast ctx; Run does not wait for it. Importing the same lines again is harmless.
func Run(ctx context.Context, cfg Config, sources ...Source) (Summary, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return Summary{}, err
	}
	r := &importRun{cfg: cfg, sources: sources, requests: semaphore.NewWeighted(int64(cfg.Clients))}
	r.tally.start, r.tally.refusedTo = time.Now(), cfg.Refused
	if r.checkpoint, err = openCheckpoint(cfg, sources, r.tally.refused.Load); err != nil {
		return Summary{}, err
	}
	r.resume = r.checkpoint.saved.position
	r.tally.refused.Store(r.checkpoint.saved.Refused)
	if r.checkpoint.resumed && cfg.Resuming != nil {
		cfg.Resuming(sources[r.resume.Source].Name, r.resume.Line+1)
	}
	if r.clients, err = cfg.connect(); err != nil {
		return Summary{}, err
	}
	defer func() {
		for _, c := range r.clients {
			c.Close()
		}
	}()
	if r.datasets, err = lru.New[client.DIDName, struct{}](knownDatasets); err != nil {
		return Summary{}, err
	}
	if r.places, err = findPlaces(ctx, r.clients[0], cfg); err != nil {
		return Summary{}, err
	}
	status, err := r.clients[0].ClusterStatus(ctx) // only admins see it
	r.dates = err == nil && status.FeatureLevel >= datesLevel
	watching, stop := context.WithCancel(ctx)
	var progress sync.WaitGroup
	progress.Go(func() { r.watch(watching) })
	err = r.all(ctx)
	stop()
	progress.Wait()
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

// all reads the sources and imports window after window.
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
		group.Go(func() error {
			if err := r.window(ctx, items); err != nil {
				return err
			}
			return end()
		})
	}
	var failed error
	for n := range r.sources {
		if failed = r.read(ctx, n, func(i *item, length int) {
			window, size = append(window, i), size+length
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
	text := io.TeeReader(newInterruptible(ctx, r.sources[n]), (*counter)(&r.tally.read))
	err := readList(name, text, r.cfg.Ignored, func(e entry) error {
		if ctx.Err() != nil || r.resume.covers(n, e.number) {
			return ctx.Err()
		}
		r.tally.lines.Add(1)
		i, err := e.parse()
		if err != nil {
			r.tally.refuse(Refusal{Source: name, Line: e.number, Object: e.object, Err: err})
			return nil
		}
		i.source, i.itemPosition = n, e.itemPosition
		if err := r.settle(ctx, i); isRefusal(err) || errors.Is(err, errCutPath) { // of a path, or of a new scope or RSE
			r.tally.refuse(Refusal{Source: name, Line: e.number, Object: e.object, Item: i.did(), Err: err})
			return nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", i.did(), err)
		}
		visit(i, e.length)
		return nil
	})
	return cmp.Or(ctx.Err(), err)
}

// settle gives a file its dataset and checks that the places that it names are there.
func (r *importRun) settle(ctx context.Context, i *item) error {
	if len(i.datasets) == 0 && r.cfg.Dataset.Name != "" {
		i.datasets = []client.DIDName{r.cfg.Dataset}
	}
	if r.places == nil { // a preview
		return nil
	}
	if !r.dates {
		i.file.Meta = nil
	}
	if err := r.places.scope(ctx, i.file.Scope); err != nil {
		return err
	}
	for _, d := range i.datasets {
		if err := r.places.scope(ctx, d.Scope); err != nil {
			return err
		}
	}
	for n := range i.replicas {
		deterministic, err := r.places.rse(ctx, i.replicas[n].rse)
		if err != nil {
			return err
		}
		if deterministic && i.replicas[n].listed {
			i.replicas[n].pfn = "" // it follows from the name, and the host may be another here
		}
		if path := i.replicas[n].path; !deterministic && path != "" {
			if i.replicas[n].pfn, err = r.places.pfn(ctx, i.replicas[n].rse, path); err != nil {
				return err
			}
		}
	}
	return nil
}

// counter counts bytes.
type counter atomic.Int64

func (c *counter) Write(b []byte) (int, error) {
	(*atomic.Int64)(c).Add(int64(len(b)))
	return len(b), nil
}
