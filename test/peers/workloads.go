package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

const (
	warmup     = 2 * time.Second
	known      = 10000 // rows that reads find
	bulkItems  = 1000
	etcdBulk   = 128 // etcd's default limit of a transaction
	rucioFiles = 10000
)

// bulkUnordered is register-bulk with names that begin like UUIDs or hashes.
const bulkUnordered = "register-bulk-unordered"

// workload is one row of the table. Its name is that of dapple bench's workload, with a suffix if half, local or single is set.
type workload struct {
	name    string
	title   string
	clients int
	oneNode bool // all clients ask one follower
	local   bool // reads ask no other node, whatever the default of the system is
	single  bool // one server instead of a cluster
	half    bool // at half of the rate that a closed loop came to just before
	metric  metric
	files   int           // of lookupLarge
	idle    time.Duration // for which the servers must be idle after its load
	warming time.Duration // of the caches, in addition to warmup
	meter   *meter        // of the measurement in progress
}

// metric is what a row shows of a result.
type metric struct {
	unit string
	less bool // is better
	of   func(httpload.Result) float64
}

func requestsPerSecond() metric {
	return metric{unit: "requests/s", of: func(r httpload.Result) float64 { return r.RequestsPerSecond }}
}

func itemsPerSecond() metric {
	return metric{unit: "items/s", of: func(r httpload.Result) float64 { return r.ItemsPerSecond }}
}

func median() metric {
	return metric{unit: "ms p50", less: true, of: func(r httpload.Result) float64 { return r.P50 }}
}

func average() metric {
	return metric{unit: "ms mean", less: true, of: func(r httpload.Result) float64 { return r.Mean }}
}

func tail() metric {
	return metric{unit: "ms p99", less: true, of: func(r httpload.Result) float64 { return r.P99 }}
}

// allWorkloads returns the rows of the table in their order.
func allWorkloads() []workload {
	return []workload{
		{name: "register", title: "single write", clients: 64, metric: requestsPerSecond()},
		{name: "register-bulk", title: "bulk write", clients: 8, metric: itemsPerSecond()},
		{name: bulkUnordered, title: "the same with unordered names", clients: 8, metric: itemsPerSecond()},
		{name: bulkUsed, title: "bulk write at RSEs whose trash has entries", clients: 8, metric: itemsPerSecond()},
		{name: bulkMeta, title: "bulk write with 2 KB of metadata per file", clients: 8, metric: itemsPerSecond()},
		{name: bulkKeys, title: "bulk write with 61 short keys per file", clients: 8, metric: itemsPerSecond()},
		{name: "rules", title: "a rule for one file that has its copy", clients: 64, metric: requestsPerSecond()},
		{name: "lookup", title: "single read at the default level, one follower", clients: 64, oneNode: true, metric: requestsPerSecond()},
		{name: "lookup-local", title: "single read that may be stale, one follower", clients: 64, oneNode: true, local: true, metric: requestsPerSecond()},
		{name: "lookup-single", title: "single read at a single server", clients: 64, single: true, metric: requestsPerSecond()},
		{name: writeRead, title: "write at one node, read at the next", clients: 1, metric: average()},
		{
			name: lookupLarge, title: "single read at real size, one follower", clients: 64, oneNode: true, metric: requestsPerSecond(),
			idle: compactionPause, warming: time.Minute,
		},
		{name: "list", title: "10,000 files in one response", clients: 1, oneNode: true, metric: median()},
		{name: "list-binary", title: "the same in Dapple's binary format", clients: 1, oneNode: true, metric: median(), idle: time.Second},
		{name: "state", title: "changes of state", clients: 8, metric: itemsPerSecond()},
		{name: "delete", title: "deletion", clients: 8, metric: itemsPerSecond()},
		{name: "exists", title: "existence of 1,000 files", clients: 8, metric: itemsPerSecond()},
		{name: "mixed", title: "80 % lookup, 15 % list of 100, 5 % register", clients: 64, metric: requestsPerSecond()},
		{name: "register-half", title: "single write at half of its rate", clients: 64, half: true, metric: tail()},
	}
}

// chosenWorkloads returns those that are named, or else all but lookupLarge, whose load takes minutes.
func chosenWorkloads(names []string) ([]workload, error) {
	all := allWorkloads()
	if len(names) == 0 {
		return slices.DeleteFunc(all, func(w workload) bool { return w.name == lookupLarge }), nil
	}
	return choose(all, names, func(w workload) string { return w.name })
}

// choose returns the named workloads, or all if names is empty.
func choose[W any](all []W, names []string, nameOf func(W) string) ([]W, error) {
	if len(names) == 0 {
		return all, nil
	}

	var there []string
	for _, w := range all {
		there = append(there, nameOf(w))
	}

	var chosen []W
	for _, name := range names {
		i := slices.Index(there, name)
		if i < 0 {
			return nil, fmt.Errorf("no workload %q: there are %s", name, strings.Join(there, ", "))
		}
		chosen = append(chosen, all[i])
	}
	return chosen, nil
}
