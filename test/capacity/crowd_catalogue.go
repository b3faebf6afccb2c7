package main

import (
	"context"
	"fmt"
	"strconv"
	"syscall"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	crowdAccounts = 20
	crowdRSEs     = 800
	// The crowds list datasets of so many files.
	smallDataset, mediumDataset, largeDataset = 6000, 9999, 30_000
)

// setUp fills the catalogue, logs the accounts in, makes a certificate, and stops the node.
func (c *crowd) setUp(ctx context.Context) error {
	f := c.node.fleet
	names := make([]string, crowdAccounts)
	for i := range names {
		names[i] = fmt.Sprint("user", i)
	}
	callers, err := f.addAccounts(ctx, names...)
	if err != nil {
		return err
	}
	for _, name := range names {
		c.tokens = append(c.tokens, callers[name].token)
	}

	root, err := f.connect(0)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := addCrowdRSEs(ctx, root); err != nil {
		return err
	}
	for _, files := range []int{smallDataset, mediumDataset, largeDataset} {
		if err := addCrowdDataset(ctx, root, files); err != nil {
			return err
		}
	}

	if c.certificate, err = newLoopbackCertificate(c.Dir); err != nil {
		return err
	}
	return c.node.end(syscall.SIGTERM)
}

func addCrowdRSEs(ctx context.Context, root *client.Client) error {
	if err := addPlaces(ctx, root); err != nil {
		return err
	}
	var adding errgroup.Group
	adding.SetLimit(16)
	for i := rseCount; i < crowdRSEs-1; i++ { // addAccounts has added one too
		adding.Go(func() error { return root.AddRSE(ctx, rseName(i), client.RSESettings{}) })
	}
	return adding.Wait()
}

// addCrowdDataset adds a dataset whose name is the number of its files.
func addCrowdDataset(ctx context.Context, root *client.Client, count int) error {
	dataset := client.DIDName{Scope: scope, Name: strconv.Itoa(count)}
	if err := root.AddDID(ctx, dataset, "DATASET"); err != nil {
		return err
	}
	for first := 0; first < count; first += datasetFiles {
		var attached []client.AttachedFile
		for _, file := range datasetOf(first / datasetFiles)[:min(datasetFiles, count-first)] {
			attached = append(attached, client.AttachedFile{Scope: scope, Name: file.Name, Bytes: &file.Bytes, Adler32: file.Adler32})
		}
		if err := root.AttachAt(ctx, dataset, rseName(0), attached); err != nil {
			return fmt.Errorf("attach files to dataset %s: %w", dataset.Name, err)
		}
	}
	return nil
}
