package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// attempts is how often a request of the load is sent.
const attempts = 60

// connect makes a client that asks a node first and the others where that one does not answer.
func (f *fleet) connect(first int) (*client.Client, error) {
	urls := f.urls()
	first %= len(urls)
	return client.New(client.Config{
		URLs: append(append([]string(nil), urls[first:]...), urls[:first]...), User: user, Password: password, Account: "root", Attempts: attempts,
	})
}

// connectAll makes some clients, each at the next node.
func (f *fleet) connectAll(count int) (clients []*client.Client, err error) {
	for i := range count {
		c, err := f.connect(i)
		if err != nil {
			return nil, err
		}
		clients = append(clients, c)
	}
	return clients, nil
}

// addPlaces adds the scope and the RSEs, unless they are there.
func addPlaces(ctx context.Context, c *client.Client) error {
	if err := c.AddScope(ctx, "root", scope); err != nil && !errors.Is(err, client.ErrConflict) {
		return fmt.Errorf("add scope: %w", err)
	}
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for i := range rseCount {
		err := c.AddRSE(ctx, rseName(i), client.RSESettings{})
		if err == nil || errors.Is(err, client.ErrConflict) {
			err = c.AddProtocol(ctx, rseName(i), client.Protocol{
				Scheme: "davs", Hostname: fmt.Sprintf("se%03d.example.org", i), Port: 443, Prefix: "/atlas/rucio/",
				Impl: "rucio.rse.protocols.gfal.Default", LAN: on, WAN: on,
			})
		}
		if err != nil && !errors.Is(err, client.ErrConflict) {
			return fmt.Errorf("add RSE %s: %w", rseName(i), err)
		}
	}
	return nil
}

// loadDatasets loads the datasets from one to before another with all clients, and returns how long that took.
func loadDatasets(ctx context.Context, clients []*client.Client, from, to int) (time.Duration, error) {
	start := time.Now()
	next := make(chan int)
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error {
		defer close(next)
		for d := from; d < to; d++ {
			select {
			case next <- d:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return nil
	})
	for _, c := range clients {
		group.Go(func() error {
			for d := range next {
				if err := loadDataset(ctx, c, d, client.ErrConflict); err != nil {
					return err
				}
			}
			return nil
		})
	}
	err := group.Wait()
	return time.Since(start), err
}

// loadDataset registers new files at one RSE, and attaches them to a new dataset at a second one. If an earlier run
// may have made some of it, excused is ErrConflict.
func loadDataset(ctx context.Context, c *client.Client, d int, excused error) error {
	files := datasetOf(d)
	first, second := places(d)
	dataset := client.DIDName{Scope: scope, Name: datasetName(d)}
	if err := c.AddDID(ctx, dataset, "DATASET"); err != nil && !errors.Is(err, excused) {
		return fmt.Errorf("add dataset %d: %w", d, err)
	}
	if err := c.AddReplicas(ctx, rseName(second), files); err != nil {
		return fmt.Errorf("register files of dataset %d: %w", d, err)
	}
	attached := make([]client.AttachedFile, len(files))
	for i := range files {
		attached[i] = client.AttachedFile{Scope: scope, Name: files[i].Name, Bytes: &files[i].Bytes, Adler32: files[i].Adler32}
	}
	if err := c.AttachAt(ctx, dataset, rseName(first), attached); err != nil && !errors.Is(err, excused) {
		return fmt.Errorf("attach files to dataset %d: %w", d, err)
	}
	return nil
}
