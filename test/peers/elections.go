package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// elections names the count of needless elections. It runs two builds of Dapple at the same time, so that other work
// on the machine disturbs both alike.
const elections = "elections"

type electionOptions struct {
	Disturbances []string      `default:"loss,blackout,sync,stall,busy,reset" enum:"loss,blackout,sync,stall,busy,reset" help:"What happens to the healthy leader."`
	Each         time.Duration `default:"5m" help:"Length of each disturbance."`
}

const (
	// disturbancePause is the time between two blackouts, pauses or resets. An election ends within it.
	disturbancePause = 3 * time.Second
	// loopsPerCore endless loops compete with the nodes of a busy cluster.
	loopsPerCore = 8
)

// electionCount is the number of lines in the logs of a cluster that report an election.
type electionCount struct{ won, afterEnd, afterSilence, afterStall int }

func (c *options) measureElections(ctx context.Context) error {
	other, err := baseline(ctx)
	if err != nil {
		return err
	}
	systems, in := []system{dapple(c.Binary), other}, comparison{folder: os.Getenv("BENCH_DIR")}
	return asRouter(ctx, c.Failover.RoundTrip/2, func() error {
		fmt.Print("| disturbance | system | rounds | elections won | begun after ended connections | begun after silence | begun by a stalled leader |\n|---|---|---|---|---|---|---|\n")
		for _, kind := range c.Elections.Disturbances {
			var running sync.WaitGroup
			failures := make([]error, len(systems))
			for i, s := range systems {
				d := disturbance{kind: kind, system: s, rounds: int(c.Elections.Each / disturbancePause)}
				place := d.placement(c.Failover, host(i*hostCount/2))
				running.Go(func() {
					failures[i] = in.inFolder(func(folder string) error { return d.printRow(ctx, folder, place) })
				})
			}
			running.Wait()
			if err := errors.Join(failures...); err != nil {
				return fmt.Errorf("%s: %w", kind, err)
			}
		}
		return nil
	})
}

// disturbance is one kind of trouble for one system.
type disturbance struct {
	kind   string
	system system
	rounds int
}

func (d disturbance) placement(o failoverOptions, first host) placement {
	p := placement{failoverOptions: o, proxied: d.kind == "reset", onHosts: d.kind != "reset", firstHost: first, logsElections: true}
	p.onDisks = d.kind == "stall"
	if d.kind == "sync" { // every 20th sync of a thread takes 700 ms
		p.wrapper = []string{
			"strace", "-D", "-f", "--seccomp-bpf", "-o", os.DevNull, "-e", "trace=fdatasync", "-e", "inject=fdatasync:delay_exit=700ms:when=20+20",
		}
	}
	return p
}

// printRow disturbs a new cluster, and prints how many elections follow.
func (d disturbance) printRow(ctx context.Context, folder string, p placement) error {
	n, write, err := d.system.startFailover(ctx, folder, p)
	if n != nil {
		defer n.stop()
	}
	if err != nil {
		return err
	}
	before, err := n.countElections()
	if err != nil {
		return err
	}
	if before.won == 0 {
		return errors.New("the logs do not show the first election, so they would show no other")
	}
	if d.kind == "busy" || d.kind == "reset" {
		if err := n.starve(ctx); err != nil {
			return err
		}
	}
	for round := range d.rounds {
		if err := d.runRound(ctx, n, write, round); err != nil {
			return err
		}
	}
	after, err := n.countElections()
	if err != nil {
		return err
	}
	fmt.Printf("| %s | %s | %d | %d | %d | %d | %d |\n", d.kind, d.system.name, d.rounds,
		after.won-before.won, after.afterEnd-before.afterEnd, after.afterSilence-before.afterSilence, after.afterStall-before.afterStall)
	return nil
}

// runRound disturbs the leader once. A client writes during every second round, and the others have only heartbeats.
// A stall shows only in a write, so the client writes during all of them.
func (d disturbance) runRound(ctx context.Context, n *nodes, write writeAt, round int) error {
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	rest, end := context.WithTimeout(ctx, disturbancePause)
	leader, err := n.awaitLeader(ctx, d.system.leaderGauge, write)
	var writer sync.WaitGroup
	defer writer.Wait()
	defer end()
	if err != nil {
		return err
	}
	if round%2 == 0 || d.kind == "stall" {
		writer.Go(func() {
			timing.Repeat(rest, 50*time.Millisecond, func() { _ = write(rest, n.urls[leader]) }) // only elections count
		})
	}
	time.Sleep(rand.N(settleTime / 2)) // to meet all phases of the heartbeats
	if err := d.strike(ctx, n, leader, time.Duration(200+round%3*100)*time.Millisecond); err != nil {
		return err
	}
	<-rest.Done()
	return nil
}

func (d disturbance) strike(ctx context.Context, n *nodes, leader int, length time.Duration) (err error) {
	switch d.kind {
	case "loss":
		for _, h := range n.hosts {
			err = errors.Join(err, h.enter(ctx, "lossy", disturbancePause-settleTime/2))
		}
	case "blackout":
		return n.hosts[leader].enter(ctx, "dark", length)
	case "stall": // of 0.6, 1.4 or 2.2 s
		return n.stallAll(ctx, 8*length-time.Second)
	case "busy":
		p := n.processes[leader].Process
		err = p.Signal(syscall.SIGSTOP)
		time.Sleep(length)
		return errors.Join(err, p.Signal(syscall.SIGCONT))
	case "reset":
		for _, p := range n.proxies {
			p.Reset()
		}
	}
	return err
}

// starve makes the nodes compete with endless loops until stop. All get a low priority, to spare other programs.
func (n *nodes) starve(ctx context.Context) error {
	for range loopsPerCore * runtime.NumCPU() {
		if err := n.launch("loop", nil, "sh", "-c", `while kill -0 $PPID; do :; done`); err != nil {
			return err
		}
	}
	for _, p := range slices.Backward(n.processes) {
		if err := runScript(ctx, fmt.Sprintf("renice 19 -p $(ls /proc/%d/task)", p.Process.Pid)); err != nil {
			return err
		}
	}
	return nil
}

func (n *nodes) countElections() (count electionCount, err error) {
	for i := range n.urls {
		log, err := os.ReadFile(n.logOf(i))
		if err != nil {
			return count, err
		}
		count.won += bytes.Count(log, []byte("election won"))
		count.afterEnd += bytes.Count(log, []byte("the leader's process is gone"))
		count.afterSilence += bytes.Count(log, []byte("the leader's host is silent"))
		count.afterStall += bytes.Count(log, []byte("the disk of this leader has stalled"))
	}
	return count, nil
}
