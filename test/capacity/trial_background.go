package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// disturb slows one follower down, and runs backups, scrapes and the small writes of others, until stop is called.
func (t *trial) disturb(ctx context.Context) (stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	repeat := func(pause time.Duration, work func()) { running.Go(func() { timing.Repeat(ctx, pause, work) }) }
	repeat(400*time.Millisecond, func() {
		_ = t.slow.Running.Process.Signal(syscall.SIGSTOP) // watchMemory reports a node that has ended
		time.Sleep(200 * time.Millisecond)
		_ = t.slow.Running.Process.Signal(syscall.SIGCONT)
	})
	backups := 0
	repeat(time.Second, func() {
		if status, _ := t.send(ctx, t.healthy[backups%2], newRequest("GET /cluster/backup", "")); status == http.StatusOK {
			backups++
			_ = timing.Sleep(ctx, 10*time.Second)
		}
	})
	repeat(5*time.Second, func() {
		for _, p := range t.fleet.nodes {
			t.send(ctx, p, newRequest("GET /metrics", ""))
		}
	})
	writes, longest := 0, time.Duration(0)
	var failure error
	repeat(500*time.Millisecond, func() {
		r, began := newRequest(fmt.Sprint("POST /dids/bob/small", writes), `{"type":"DATASET"}`), time.Now()
		if r.account = "bob"; writes%3 == 0 {
			r = newRequest("POST /transfers/lease", `{"rse_expression":"`+hostileRSE+`"}`)
		}
		if status, text := t.sendPatiently(ctx, t.healthy[writes%2], r); status/100 != 2 && ctx.Err() == nil {
			failure = fmt.Errorf("%s got status %d beside the large requests: %.400s", r.target, status, text)
		}
		writes, longest = writes+1, max(longest, time.Since(began))
	})
	return func() error {
		cancel()
		running.Wait()
		fmt.Printf("beside them: %d backups, and %d small writes and leases, of which the longest took %.1f s\n", backups, writes, longest.Seconds())
		if backups == 0 {
			return errors.Join(failure, errors.New("no backup has succeeded"))
		}
		return failure
	}
}

// compareDigests fails unless all nodes have the same state at one index.
func (t *trial) compareDigests(ctx context.Context) error {
	if status, text := t.sendPatiently(ctx, t.slow, newRequest("GET /scopes?consistency=linearizable", "")); status != http.StatusOK {
		return fmt.Errorf("the slow follower does not catch up: %s", text)
	}
	first, err := t.readDigest(ctx, t.slow, "")
	if err != nil {
		return err
	}
	for _, p := range t.healthy {
		other, err := t.readDigest(ctx, p, fmt.Sprint("?index=", first.Index))
		if err != nil {
			return err
		}
		if other != first || first.Digest == "" {
			return fmt.Errorf("%s has the digest %v, and %s has %v", p.Name, other, t.slow.Name, first)
		}
	}
	return nil
}

func (t *trial) readDigest(ctx context.Context, node *process, query string) (digest stateDigest, err error) {
	err = poll(ctx, func() (bool, error) {
		status, text := t.send(ctx, node, newRequest("GET /cluster/digest"+query, ""))
		if status == http.StatusOK {
			return true, json.Unmarshal([]byte(text), &digest)
		}
		if query = laterDigest.FindString(text); query == "" {
			return false, fmt.Errorf("digest of %s: status %d: %s", node.Name, status, text)
		}
		return false, nil
	})
	return digest, err
}
