package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

// restart kills a node and stops it in order, and measures reads there, first with empty caches.
func (m *milestone) restart(ctx context.Context, f *fleet, datasets int, read time.Duration) error {
	p, err := f.follower(ctx)
	if err != nil {
		return err
	}
	if m.Recovery, err = p.restart(ctx, syscall.SIGKILL); err != nil {
		return err
	}
	if m.Restart, err = p.restart(ctx, syscall.SIGTERM); err != nil {
		return err
	}
	r, err := f.newReader(ctx)
	if err != nil {
		return err
	}
	defer r.close()
	r.urls, r.least = []string{p.URL()}, coldReads
	for _, into := range []*readReport{&m.Cold, &m.Warm} {
		if *into, err = r.lookups(ctx, datasets); err != nil {
			return err
		}
	}
	r.time, r.least, r.seed = read, 1, 1
	if m.Lookup, err = r.lookups(ctx, datasets); err != nil {
		return err
	}
	m.List, err = r.lists(ctx, datasets)
	return err
}

// follower returns the last node that does not lead, or the only node.
func (f *fleet) follower(ctx context.Context) (*process, error) {
	for _, p := range slices.Backward(f.nodes) {
		m, err := p.metrics(ctx)
		if err != nil || m.value("dapple_raft_is_leader") == 0 {
			return p, err
		}
	}
	return f.nodes[0], nil
}

// restart ends a node and starts it without a page cache. It returns the seconds from the start until it is ready.
func (p *process) restart(ctx context.Context, how syscall.Signal) (float64, error) {
	if err := errors.Join(p.end(how), evict(p.Dir)); err != nil {
		return 0, err
	}
	if err := p.start(); err != nil {
		return 0, err
	}
	took, err := p.awaitReady(ctx)
	return took.Seconds(), err
}

// laterDigest finds where to ask again for a digest that takes longer than a request may.
var laterDigest = regexp.MustCompile(`\?index=\d+`)

// digest has the nodes compute a digest of their states, and waits for that of the first one.
func (f *fleet) digest(ctx context.Context) error {
	r, err := f.newReader(ctx)
	if err != nil {
		return err
	}
	defer r.close()
	query := ""
	return poll(ctx, func() (bool, error) {
		q, err := http.NewRequestWithContext(ctx, http.MethodGet, r.urls[0]+"/cluster/digest"+query, nil)
		if err != nil {
			return false, err
		}
		q.Header.Set("X-Rucio-Auth-Token", r.token)
		answer, err := r.web.Do(q)
		if err != nil {
			return false, err
		}
		defer answer.Body.Close()
		text, err := io.ReadAll(answer.Body)
		if query = string(laterDigest.Find(text)); err == nil && answer.StatusCode != http.StatusOK && query == "" {
			err = fmt.Errorf("%s: %s", answer.Status, text)
		}
		return answer.StatusCode == http.StatusOK, err
	})
}

// joinAndLeave returns the seconds until a node with an empty folder is ready, and removes that node again.
func (f *fleet) joinAndLeave(ctx context.Context, c *client.Client) (seconds float64, err error) {
	p, took, err := f.join(ctx)
	if err != nil {
		return 0, err
	}
	if err := c.RemoveMember(ctx, p.Name, client.MemberChange{Force: true}); err != nil {
		return 0, err
	}
	f.nodes = f.nodes[:len(f.nodes)-1]
	return took.Seconds(), errors.Join(p.end(syscall.SIGKILL), os.RemoveAll(p.Dir))
}

// backUpAndRestore returns the seconds that a backup takes, and a data folder made from it.
func (f *fleet) backUpAndRestore(ctx context.Context) (backup, restore float64, err error) {
	dir := filepath.Join(f.Dir, "backup")
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o700)); err != nil {
		return 0, 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	file := filepath.Join(dir, "catalogue.backup")
	err = timed(&backup, func() error {
		return f.command(ctx, "cluster", "backup", "--url", f.nodes[0].URL(), "--user", user, file)
	})()
	if err != nil {
		return 0, 0, err
	}
	err = timed(&restore, func() error {
		return f.command(ctx, "cluster", "restore", file, "--data-dir", filepath.Join(dir, "node"), "--node-id", "restored")
	})()
	return backup, restore, err
}

// command runs a command of dapple, with as much memory as a node has.
func (f *fleet) command(ctx context.Context, args ...string) error {
	var said strings.Builder
	wrapper, release, err := limitMemory(f.Memory)
	if err == nil {
		line := slices.Concat(wrapper, []string{f.Binary}, args)
		cmd := exec.CommandContext(ctx, line[0], line[1:]...)
		cmd.Env, cmd.Stdout, cmd.Stderr = environ.Dapple("DAPPLE_PASSWORD="+password), &said, &said
		err = cmd.Run()
	}
	if err = errors.Join(err, release()); err != nil {
		return fmt.Errorf("dapple %s: %w: %s", strings.Join(args, " "), err, &said)
	}
	return nil
}
