package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// failover names the measurement of the pause of writes after a fault of the leader. It prints its own table.
const failover = "failover"

type failoverOptions struct {
	Nodes        int             `default:"3" enum:"3,5" help:"Nodes of each cluster: 3 or 5."`
	Trials       int             `default:"20" help:"How often each fault is measured, except stalls."`
	Faults       []string        `default:"kill,proxy,host,freeze,stop,stall" enum:"kill,proxy,host,freeze,stop,stall" help:"Faults of the leader: SIGKILL, SIGKILL behind a TCP proxy, a dead host, SIGSTOP, SIGTERM and a stall of its disk."`
	Stalls       []time.Duration `default:"2s,30s" help:"Lengths of the stall, each measured by itself."`
	StallTrials  int             `default:"5" help:"How often each stall is measured."`
	Timeouts     []time.Duration `default:"30s,100ms" help:"Timeouts of the client, each measured by itself. Three times --round-trip is added."`
	Certificates bool            `help:"Use TLS between the nodes."`
	RoundTrip    time.Duration   `help:"Round-trip time between the nodes. It needs root, ip and nft, as a dead host does."`
}

const (
	// settleTime is the least time of writes before a fault. A random part is added, so that faults meet all phases of
	// the nodes' timers.
	settleTime = time.Second
	// writesAfterFault must succeed to end a trial, because the first may have been committed before the fault.
	writesAfterFault = 10
	writePause       = time.Millisecond
)

// writeAt writes a new item at a node, with one HTTP request. It is safe for concurrent use.
type writeAt func(ctx context.Context, url string) error

func (c *options) measureFailover(ctx context.Context) error {
	systems, left, err := c.systems(ctx) // first, because building etcd needs the network
	if err != nil {
		return err
	}
	o := c.Failover
	leaveOut := func(fault, why string) {
		if i := slices.Index(o.Faults, fault); i >= 0 {
			o.Faults, left = slices.Delete(o.Faults, i, i+1), append(left, "the fault "+fault+" "+why)
		}
	}
	if os.Geteuid() != 0 {
		leaveOut("host", "needs root")
		leaveOut("stall", "needs root")
	}
	if o.RoundTrip > 0 {
		leaveOut("proxy", "cannot have a round trip")
	}
	measure := func() error {
		fmt.Print("| system | fault | client's timeout | longest pause, ms | failed requests |\n|---|---|---|---|---|\n")
		in := comparison{folder: os.Getenv("BENCH_DIR")}
		for _, s := range systems {
			if s.startFailover == nil {
				continue
			}
			for _, fault := range o.Faults {
				if err := in.inFolder(func(folder string) error { return o.printRows(ctx, s, fault, folder) }); err != nil {
					return fmt.Errorf("%s: %s: %w", s.name, fault, err)
				}
			}
		}
		fmt.Printf("\nMedians (lowest to highest) of %d trials, or %d of a stall. Nodes: %d; certificates: %t; added round trip: %s.\n",
			o.Trials, o.StallTrials, o.Nodes, o.Certificates, o.RoundTrip)
		for _, why := range left {
			fmt.Printf("\nLeft out: %s.\n", why)
		}
		return nil
	}
	if o.RoundTrip > 0 || slices.Contains(o.Faults, "host") {
		return asRouter(ctx, o.RoundTrip/2, measure)
	}
	return measure()
}

// printRows measures one fault at a new cluster.
func (o failoverOptions) printRows(ctx context.Context, s system, fault, folder string) error {
	p := placement{failoverOptions: o, proxied: fault == "proxy", onHosts: fault == "host" || o.RoundTrip > 0, onDisks: fault == "stall"}
	n, write, err := s.startFailover(ctx, folder, p)
	if n != nil {
		defer n.stop()
	}
	if err != nil {
		return err
	}
	if p.onDisks {
		return o.printStallRows(ctx, s, n, write)
	}
	for _, timeout := range o.Timeouts {
		w := &plainWriter{write: write, timeout: timeout + 3*o.RoundTrip}
		var pauses []float64
		for range o.Trials {
			pause, err := n.failLeader(ctx, s.leaderGauge, fault, w)
			if err != nil {
				return err
			}
			pauses = append(pauses, 1000*pause.Seconds())
		}
		fmt.Printf("| %s | %s | %s | %s | %d |\n", s.name, fault, w.timeout, spread(pauses), w.failed)
	}
	return nil
}

