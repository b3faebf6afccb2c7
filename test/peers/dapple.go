package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/tools/bench"
	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

const clusterSize = 3

// usedPerSecond is an upper bound of the files that a workload uses up.
var usedPerSecond = map[string]float64{"delete": 400_000, "rules": 20_000}

// dapple is what this project makes.
func dapple(binary string) system {
	return system{
		name: "dapple",
		runs: []string{
			"register", "register-bulk", bulkUnordered, bulkUsed, bulkMeta, bulkKeys, "rules", "lookup", "lookup-local", "lookup-single", writeRead, lookupLarge,
			"list", "list-binary", "state", "delete", "exists", "mixed", "register-half", routes, queries,
		},
		openCatalogue: openDapple, openSearch: openDappleSearch,
		start: dappleStarter(binary, clusterSize), startSingle: dappleStarter(binary, 1), leaderGauge: "dapple_raft_is_leader",
		startFailover: dappleForFailover(binary),
		measure: func(ctx context.Context, n *nodes, w workload, d time.Duration) (httpload.Result, error) {
			switch w.name {
			case writeRead:
				return measureDapplePairs(ctx, n, w, d)
			case lookupLarge:
				return measureLarge(ctx, n, w, d)
			case "list-binary":
				return measureBinaryList(ctx, n, w, d)
			case bulkMeta, bulkKeys:
				return measureBulkMeta(ctx, n, w, d)
			case bulkUsed:
				return measureBulkUsed(ctx, n, w, d)
			}
			files := int((d + warmup).Seconds() * usedPerSecond[w.name])
			result, err := runBench(ctx, n, w, bench.Config{Clients: w.clients, Duration: d, Warmup: warmup, Files: files})
			if err == nil && files > 0 && result.Seconds < 0.9*d.Seconds() {
				err = fmt.Errorf("%s used up its %d files after %.1f s of %s: raise usedPerSecond", w.name, files, result.Seconds, d)
			}
			return result, err
		},
	}
}

// baseline is another build of Dapple, such as the last release.
func baseline(context.Context) (system, error) {
	binary, err := variable("BASELINE", "other binary of Dapple")
	s := dapple(binary)
	s.name = "baseline"
	return s, err
}

func dappleStarter(binary string, size int) func(context.Context, string) (*nodes, error) {
	return func(ctx context.Context, folder string) (*nodes, error) {
		return startCluster(ctx, size, folder, "/readyz", func(m member) (env, command []string) {
			return dappleCommand(binary, m, nil)
		})
	}
}

// dappleCommand returns the environment and the command line of a member.
func dappleCommand(binary string, m member, flags []string) (env, command []string) {
	node := testnode.Node{Name: m.name, Dir: m.folder, HTTP: m.client, Listen: m.peer, Cluster: m.peers[m.number], Join: m.peers}
	flags = slices.Concat([]string{"--log-level", "warn", "--stop-delay", "0s"}, flags)
	command = slices.Concat([]string{binary}, node.Args(flags...))
	return []string{"DAPPLE_ROOT_USER=bench", "DAPPLE_ROOT_PASSWORD=bench", environ.PlainHTTP}, command
}

// runBench runs one of dapple bench's workloads.
func runBench(ctx context.Context, n *nodes, w workload, cfg bench.Config) (httpload.Result, error) {
	cfg.Targets, cfg.User, cfg.Password = w.targets(n.urls), "bench", "bench"
	cfg.Workload, cfg.Progress = w.name, w.meter.progress
	if w.half || w.local || w.single {
		cfg.Workload, _, _ = strings.Cut(w.name, "-")
	}
	if w.local {
		cfg.Consistency = "local"
	}
	report, err := bench.Run(ctx, cfg)
	if err == nil && w.half {
		cfg.Rate = cmp.Or(report.RequestsPerSecond/2, 1)
		report, err = bench.Run(ctx, cfg)
	}
	return report.Result, err
}
