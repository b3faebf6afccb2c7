package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// stallSkew is the longest time between the beginnings of a stall that all nodes share.
const stallSkew = 150 * time.Millisecond

// printStallRows measures each length of a stall, with one client at a follower and one at the leader.
func (o failoverOptions) printStallRows(ctx context.Context, s system, n *nodes, write writeAt) error {
	for _, length := range o.Stalls {
		for _, timeout := range o.Timeouts {
			timeout += 3 * o.RoundTrip
			writers := [2]plainWriter{{write: write, timeout: timeout}, {write: write, timeout: timeout}}
			var pauses [2][]float64
			for range o.StallTrials {
				atFollower, atLeader, err := n.stallLeader(ctx, s.leaderGauge, length, &writers[0], &writers[1])
				if err != nil {
					return err
				}
				pauses[0], pauses[1] = append(pauses[0], 1000*atFollower.Seconds()), append(pauses[1], 1000*atLeader.Seconds())
			}
			for i, where := range []string{"a follower", "the stalled node"} {
				fmt.Printf("| %s | stall of %s, at %s | %s | %s | %d |\n", s.name, length, where, timeout, spread(pauses[i]), writers[i].failed)
			}
		}
	}
	return nil
}

// stallLeader freezes the leader's disk, and then restarts that node. The client at a follower writes throughout the
// stall. The one at the leader stops once its writes have resumed, because a node may exit during a long stall.
func (n *nodes) stallLeader(ctx context.Context, gauge string, length time.Duration, near, own *plainWriter) (atFollower, atLeader time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, readyTime+length)
	defer cancel()
	leader, err := n.awaitLeader(ctx, gauge, own.write)
	if err != nil {
		return 0, 0, err
	}
	after, disk := settleTime+rand.N(settleTime/2), n.disks[leader]
	freeze, resumed := sync.OnceValue(disk.Freeze), make(chan struct{})
	var ownErr error
	go func() {
		defer close(resumed)
		atLeader, ownErr = own.longestPause(ctx, n.urls[leader], after, freeze)
	}()
	atFollower, err = near.longestPause(ctx, n.randomOther(leader), after, func() error {
		return errors.Join(freeze(), timing.Sleep(ctx, length), disk.Thaw())
	})
	select {
	case <-resumed:
	case <-n.processes[leader].Exited:
	}
	err = errors.Join(err, disk.Thaw(), n.restart(ctx, leader))
	<-resumed
	return atFollower, atLeader, errors.Join(err, ownErr)
}

// stallAll freezes the disks of all nodes for the same time, each after a random delay.
func (n *nodes) stallAll(ctx context.Context, length time.Duration) error {
	var stalls sync.WaitGroup
	failures := make([]error, len(n.disks))
	for i, disk := range n.disks {
		stalls.Go(func() {
			time.Sleep(rand.N(stallSkew))
			failures[i] = errors.Join(disk.Freeze(), timing.Sleep(ctx, length), disk.Thaw())
		})
	}
	stalls.Wait()
	return errors.Join(failures...)
}
