package bench

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

const (
	setupBatch   = 1000             // files per request while creating the benchmark's initial data
	setupClients = 4                // concurrent requests while creating the benchmark's initial data
	settleTime   = 30 * time.Second // timeout for all benchmarked nodes to have the data that setup has created
)

// setUp creates the scope, RSEs, files and datasets that the workload needs, and waits until every target has them.
func (p *plan) setUp(ctx context.Context, progress func(float64)) error {
	c, err := p.newClient(p.Targets)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := p.addScopeAndRSEs(ctx, c); err != nil {
		return err
	}
	if err := p.addFiles(ctx, c, progress); err != nil {
		return err
	}
	if err := p.addDatasets(ctx, c, progress); err != nil {
		return err
	}
	if err := p.awaitTargets(ctx, c); err != nil {
		return err
	}
	if p.workload.dappleOnly {
		return p.checkDappleRoute(ctx, c)
	}
	return nil
}

func (p *plan) newClient(targets []string) (*client.Client, error) {
	return client.New(client.Config{URLs: targets, User: p.User, Password: p.Password, Token: p.Token, Account: p.Account, TLS: p.TLS})
}

// ignoreConflict returns nil for the error that an item already exists, and other errors unchanged.
func ignoreConflict(err error) error {
	if errors.Is(err, client.ErrConflict) {
		return nil
	}
	return err
}

func (p *plan) addScopeAndRSEs(ctx context.Context, c *client.Client) error {
	if err := ignoreConflict(c.AddScope(ctx, p.Account, scope)); err != nil {
		return fmt.Errorf("add scope %s: %w", scope, err)
	}
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for i := range p.RSEs {
		rse := string(appendRSE(nil, i))
		if err := ignoreConflict(c.AddRSE(ctx, rse, client.RSESettings{})); err != nil {
			return fmt.Errorf("add RSE %s: %w", rse, err)
		}
		err := c.AddProtocol(ctx, rse, client.Protocol{
			Scheme: "davs", Hostname: fmt.Sprintf("se%d.example.org", i), Port: 443, Prefix: "/bench/",
			Impl: "rucio.rse.protocols.gfal.Default", LAN: on, WAN: on,
		})
		if ignoreConflict(err) != nil {
			return fmt.Errorf("add protocol to %s: %w", rse, err)
		}
		if p.workload.needsQuota {
			if err := c.SetAccountLimit(ctx, p.Account, rse, -1); err != nil {
				return fmt.Errorf("give %s room at %s: %w", p.Account, rse, err)
			}
		}
	}
	return nil
}

// addFiles registers the files chunk by chunk, each with as many replicas as the workload needs.
func (p *plan) addFiles(ctx context.Context, c *client.Client, progress func(float64)) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(setupClients)
	for first := 0; first < p.Files && ctx.Err() == nil; first += p.chunkSize() {
		progress(float64(first) / float64(p.Files))
		group.Go(func() error {
			var files []client.NewFile
			for i := first; i < min(first+p.chunkSize(), p.Files); i++ {
				files = append(files, client.NewFile{Scope: scope, Name: string(appendName(nil, p.run, 0, i)), Bytes: 1 << 20, Adler32: "0cc737eb"})
			}
			for copied := range p.workload.replicas {
				if err := c.AddReplicas(ctx, string(appendRSE(nil, p.rseOf(first, copied))), files); err != nil {
					return fmt.Errorf("register files: %w", err)
				}
			}
			return nil
		})
	}
	return group.Wait()
}

// addDatasets creates the datasets, each from consecutive files.
func (p *plan) addDatasets(ctx context.Context, c *client.Client, progress func(float64)) error {
	size := p.datasetSize()
	if size == 0 {
		return nil
	}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(setupClients)
	for n := 0; n < p.Files/size && ctx.Err() == nil; n++ {
		progress(float64(n*size) / float64(p.Files))
		group.Go(func() error { return p.addDataset(ctx, c, n, size) })
	}
	return group.Wait()
}

func (p *plan) addDataset(ctx context.Context, c *client.Client, n, size int) error {
	dataset := client.DIDName{Scope: scope, Name: string(appendDataset(nil, p.run, n))}
	if err := ignoreConflict(c.AddDID(ctx, dataset, "DATASET")); err != nil {
		return fmt.Errorf("add dataset: %w", err)
	}
	for first := 0; first < size; first += setupBatch {
		var files []client.DIDName
		for i := first; i < min(first+setupBatch, size); i++ {
			files = append(files, client.DIDName{Scope: scope, Name: string(appendName(nil, p.run, 0, n*size+i))})
		}
		if err := c.Attach(ctx, dataset, files); err != nil {
			return fmt.Errorf("attach files: %w", err)
		}
	}
	return nil
}

// markerDID returns the DID that the benchmark adds last when it creates its initial data. A node that has this DID
// has all of that data.
func (p *plan) markerDID() client.DIDName {
	return client.DIDName{Scope: scope, Name: p.run + ".ready"}
}

// awaitTargets adds a final marker dataset, and waits until every target node has it. The load clients may read from
// any node, and must find all of setup's data there.
func (p *plan) awaitTargets(ctx context.Context, c *client.Client) error {
	if err := ignoreConflict(c.AddDID(ctx, p.markerDID(), "DATASET")); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	for _, target := range p.Targets {
		if err := p.awaitMarker(ctx, target); err != nil {
			return fmt.Errorf("%s has not got what was set up: %w", target, err)
		}
	}
	return nil
}

func (p *plan) awaitMarker(ctx context.Context, target string) error {
	c, err := p.newClient([]string{target})
	if err != nil {
		return err
	}
	defer c.Close()
	for {
		_, err := c.GetDID(ctx, p.markerDID())
		if !errors.Is(err, client.ErrNotFound) {
			return err
		}
		if timing.Sleep(ctx, 50*time.Millisecond) != nil {
			return err
		}
	}
}

// checkDappleRoute returns a clear error if the server lacks POST /replicas/exists, which only Dapple has.
func (p *plan) checkDappleRoute(ctx context.Context, c *client.Client) error {
	for _, err := range c.Exists(ctx, []client.DIDName{p.markerDID()}, "") {
		if answer, ok := errors.AsType[*client.Error](err); ok && (answer.Status == http.StatusNotFound || answer.Status == http.StatusMethodNotAllowed) {
			return fmt.Errorf("the server has no POST %s, which is Dapple's own: workload %s cannot be run against it", existsPath, p.Workload)
		}
		return err
	}
	return nil
}