// failLeader returns the longest pause of a writer at a random follower. It then starts the old leader again.
func (n *nodes) failLeader(ctx context.Context, gauge, fault string, w *plainWriter) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	leader, err := n.awaitLeader(ctx, gauge, w.write)
	if err != nil {
		return 0, err
	}
	pause, err := w.longestPause(ctx, n.randomOther(leader), settleTime+rand.N(settleTime/2), func() error { return n.fail(ctx, leader, fault) })
	return pause, errors.Join(err, n.restart(ctx, leader))
}

// randomOther returns the URL of any node but one.
func (n *nodes) randomOther(node int) string {
	return n.urls[(node+1+rand.N(len(n.urls)-1))%len(n.urls)]
}

// fail causes a fault of a node, which lasts until restart.
func (n *nodes) fail(ctx context.Context, node int, fault string) error {
	p := n.processes[node]
	switch fault {
	case "freeze":
		return p.Pause()
	case "stop":
		_ = p.Stop(syscall.SIGTERM) // etcd exits by the signal
		return nil
	case "host":
		if err := n.hosts[node].enter(ctx, "dark", readyTime); err != nil {
			return err
		}
	}
	_ = p.Stop(os.Kill)
	return nil
}

// restart kills a node, reconnects its host, and starts the node again.
func (n *nodes) restart(ctx context.Context, node int) error {
	p := n.processes[node]
	_ = p.Stop(os.Kill)
	if n.hosts != nil {
		if err := reconnectHosts(ctx); err != nil {
			return err
		}
	}
	again := exec.Command(p.Path, p.Args[1:]...)
	again.Env = p.Env
	p, err := testnode.Start(again, n.logOf(node))
	if err == nil {
		n.processes[node] = p
	}
	return err
}

func (n *nodes) logOf(node int) string {
	return filepath.Join(n.folder, fmt.Sprintf("n%d.log", node+1))
}

// awaitLeader waits until every node accepts a write and exactly one leads, and returns the number of that node.
func (n *nodes) awaitLeader(ctx context.Context, gauge string, write writeAt) (leader int, err error) {
	err = n.await(ctx, func() error {
		leaders := 0
		for i, url := range n.urls {
			if err := write(ctx, url); err != nil {
				return err
			}
			text, err := ask(ctx, http.MethodGet, url+"/metrics", nil)
			if err != nil {
				return err
			}
			if bytes.Contains(text, []byte("\n"+gauge+" 1\n")) {
				leader, leaders = i, leaders+1
			}
		}
		if leaders != 1 {
			return fmt.Errorf("%d nodes lead", leaders)
		}
		return nil
	})
	return leader, err
}

// plainWriter sends one write after another to one node. It repeats none.
type plainWriter struct {
	write   writeAt
	timeout time.Duration
	failed  int
}

// longestPause writes, and causes a fault after a time. It returns the longest time between two successful writes, of
// which the second ended after that time.
func (w *plainWriter) longestPause(ctx context.Context, url string, after time.Duration, fault func() error) (longest time.Duration, err error) {
	caused, last := make(chan error, 1), time.Now()
	due := last.Add(after)
	defer time.AfterFunc(after, func() { caused <- fault() }).Stop()
	for remaining := writesAfterFault; remaining > 0; {
		if ended := timing.Sleep(ctx, writePause); ended != nil {
			return 0, errors.Join(ended, err)
		}
		attempt, cancel := context.WithTimeout(ctx, w.timeout)
		err = w.write(attempt, url)
		cancel()
		if err != nil {
			w.failed++
			continue
		}
		now := time.Now()
		if now.After(due) {
			longest = max(longest, now.Sub(last))
		}
		last = now
		if len(caused) > 0 {
			remaining--
		}
	}
	return longest, <-caused
}
