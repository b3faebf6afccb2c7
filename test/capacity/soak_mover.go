package main

import (
	"context"
	"errors"
	"fmt"
	"hash/adler32"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

const (
	sourceRSE, targetRSE = "SOURCE", "TARGET"
	movedFiles           = 20 // of each dataset
)

// soakMover is a process of `dapple mover` with two RSEs in folders, and the user whose files it moves.
type soakMover struct {
	fleet *fleet
	c     *client.Client
	dir   string
	cmd   *exec.Cmd
	moved int
}

// startMover adds the RSEs, unless they are there, and starts the process.
func startMover(ctx context.Context, f *fleet, c *client.Client) (*soakMover, error) {
	dir, err := filepath.Abs(filepath.Join(f.Dir, "storage"))
	if err != nil {
		return nil, err
	}
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for _, rse := range []string{sourceRSE, targetRSE} {
		err := c.AddRSE(ctx, rse, client.RSESettings{})
		if errors.Is(err, client.ErrConflict) {
			continue
		}
		folder := filepath.Join(dir, rse)
		err = errors.Join(
			err, os.MkdirAll(filepath.Join(folder, scope), 0o755),
			c.SetRSEAttribute(ctx, rse, "lfn2pfn_algorithm", "identity"), c.SetAccountLimit(ctx, "root", rse, -1),
			c.AddProtocol(ctx, rse, client.Protocol{Scheme: "file", Hostname: "localhost", Prefix: folder, Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on}),
		)
		if err != nil {
			return nil, err
		}
	}
	m := &soakMover{fleet: f, c: c, dir: dir}
	if err := m.start(); err != nil {
		return nil, err
	}
	return m, nil
}

func (m *soakMover) start() error {
	log, err := os.OpenFile(filepath.Join(m.fleet.Dir, "mover.log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer log.Close()
	m.cmd = exec.Command(m.fleet.Binary, "mover", "--url", strings.Join(m.fleet.urls(), ","), "--user", user,
		"--rses", sourceRSE+"|"+targetRSE, "--folder", m.dir, "--storage-hosts", "localhost")
	m.cmd.Env, m.cmd.Stdout, m.cmd.Stderr = environ.Dapple("DAPPLE_PASSWORD="+password), log, log
	return m.cmd.Start()
}

func (m *soakMover) stop() error {
	late := time.AfterFunc(patience, func() { _ = m.cmd.Process.Signal(syscall.SIGQUIT) })
	defer late.Stop()
	if err := errors.Join(m.cmd.Process.Signal(syscall.SIGTERM), m.cmd.Wait()); err != nil {
		return fmt.Errorf("the mover: %w; its log is in %s", err, m.fleet.Dir)
	}
	return nil
}

// step takes a dataset through its life: it is uploaded and copied, and deleted at one RSE after the other.
func (m *soakMover) step(ctx context.Context) error {
	dataset := client.DIDName{Scope: scope, Name: fmt.Sprint("moved.", time.Now().UnixNano())}
	files, err := m.upload(ctx, dataset)
	if err != nil {
		return err
	}
	rules := map[string]string{}
	for _, rse := range []string{sourceRSE, targetRSE} {
		if rules[rse], err = protect(ctx, m.c, dataset, client.NewRule{Copies: 1, RSEExpression: rse, PurgeReplicas: true}); err != nil {
			return fmt.Errorf("rule for %s at %s: %w", dataset.Name, rse, err)
		}
	}
	for _, rse := range []string{sourceRSE, targetRSE} {
		if err := m.checkWhole(rse, files); err != nil {
			return err
		}
		if err := m.c.UpdateRule(ctx, rules[rse], client.RuleUpdate{Lifetime: new(time.Duration)}); err != nil {
			return err
		}
		if err := m.awaitGone(ctx, rse, files); err != nil {
			return fmt.Errorf("deletion of %s at %s: %w", dataset.Name, rse, err)
		}
	}
	m.moved += len(files)
	return m.c.SetLifetime(ctx, dataset, new(time.Duration))
}

func (m *soakMover) path(rse, name string) string { return filepath.Join(m.dir, rse, scope, name) }

// upload makes a dataset of files at the source. Each has its name as its content.
func (m *soakMover) upload(ctx context.Context, dataset client.DIDName) ([]client.AttachedFile, error) {
	files := make([]client.AttachedFile, movedFiles)
	for i := range files {
		name := fmt.Sprint(dataset.Name, ".", i)
		files[i] = client.AttachedFile{Scope: scope, Name: name, Bytes: new(uint64(len(name))), Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(name)))}
		if err := os.WriteFile(m.path(sourceRSE, name), []byte(name), 0o644); err != nil {
			return nil, err
		}
	}
	return files, errors.Join(m.c.AddDID(ctx, dataset, "DATASET"), m.c.AttachAt(ctx, dataset, sourceRSE, files))
}

func (m *soakMover) checkWhole(rse string, files []client.AttachedFile) error {
	for _, f := range files {
		if content, err := os.ReadFile(m.path(rse, f.Name)); string(content) != f.Name {
			return errors.Join(fmt.Errorf("a rule keeps %s at %s, and the storage has %q", f.Name, rse, content), err)
		}
	}
	return nil
}

// awaitGone waits until neither the storage nor the catalogue has the files.
func (m *soakMover) awaitGone(ctx context.Context, rse string, files []client.AttachedFile) error {
	return poll(ctx, func() (bool, error) {
		for _, f := range files {
			if _, err := os.Stat(m.path(rse, f.Name)); !errors.Is(err, fs.ErrNotExist) {
				return false, err
			}
		}
		left, err := replicasAt(ctx, m.c, rse)
		return left == 0, err
	})
}
