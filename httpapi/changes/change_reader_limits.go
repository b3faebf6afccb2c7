package changes

import (
	"cmp"
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/settings"
)

// feedRetry is the Retry-After delay for a client that is refused because the change feed has too many readers. It
// is long because readers stay connected for a long time.
const feedRetry = 10 * time.Second

// The names of the change feed's limits, which label refusals in metrics.
const (
	limitFeeds     limits.Limit = "changes"       // maximum number of readers of the change feed on this node
	limitFeedShare limits.Limit = "changes_share" // maximum number of readers of the change feed per account
)

// Limits bounds the requests that follow the change feed. A zero field takes its default.
type Limits struct {
	Readers           int           `name:"changes-readers" default:"64" help:"Maximum number of readers of GET /changes on this node; others get 503."`
	ReadersPerAccount int           `name:"changes-readers-per-account" help:"Maximum number of readers of GET /changes per account; 0 is a quarter of --changes-readers, at least 2."`
	Heartbeat         time.Duration `name:"changes-heartbeat" default:"10s" help:"Time between heartbeats of GET /changes."`
}

// Feeds tracks and limits the requests that read the change feed.
type Feeds struct {
	reader  state.Reader
	limits  Limits
	shares  limits.Pool     // counts and limits the readers of the change feed per account
	permits limits.Pool     // limits how many readers may read from the store concurrently
	ctx     context.Context // is canceled when the HTTP server shuts down
	stop    context.CancelFunc
	sent    prometheus.Counter
	recent  sharedWindow
	// readers is len(open), readable without holding mu.
	readers atomic.Int64

	mu   sync.Mutex
	open map[*feedReader]*limits.Hold
}

// NewFeeds returns the change feed of a node. It fails if the node has one already.
func NewFeeds(shared *edge.Shared, cfg Limits) (*Feeds, error) {
	settings.SetDefaults(&cfg)
	cfg.ReadersPerAccount = cmp.Or(cfg.ReadersPerAccount, max(2, cfg.Readers/4))

	ctx, stop := context.WithCancel(context.Background())
	f := &Feeds{
		reader: shared.Reader(), limits: cfg, ctx: ctx, stop: stop, open: map[*feedReader]*limits.Hold{},
		shares:  limits.Pool{Share: int64(cfg.ReadersPerAccount)},
		permits: limits.Pool{Share: 1, Total: int64(max(2, runtime.GOMAXPROCS(0)-1))},
		sent: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "dapple_changes_events_sent_total", Help: "Events of the change feed sent to readers.",
		}),
	}

	shared.Metrics.AddLimits(limitFeeds, limitFeedShare)
	return f, shared.Registry().Register(f)
}

// Stop ends the responses of all readers. Call it when the HTTP server shuts down.
func (f *Feeds) Stop() { f.stop() }

// admitReader registers a reader, or returns an limits.Error if the node or the account has too many.
func (f *Feeds) admitReader(r *feedReader) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if most := f.limits.Readers; len(f.open) >= most {
		return limits.OverLimit(limitFeeds, feedRetry, "%d readers follow the changes on this node already (--changes-readers)", most)
	}
	place, err := f.shares.TryTake(r.req.Issuer(), 1)
	if err != nil {
		return limits.OverShare(limitFeedShare, feedRetry, "%d readers of the account follow the changes on this node already (--changes-readers-per-account)", f.shares.Share)
	}
	f.open[r] = &place
	f.readers.Add(1)
	return nil
}

func (f *Feeds) removeReader(r *feedReader) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.open[r].Release()
	delete(f.open, r)
	if f.readers.Add(-1) == 0 {
		f.recent.dropWindow()
	}
}

// slowestPosition returns the number of clients that read the change feed, and the revision that the slowest of
// them has reached. Without readers, it returns the argument newest as the position.
func (f *Feeds) slowestPosition(newest uint64) (readers int, position uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	position = newest
	for r := range f.open {
		position = min(position, r.since.Load())
	}
	return len(f.open), position
}

var (
	feedReaders = prometheus.NewDesc("dapple_changes_readers", "Requests that read the change feed.", nil, nil)
	feedLag     = prometheus.NewDesc("dapple_changes_lag_revisions", "Revisions by which the slowest reader of the change feed lags.", nil, nil)
	feedOldest  = prometheus.NewDesc("dapple_changes_oldest_revision", "Revision up to which the change feed has been trimmed.", nil, nil)
	feedBytes   = prometheus.NewDesc("dapple_changes_bytes", "Size of the change feed before compression.", nil, nil)
)

// Describe implements prometheus.Collector.
func (f *Feeds) Describe(out chan<- *prometheus.Desc) {
	for _, d := range [...]*prometheus.Desc{feedReaders, feedLag, feedOldest, feedBytes, f.sent.Desc()} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (f *Feeds) Collect(out chan<- prometheus.Metric) {
	f.sent.Collect(out)
	if err := f.collectGauges(out); err != nil {
		out <- prometheus.NewInvalidMetric(feedBytes, err)
	}
}

func (f *Feeds) collectGauges(out chan<- prometheus.Metric) error {
	v, err := f.reader.View()
	if err != nil {
		return err
	}
	defer v.Close()
	newest, _, err := kv.Clock(v)
	if err != nil {
		return err
	}
	feed, err := changes.GetFeed(v)
	if err != nil {
		return err
	}
	size, err := changes.FeedBytes(v)
	if err != nil {
		return err
	}
	readers, position := f.slowestPosition(newest)
	for _, m := range [...]struct {
		desc  *prometheus.Desc
		value float64
	}{
		{feedReaders, float64(readers)}, {feedLag, float64(newest - position)}, {feedOldest, float64(feed.Through)}, {feedBytes, float64(size)},
	} {
		out <- prometheus.MustNewConstMetric(m.desc, prometheus.GaugeValue, m.value)
	}
	return nil
}
