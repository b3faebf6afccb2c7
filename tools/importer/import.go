package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

const (
	// windowBatches is the size of a window (a group of input lines imported together), as a multiple of
	// Config.Batch. A window's replicas are grouped by RSE, so a larger window gives fuller requests when the
	// input mixes many RSEs. But up to three windows are in memory.
	windowBatches = 20
	// windowBytes bounds the total size of the input lines that are imported together as one window.
	windowBytes = 16 << 20
	// valueBytes estimates the bytes of memory that one metadata value needs in addition to its text.
	valueBytes = 128
	// batchBytes is the maximum size of the items in one request. It matters if file names are long. A server
	// accepts request bodies of up to 64 MiB, but not many such bodies at a time.
	batchBytes = 2 << 20
	// windowsInFlight is the number of windows (groups of input lines) imported concurrently, so that the next one starts
	// while the previous one finishes.
	windowsInFlight  = 2
	knownDatasets    = 100_000
	progressInterval = 200 * time.Millisecond
)

// importRun holds the state of one import or dry run.
type importRun struct {
	cfg          Config
	sources      []Source
	clients      []*client.Client
	next         atomic.Uint32
	requests     *semaphore.Weighted
	destinations *destinations
	// canSetDates is set if the cluster lets this account set the creation times of files.
	canSetDates bool
	// spotChecked counts the bytes of local files that were read within the limit of spotCheckBytes.
	spotChecked atomic.Int64
	// datasets caches the datasets that are known to exist.
	datasets *lru.Cache[client.DIDName, struct{}]
	// resume is the position in the input at which the import starts, so that an interrupted import can continue.
	resume     position
	checkpoint *checkpoint
	tally      tally
	warnings   warningSet
	// dateKinds is the set of each dateKind that the metadata has had.
	dateKinds sync.Map
	// unusedFlags holds the command-line flags that have not affected an item yet.
	unusedFlags []optionalFlag
	naming      *listing.Naming
	// defaultCluster is an in-memory cluster with default settings, used to validate metadata.
	defaultCluster *clusterMirror
	// rehearsal runs the server's checks locally, so that a dry run finds errors without writing anything. It is
	// nil except in a dry run.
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
	if err := r.connect(ctx, maxAttempts); err != nil {
		return Summary{}, err
	}
	defer r.close()
	if err := r.readCluster(ctx); err != nil {
		return Summary{}, err
	}
	return r.run(ctx)
}

func newRun(cfg Config, sources []Source) (*importRun, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	r := &importRun{cfg: cfg, sources: sources, requests: semaphore.NewWeighted(int64(cfg.Clients)), unusedFlags: cfg.listOptionalFlags(), defaultCluster: newClusterMirror(nil)}
	r.warnings.byText = map[string]*warning{}
	r.tally.start, r.tally.refusedTo = time.Now(), cfg.Refused
	r.naming, err = cfg.newNaming()
	if err != nil {
		return nil, err
	}
	if r.checkpoint, err = openCheckpoint(cfg, sources, r.tally.refused.Load); err != nil {
		return nil, err
	}
	r.resume = r.checkpoint.saved.position
	r.tally.refused.Store(r.checkpoint.saved.Refused)
	r.datasets, err = lru.New[client.DIDName, struct{}](knownDatasets)
	return r, err
}

// connect creates the clients, and chooses the account if the configuration names none.
func (r *importRun) connect(ctx context.Context, attempts int) (err error) {
	if r.cfg.Account == "" {
		if r.cfg.Account, err = r.cfg.chooseAccount(ctx, attempts); err != nil {
			return err
		}
	}
	r.clients, err = r.cfg.newClients(attempts)
	return err
}

// readCluster checks the cluster's feature level, fetches its scopes and RSEs, and finds out whether creation times can
// be imported.
func (r *importRun) readCluster(ctx context.Context) (err error) {
	if err := apicheck.RequireLevel(ctx, r.clients[0]); err != nil {
		return err
	}
	if r.destinations, err = readDestinations(ctx, r.clients[0], r.cfg); err != nil {
		return err
	}

	// Only admins may read the cluster status, so a successful read also shows that the account is an admin.
	_, err = r.clients[0].ClusterStatus(ctx)
	r.canSetDates = err == nil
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
	progress.Go(func() { r.reportProgress(watching) })
	err := r.importSources(ctx)
	stop()
	progress.Wait()
	r.reportWarnings()
	if err == nil {
		err = r.checkpoint.finish()
	}
	return r.tally.buildSummary(), err
}

