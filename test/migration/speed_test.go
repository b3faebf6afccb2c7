package migration

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrucio"
)

// BenchmarkSource measures how fast files are read from Rucio as a copy does it, with metadata and replicas.
func BenchmarkSource(b *testing.B) {
	rucio := testrucio.Start(b, 2)
	api := connect(b, client.Config{URLs: []string{rucio.URL}, User: testrucio.User, Password: testrucio.Password})
	prepare(b, api)
	for name, source := range map[string]*client.Client{
		"API": api, "database": connect(b, openDatabase(b, rucio.Database).ClientConfig()),
	} {
		b.Run(name, func(b *testing.B) {
			read := 0
			for b.Loop() {
				read += readAll(b, source)
			}
			b.ReportMetric(float64(read)/b.Elapsed().Seconds(), "files/s")
		})
	}
}

// readAll reads all files of the scope, four batches at a time, and returns their number.
func readAll(b *testing.B, source *client.Client) (read int) {
	b.Helper()
	g, ctx := errgroup.WithContext(b.Context())
	g.SetLimit(4)
	var batch []client.DIDName
	send := func() {
		some := batch
		batch = nil
		g.Go(func() error { return readBatch(ctx, source, some) })
	}
	for file, err := range source.SearchDIDs(ctx, client.DIDSearch{Scope: scope, Type: "file"}) {
		require.NoError(b, err)
		read++
		if batch = append(batch, did(file.Name)); len(batch) == 1000 {
			send()
		}
	}
	send()
	require.NoError(b, g.Wait())
	return read
}

func readBatch(ctx context.Context, source *client.Client, files []client.DIDName) error {
	if len(files) == 0 {
		return nil
	}
	for _, err := range source.MetadataOfMany(ctx, files, client.FixedMetadata) {
		if err != nil {
			return err
		}
	}
	for _, err := range source.ListReplicas(ctx, client.ReplicaQuery{DIDs: files, AllStates: true, IgnoreAvailability: true, OnlyOwn: true}) {
		if err != nil {
			return err
		}
	}
	return nil
}
