package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/internal/process/timing"
)

// slowest names the measurement of the slowest requests. It prints its own table.
const slowest = "slowest"

const (
	slowestFiles = 1_000_000 // loaded first, for the reads and the scans
	// singlesPerSecond is the rate of single writes, and also that of single reads.
	singlesPerSecond = 500
	singleClients    = 32 // of each kind; PostgreSQL accepts 100 connections by default
	// Batches of etcdBulk files fill the log and the store, so that snapshots and compactions come within minutes.
	batchesPerSecond = 50
	batchClients     = 4
	scanEvery        = 15 * time.Second
	watchEvery       = 2 * time.Second
)

// steadyLogBytes makes Dapple take a snapshot after about 10,000 small entries, as etcd does by default. With its own
// default, the log would be truncated for the first time after the run.
const steadyLogBytes = "8388608"

// The series of the names that are written. Those that are loaded first are of the series seeded.
const singleSeries, batchSeries = 1, 2

// steadyTarget is a system that is prepared for slowest.
type steadyTarget struct {
	// connect returns a new client with a number. Its connections stay open until ctx ends.
	connect func(ctx context.Context, number int) (steadyClient, error)
	// marks returns, by the name of some background work, a value that changes when that work is done.
	marks func(ctx context.Context) (map[string]string, error)
}

// steadyClient sends one request at a time. Each method fails unless the response is the expected one.
type steadyClient interface {
	write(ctx context.Context, series, first, count int) error
	// read looks up a file of the series seeded.
	read(ctx context.Context, i int) error
	// scan lets the server examine all files, for a short response.
	scan(ctx context.Context) error
}

// stream is a number of requests that are planned to start at equal intervals. Without an interval, all are due at once.
type stream struct {
	clients, requests int
	interval          time.Duration
	send              func(ctx context.Context, c steadyClient, i int) error
	// latencies count from the planned start, so a stall also counts for the requests that had to wait for a client.
	latencies []time.Duration
}

// runStreams connects all clients, and then sends every request of the streams, however late.
func (t steadyTarget) runStreams(ctx context.Context, streams ...*stream) error {
	group, ctx := errgroup.WithContext(ctx)
	var start time.Time
	var senders []func() error
	for _, s := range streams {
		s.latencies = make([]time.Duration, s.requests)
		var taken atomic.Int64
		for number := range s.clients {
			c, err := t.connect(ctx, number)
			if err != nil {
				return errors.Join(err, group.Wait())
			}
			senders = append(senders, func() error { return s.sendDue(ctx, c, start, &taken) })
		}
	}
	start = time.Now()
	for _, send := range senders {
		group.Go(send)
	}
	return group.Wait()
}

// sendDue sends the next request that no other client has taken, until none is left.
func (s *stream) sendDue(ctx context.Context, c steadyClient, start time.Time, taken *atomic.Int64) error {
	for i := int(taken.Add(1) - 1); i < s.requests; i = int(taken.Add(1) - 1) {
		planned := start.Add(time.Duration(i) * s.interval)
		if err := timing.Sleep(ctx, time.Until(planned)); err != nil {
			return err
		}
		if err := s.send(ctx, c, i); err != nil {
			return err
		}
		s.latencies[i] = time.Since(planned)
	}
	return nil
}

// watch counts in how many of its intervals each kind of background work was done, until stop is closed.
func (t steadyTarget) watch(ctx context.Context, stop <-chan struct{}, seen map[string]int) error {
	var before map[string]string
	for running := true; ; {
		now, err := t.marks(ctx)
		if err != nil {
			return err
		}
		for name, mark := range before {
			count := seen[name]
			if now[name] != mark {
				count++
			}
			seen[name] = count // also 0, so that the table shows work that was never seen
		}
		if before = now; !running {
			return nil
		}
		select {
		case <-stop:
			running = false
		case <-time.After(watchEvery):
		}
	}
}