// reportProgress reports the progress until ctx ends.
func (r *importRun) reportProgress(ctx context.Context) {
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for r.cfg.Progress != nil {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			r.cfg.Progress(r.tally.buildSummary())
		}
	}
}

// nextClient returns the client for the next request, in round-robin order.
func (r *importRun) nextClient() *client.Client {
	return r.clients[int(r.next.Add(1))%len(r.clients)]
}

// importSources reads the sources and imports them in windows: groups of items that are batched
// together.
func (r *importRun) importSources(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(windowsInFlight)
	var window []*item
	var running sync.WaitGroup
	size, commonKinds := 0, allKinds
	flush := func() {
		items := window
		window, size = nil, 0
		last := items[len(items)-1]
		end := r.checkpoint.beginWindow(position{last.source, last.number})
		// Unless all lines share a kind of checksum, weighChecksums must see the files of the earlier windows.
		if commonKinds == 0 {
			running.Wait()
		}
		running.Add(1)
		group.Go(func() error {
			defer running.Done()
			if err := r.importWindow(ctx, items); err != nil {
				return err
			}
			return end()
		})
		// A dry run finishes each window (group of input lines) before it reads on. Reading and importing both use
		// r.rehearsal, which is not safe for concurrent use.
		if r.rehearsal != nil {
			running.Wait()
		}
	}
	var failed error
	for n := range r.sources {
		if failed = r.readSource(ctx, n, func(i *item, length int) {
			window, size = append(window, i), size+length+len(i.meta)*valueBytes
			commonKinds &= cmp.Or(i.newKinds(), allKinds)
			if len(window) >= windowBatches*r.cfg.Batch || size >= windowBytes {
				flush()
			}
		}); failed != nil {
			break
		}
	}
	// Import the remaining items, even if a later line has caused an error that stops the import.
	if len(window) > 0 {
		flush()
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return failed
}

// readSource parses and prepares the entries of source number n. It calls visit with each accepted
// item and the length of its line.
func (r *importRun) readSource(ctx context.Context, n int, visit func(i *item, length int)) error {
	name, entries := r.sources[n].Name, 0
	err := r.eachEntry(ctx, n, func(e entry) error {
		entries++
		if ctx.Err() != nil || r.resume.covers(n, e.number) {
			return ctx.Err()
		}
		i, err := e.read()
		// The keys of the first JSON object count as a header.
		if i == nil && err == nil || errors.Is(err, errNoDestination) || entries == 1 && errors.As(err, new(unknownTitles)) {
			return err
		}
		r.tally.lines.Add(1)
		if err != nil {
			r.tally.countRefusal(Refusal{Source: name, Line: e.number, Object: e.object, Err: err})
			return nil
		}
		i.source, i.itemPosition = n, e.itemPosition
		// If the item's path is refused, or a scope or RSE that it needs cannot be created, report the item and
		// continue with the next one.
		if err := r.prepareItem(ctx, i); isItemRefused(err) {
			r.tally.countRefusal(Refusal{Source: name, Line: e.number, Object: e.object, Item: i.formatDID(), Err: err})
			return nil
		} else if err != nil {
			return fmt.Errorf("%s: %w", i.formatDID(), err)
		}
		r.unusedFlags = slices.DeleteFunc(r.unusedFlags, func(flag optionalFlag) bool { return flag.affects(i) })
		visit(i, e.length)
		return nil
	})
	return cmp.Or(ctx.Err(), err)
}

func (r *importRun) eachEntry(ctx context.Context, n int, visit func(entry) error) error {
	source := r.sources[n]
	o := parseOptions{
		Naming: r.naming, scope: r.cfg.Scope, rse: r.cfg.RSE, ignored: r.cfg.Ignored, onlySource: len(r.sources) == 1,
		warn: func(line int, text string) { r.warnOfLine(n, itemPosition{number: line}, text) },
	}
	if sheet, isSheet := source.Reader.(sheetContent); isSheet {
		return o.readSheet(ctx, source.Name, sheet.Sheet, visit)
	}
	return o.readList(source.Name, io.TeeReader(newInterruptible(ctx, source), (*byteCounter)(&r.tally.read)), visit)
}

// byteCounter is a writer that counts the bytes written to it.
type byteCounter atomic.Int64

func (c *byteCounter) Write(b []byte) (int, error) {
	(*atomic.Int64)(c).Add(int64(len(b)))
	return len(b), nil
}
