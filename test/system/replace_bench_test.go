package system

import (
	"context"
	"fmt"
	"net/http"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	api "github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// BenchmarkRefusedReplace sends replacements that are too large to a restarted node with 256 MiB. It reports the
// longest time that a write of another account has waited meanwhile.
func BenchmarkRefusedReplace(b *testing.B) {
	for _, shape := range []struct{ files, copies, meta int }{{10_000, 10, 0}, {2000, 2, 50_000}} {
		b.Run(fmt.Sprintf("files=%d,copies=%d,meta=%d", shape.files, shape.copies, shape.meta), func(b *testing.B) {
			c := testcluster.Start(b, 1, func(cfg *node.Config) {
				cfg.MemoryLimit, cfg.CacheBytes = 256<<20, 32<<20
				was := debug.SetMemoryLimit(cfg.HeapLimit())
				b.Cleanup(func() { debug.SetMemoryLimit(was) })
			})
			items := replaceableFiles(b, c, shape.files, shape.copies, shape.meta)
			c.StopNode(0)
			c.StartNode(0)
			c.WaitReady()
			other := clientOf(b, c, "other")
			for _, sender := range []string{"app", "root"} {
				from := clientOf(b, c, sender)
				b.Run(sender+",all", func(b *testing.B) {
					measureWait(b, other, func() error { return from.AddReplicas(b.Context(), "R0", items) })
				})
				b.Run(sender+",report", func(b *testing.B) {
					measureWait(b, other, func() error {
						_, err := from.AddReplicasReporting(b.Context(), "R0", items)
						return err
					})
				})
			}
		})
	}
}

func clientOf(b *testing.B, c *testcluster.Cluster, account string) *api.Client {
	b.Helper()
	one, err := api.New(api.Config{URLs: c.URLs(), User: testcluster.User, Password: testcluster.Password, Account: account})
	require.NoError(b, err)
	b.Cleanup(one.Close)
	return one
}

// replaceableFiles registers files of the application app at R0, R1 and so on. It returns the items that replace them at R0.
func replaceableFiles(b *testing.B, c *testcluster.Cluster, files, copies, meta int) []api.NewFile {
	b.Helper()
	ctx, root := b.Context(), clientOf(b, c, "root")
	for _, name := range []string{"app", "other"} {
		require.NoError(b, root.AddAccount(ctx, name, "SERVICE", ""))
		require.NoError(b, root.AddIdentity(ctx, name, api.Identity{Type: "USERPASS", Identity: testcluster.User, Email: "a@example.org"}, testcluster.Password))
		require.NoError(b, root.AddScope(ctx, name, name))
	}
	for i := range copies {
		require.NoError(b, root.AddRSE(ctx, fmt.Sprint("R", i), api.RSESettings{}))
		require.NoError(b, root.SetRSEAttribute(ctx, fmt.Sprint("R", i), "application_accounts", "app"))
	}
	items, text := make([]api.NewFile, files), strings.Repeat("x", meta)
	for i := range items {
		items[i] = api.NewFile{Scope: "app", Name: fmt.Sprintf("run/%06d.dat", i), Bytes: 1, MD5: fmt.Sprintf("%032x", i)}
		if meta > 0 {
			items[i].Meta = map[string]any{"own": text}
		}
	}
	for part := range slices.Chunk(items, 100) {
		versions, err := root.AddReplicasVersioned(ctx, "R0", part)
		require.NoError(b, err)
		for i := range part {
			part[i].Meta = nil
		}
		for i := 1; i < copies; i++ {
			require.NoError(b, root.AddReplicas(ctx, fmt.Sprint("R", i), part))
		}
		for i := range part {
			part[i].Bytes, part[i].Replace, part[i].IfVersion = 2, true, versions[i]
		}
	}
	return items
}

// measureWait sends a request that gets 413, while another account writes without a pause.
func measureWait(b *testing.B, other *api.Client, send func() error) {
	b.Helper()
	write := func(ctx context.Context) error {
		return other.Call(ctx, http.MethodPost, []string{"dids", "other", fmt.Sprint(time.Now().UnixNano())}, map[string]any{"type": "DATASET"}, nil)
	}
	require.NoError(b, write(b.Context())) // it logs in
	var longest time.Duration
	before := processorTime(b)
	for b.Loop() {
		refusal := make(chan error, 1)
		go func() { refusal <- send() }()
		for len(refusal) == 0 {
			began := time.Now()
			require.NoError(b, write(b.Context()))
			longest = max(longest, time.Since(began))
		}
		var refused *api.Error
		require.ErrorAs(b, <-refusal, &refused)
		require.Equal(b, http.StatusRequestEntityTooLarge, refused.Status, refused)
	}
	b.ReportMetric(longest.Seconds(), "s-waited")
	b.ReportMetric((processorTime(b)-before).Seconds()/float64(b.N), "cpu-s/op")
}

// processorTime returns the CPU time of the node and its clients. On a busy machine, it says more than the wait.
func processorTime(b *testing.B) time.Duration {
	b.Helper()
	var used syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
