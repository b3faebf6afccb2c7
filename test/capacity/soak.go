package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/test/compat"
)

const soakNodes = 3

// soakServe and soakSettings make all that a cluster keeps for a while reach its bound within minutes. What grows after
// that is a leak.
var (
	soakServe    = []string{"--stop-delay=0", "--min-free-disk=0", "--cache-bytes=33554432", "--changes-max-bytes=8388608", "--log-bytes=4194304", "--idempotency-window=5m"}
	soakSettings = map[string]string{"history": "1m", "resurrect-window": "1m", "promote-after": "0s"}
)

// soakCmd keeps a cluster at work under faults.
type soakCmd struct {
	common
	Duration time.Duration `default:"10m" help:"How long faults come and go."`
	Seed     uint64        `help:"Seed of the faults. 0 takes the time."`
	Files    int           `default:"500000" help:"Files in the catalogue, at two RSEs each."`
	Pace     time.Duration `default:"1s" help:"Time in which the oldest 1000 files make way for new ones, and a user registers 50 single files."`
	Every    time.Duration `default:"30s" help:"Time from one fault to the next."`
	Upgrade  bool          `help:"Begin with the previous release, and upgrade it."`
	Spare    bool          `default:"true" negatable:"" help:"Never end the first node, so that a leak shows in its memory."`
}

// soakRun is a slice of a soak.
type soakRun struct {
	cmd     *soakCmd
	fleet   *fleet
	clients soakClients
	churned atomic.Int64 // datasets in this round
	rand    *rand.Rand
	report  soakReport
	user    soakUser
	mover   *soakMover
}

// Run soaks for one slice. In a folder where an earlier slice has ended in order, it goes on with that cluster.
func (c *soakCmd) Run(ctx context.Context) (err error) {
	if c.Files < datasetFiles {
		return fmt.Errorf("--files must be at least %d", datasetFiles)
	}
	if c.Pace < time.Millisecond {
		return errors.New("--pace must be at least 1ms")
	}
	if c.Seed == 0 {
		c.Seed = uint64(time.Now().Unix())
	}
	r := &soakRun{cmd: c, rand: rand.New(rand.NewPCG(c.Seed, 0))}
	if err := r.resume(); err != nil {
		return err
	}
	r.report.Seeds = append(r.report.Seeds, c.Seed)
	if err := r.start(ctx); err != nil {
		return err
	}
	err = errors.Join(r.work(ctx), r.fleet.stop())
	if err == nil {
		err = r.checkFolders(ctx)
	}
	if err == nil {
		err = writeReport(r.progress(), r.report)
	}
	if err = errors.Join(err, r.report.checkLevel()); err != nil {
		r.report.Failure = err.Error()
	}
	fmt.Printf("\n%s\nreport: %s\n", r.report.table(), c.JSON)
	return errors.Join(err, writeReport(c.JSON, r.report))
}

// progress is the file that has the report of the slices so far. It exists only between them.
func (r *soakRun) progress() string { return filepath.Join(r.cmd.Dir, "progress.json") }

// resume reads where the last slice has ended, if there was one.
func (r *soakRun) resume() error {
	err := readReportFile(r.progress(), &r.report)
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if left, _ := os.ReadDir(r.cmd.Dir); len(left) > 0 {
		return fmt.Errorf("the last slice in %s has failed or was interrupted: take another folder", r.cmd.Dir)
	}
	return nil
}

// start starts the cluster, with the program of the previous release if it is new and is to be upgraded.
func (r *soakRun) start(ctx context.Context) (err error) {
	c := r.cmd.common
	c.Serve = slices.Concat(soakServe, c.Serve)
	if r.cmd.Upgrade && r.report.Next == 0 {
		if _, c.release, err = compat.Release(ctx, compat.Previous); err != nil {
			return err
		}
	}
	r.fleet, err = startFleet(ctx, c, soakNodes)
	return err
}

// work fills the catalogue, keeps it changing while faults come and go, and checks what is left.
func (r *soakRun) work(ctx context.Context) error {
	if err := errors.Join(os.RemoveAll(r.progress()), r.clients.renew(r.fleet)); err != nil {
		return err
	}
	if err := r.fill(ctx); err != nil {
		return fmt.Errorf("filling the catalogue: %w", err)
	}
	group, working := errgroup.WithContext(ctx)
	stop := make(chan struct{})
	repeat := func(what string, pace time.Duration, do func(context.Context) error) {
		group.Go(func() error { return during(what, every(working, pace, stop, do)) })
	}
	r.user.begin(&r.clients)
	repeat("churn", r.cmd.Pace, r.churn)
	repeat("single requests", r.cmd.Pace/50, r.user.step)
	group.Go(func() (err error) {
		defer close(stop)
		if err := r.upgrade(working); err != nil {
			return during("upgrade", err)
		}
		if r.mover, err = startMover(working, r.fleet, r.clients.at(0)); err != nil {
			return during("starting the mover", err)
		}
		repeat("moving files", r.cmd.Pace, r.mover.step)
		return r.disturb(working)
	})
	err := group.Wait()
	if r.mover != nil {
		r.report.Moved += r.mover.moved
		err = errors.Join(err, r.mover.stop())
	}
	if err != nil {
		return err
	}
	return during("last check", errors.Join(r.user.end(ctx), r.checkAll(ctx), r.fleet.compareDigests(ctx)))
}

// checkFolders recounts the state of each node, which must be stopped.
func (r *soakRun) checkFolders(ctx context.Context) error {
	for _, p := range r.fleet.nodes {
		if err := r.fleet.command(ctx, "cluster", "verify", "--invariants", p.Dir); err != nil {
			return err
		}
	}
	return nil
}

// every does something at least once, and then at a pace until stop is closed. What has begun is finished, within patience.
func every(ctx context.Context, pace time.Duration, stop <-chan struct{}, do func(context.Context) error) error {
	ticker := time.NewTicker(pace)
	defer ticker.Stop()
	for {
		if err := patiently(ctx, do); err != nil {
			return err
		}
		select {
		case <-stop:
			return nil
		default:
			<-ticker.C
		}
	}
}

func patiently(ctx context.Context, do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return do(ctx)
}

// during says in an error when it happened, so that it can be found in the logs of the nodes.
func during(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s, %s: %w", time.Now().UTC().Format(time.TimeOnly), what, err)
}

// pause waits, unless the context ends.
func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