// measure loads files, and then measures for d. It returns the figures of a row, and adds the background work to seen.
func (t steadyTarget) measure(ctx context.Context, files int, d time.Duration, seen map[string]int) (figures []float64, _ error) {
	batches := func(series int) func(context.Context, steadyClient, int) error {
		return func(ctx context.Context, c steadyClient, i int) error {
			return c.write(ctx, series, i*etcdBulk, etcdBulk)
		}
	}
	if err := t.runStreams(ctx, &stream{clients: batchClients, requests: (files + etcdBulk - 1) / etcdBulk, send: batches(seeded)}); err != nil {
		return nil, fmt.Errorf("load: %w", err)
	}
	every := func(interval time.Duration, clients int, send func(context.Context, steadyClient, int) error) *stream {
		return &stream{clients: clients, requests: int((d + interval - 1) / interval), interval: interval, send: send}
	}
	writes := every(time.Second/singlesPerSecond, singleClients, func(ctx context.Context, c steadyClient, i int) error { return c.write(ctx, singleSeries, i, 1) })
	reads := every(time.Second/singlesPerSecond, singleClients, func(ctx context.Context, c steadyClient, i int) error { return c.read(ctx, random(i).IntN(files)) })
	scans := every(scanEvery, 1, func(ctx context.Context, c steadyClient, _ int) error { return c.scan(ctx) })
	group, ctx := errgroup.WithContext(ctx)
	stop := make(chan struct{})
	group.Go(func() error { return t.watch(ctx, stop, seen) })
	group.Go(func() error {
		defer close(stop)
		return t.runStreams(ctx, writes, reads, scans, every(time.Second/batchesPerSecond, batchClients, batches(batchSeries)))
	})
	if err := group.Wait(); err != nil {
		return nil, err
	}
	for _, s := range []*stream{writes, reads} {
		slices.Sort(s.latencies)
		figures = append(figures, perMille(s.latencies, 500), perMille(s.latencies, 999), perMille(s.latencies, 1000))
	}
	return append(figures, slices.Max(scans.latencies).Seconds()*1000), nil
}

// slowestRow collects the figures of one system.
type slowestRow struct {
	rounds [][]float64
	seen   map[string]int
}

func (r *slowestRow) cells() (cells []string) {
	for column := range r.rounds[0] {
		var values []float64
		for _, figures := range r.rounds {
			values = append(values, figures[column])
		}
		cells = append(cells, spread(values))
	}
	var work []string
	for _, name := range slices.Sorted(maps.Keys(r.seen)) {
		work = append(work, fmt.Sprintf("%s: %d", name, r.seen[name]))
	}
	return append(cells, strings.Join(work, ", "))
}

// measureSlowest lets the systems take turns, and prints a row for each.
func (c *options) measureSlowest(ctx context.Context) error {
	if c.Files < 1 || c.Rounds < 1 || c.Steady <= 0 {
		return fmt.Errorf("%s needs at least one file and one round, and a positive --steady", slowest)
	}
	systems, left, err := c.systems(ctx)
	if err != nil {
		return err
	}
	var failed []error
	rows := make([]slowestRow, len(systems))
	for round := 1; round <= c.Rounds && ctx.Err() == nil; round++ {
		for i, s := range systems {
			fmt.Fprintf(os.Stderr, "round %d of %d: %s\n", round, c.Rounds, s.name)
			if err := c.addSlowestRound(ctx, s, &rows[i]); err != nil {
				failed = append(failed, fmt.Errorf("%s %s: %w", s.name, slowest, err))
			}
		}
	}
	var b strings.Builder
	columns := []string{"ms", "write, p50", "p99.9", "slowest", "read, p50", "p99.9", "slowest", "slowest scan", "background work seen, in all rounds"}
	appendRow(&b, columns)
	appendRow(&b, slices.Repeat([]string{"---"}, len(columns)))
	for i, s := range systems {
		if len(rows[i].rounds) > 0 {
			appendRow(&b, append([]string{s.name}, rows[i].cells()...))
		}
	}
	fmt.Printf("%s\nRounds: %d; medians (lowest to highest). A measurement: %s.\n", &b, c.Rounds, c.Steady)
	for _, why := range left {
		fmt.Printf("\nLeft out: %s.\n", why)
	}
	return errors.Join(append(failed, ctx.Err())...)
}

func (c *options) addSlowestRound(ctx context.Context, s system, row *slowestRow) error {
	if s.open == nil {
		return nil
	}
	if s.startSteady != nil {
		s.start = s.startSteady
	}
	if row.seen == nil {
		row.seen = map[string]int{}
	}
	return (&comparison{folder: os.Getenv("BENCH_DIR")}).inFolder(func(folder string) error {
		n, err := s.startFor(ctx, workload{}, folder)
		if n != nil {
			defer n.stop()
		}
		if err != nil {
			return err
		}
		target, err := s.open(ctx, n)
		if err != nil {
			return err
		}
		figures, err := target.measure(ctx, min(c.Files, slowestFiles), c.Steady, row.seen)
		if err != nil {
			return err
		}
		row.rounds = append(row.rounds, figures)
		return nil
	})
}
