//go:build !windows

package program

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"hash/adler32"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

const (
	demoScope = "demo"
	// demoGroup is a second account, with a quota.
	demoGroup = "analysis"
	// The demo adds demoRuns datasets, one every demoPause.
	demoRuns  = 200
	demoPause = 15 * time.Second
)

// demo is a small collaboration on a new cluster. Data arrives at NORTH_DISK, and rules copy it to SOUTH_DISK. One rule
// is stuck, because WEST_DISK cannot be written to.
type demo struct {
	*client.Client
	// folder is the parent of the RSEs' storage folders.
	folder string
}

// newDemo populates the cluster with demo data. The RSEs' folders are created below dir.
func (d *devCmd) newDemo(ctx context.Context, dir string) (*demo, error) {
	catalogue, err := client.New(client.Config{URLs: []string{d.nodeURL(0)}, Account: "root", User: d.User, Password: d.Password})
	if err != nil {
		return nil, err
	}
	c := &demo{catalogue, filepath.Join(dir, "storage")}
	if err := c.setUp(ctx); err != nil {
		return nil, fmt.Errorf("--demo: %w", err)
	}
	return c, nil
}

// run adds data and moves files until ctx ends.
func (c *demo) run(ctx context.Context, logger *slog.Logger) error {
	defer c.Close()
	work, err := mover.New(mover.Config{Client: c.Client, Copy: true, Delete: true, Idle: 2 * time.Second, Folders: []string{c.folder}, Logger: logger})
	if err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return work.Run(ctx) })
	group.Go(func() error { return c.addDatasets(ctx) })
	return group.Wait()
}

func (c *demo) setUp(ctx context.Context) error {
	if err := c.AddScope(ctx, "root", demoScope); err != nil {
		return err
	}
	if err := c.AddAccount(ctx, demoGroup, "GROUP", ""); err != nil {
		return err
	}
	for _, rse := range [...]string{"NORTH_DISK", "SOUTH_DISK", "WEST_DISK"} {
		if err := c.addRSE(ctx, rse); err != nil {
			return err
		}
	}
	if err := c.UpdateRSE(ctx, "WEST_DISK", client.RSEUpdate{Writable: new(false)}); err != nil {
		return err
	}
	if err := c.SetAccountLimit(ctx, demoGroup, "NORTH_DISK", 1e7); err != nil {
		return err
	}
	if err := c.addExampleData(ctx); err != nil {
		return err
	}
	return c.addDataset(ctx, "calibration", "WEST_DISK")
}

// exampleData has the path and the body of one POST request per line. Its RSEs have no storage, so they use a scheme
// that the demo's mover does not support.
//
//go:embed dev_demo_examples.txt
var exampleData string

// addExampleData adds the scope, RSEs and DIDs that the examples of the page /docs use.
func (c *demo) addExampleData(ctx context.Context) error {
	for line := range strings.Lines(exampleData) {
		path, body, _ := strings.Cut(line, " ")
		if err := c.Call(ctx, http.MethodPost, strings.Split(path, "/"), json.RawMessage(body), nil); err != nil {
			return err
		}
	}
	return nil
}

func (c *demo) addRSE(ctx context.Context, rse string) error {
	folder, deterministic := filepath.Join(c.folder, rse), false
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	if err := c.AddRSE(ctx, rse, client.RSESettings{Deterministic: &deterministic}); err != nil {
		return err
	}
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	err := c.AddProtocol(ctx, rse, client.Protocol{
		Scheme: "file", Hostname: "localhost", Prefix: folder, Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
	})
	if err != nil {
		return err
	}
	site, _, _ := strings.Cut(rse, "_")
	return errors.Join(c.SetRSEAttribute(ctx, rse, "site", site), c.SetAccountLimit(ctx, "root", rse, 1e9))
}

// addDatasets adds demo datasets at a fixed interval (demoPause), until it has added demoRuns of them or ctx ends.
func (c *demo) addDatasets(ctx context.Context) error {
	pause := time.NewTicker(demoPause)
	defer pause.Stop()
	for run := range demoRuns {
		if err := c.addDataset(ctx, fmt.Sprintf("run%04d", run+1), "SOUTH_DISK"); err != nil && ctx.Err() == nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-pause.C:
		}
	}
	return nil
}

// addDataset writes three files at NORTH_DISK, registers them, and adds a rule for a copy at another RSE.
func (c *demo) addDataset(ctx context.Context, name, copyTo string) error {
	dataset := client.NewDID{Scope: demoScope, Name: name, Type: "DATASET"}
	var files []client.NewFile
	for part := range 3 {
		file := fmt.Sprintf("%s.part%d", name, part+1)
		content := []byte(strings.Repeat(file+"\n", 1000))
		path := filepath.Join(c.folder, "NORTH_DISK", file)
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return err
		}
		files = append(files, client.NewFile{
			Scope: demoScope, Name: file, Bytes: uint64(len(content)), Adler32: fmt.Sprintf("%08x", adler32.Checksum(content)),
			PFN: "file://localhost" + path,
		})
		dataset.Children = append(dataset.Children, client.DIDName{Scope: demoScope, Name: file})
	}
	if err := c.AddReplicas(ctx, "NORTH_DISK", files); err != nil {
		return err
	}
	if err := c.AddDIDs(ctx, []client.NewDID{dataset}); err != nil {
		return err
	}
	_, err := c.AddRules(ctx, []client.DIDName{{Scope: demoScope, Name: name}}, client.NewRule{
		Copies: 1, RSEExpression: copyTo, IgnoreAvailability: true,
	})
	return err
}
