package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// writeRead is the workload in which one client without cookies writes at a node, and reads that write at the next.
const writeRead = "write-read"

// pair writes item i at one node, and reads it at another. It fails if the read misses the write.
type pair func(writer, reader string, i int) error

// runPairs warms up, and then measures pairs for d. A pair counts as one request.
func (w workload) runPairs(urls []string, d time.Duration, do pair) (httpload.Result, error) {
	var times []float64
	total := 0.0
	from := time.Now().Add(min(warmup, d))
	for i := 0; len(times) == 0 || time.Since(from) < d; i++ {
		measured := !time.Now().Before(from)
		if measured {
			w.meter.progress("run", 0)
		}
		began := time.Now()
		if err := do(urls[i%len(urls)], urls[(i+1)%len(urls)], i); err != nil {
			return httpload.Result{}, err
		}
		if measured {
			ms := 1000 * time.Since(began).Seconds()
			times, total = append(times, ms), total+ms
		}
	}
	slices.Sort(times)
	mean := total / float64(len(times))
	return httpload.Result{Requests: int64(len(times)), RequestsPerSecond: 1000 / mean, Mean: mean, P99: times[len(times)*99/100]}, nil
}

// measureDapplePairs registers files, and lists the replicas of each.
func measureDapplePairs(ctx context.Context, n *nodes, w workload, d time.Duration) (httpload.Result, error) {
	c, err := connect(n)
	if err != nil {
		return httpload.Result{}, err
	}
	defer c.Close()
	if err := loadLarge(ctx, c, 0); err != nil {
		return httpload.Result{}, err
	}
	return w.runPairs(n.urls, d, func(writer, reader string, i int) error {
		name := string(appendName(nil, 1, i))
		body := fmt.Appendf(nil, `{"rse":%q,"files":[{"scope":"bench","name":%q,"bytes":1048576,"adler32":"0cc737eb"}]}`, largeRSE(0), name)
		if _, err := askAs(ctx, c.Token(), http.MethodPost, writer+"/replicas", body); err != nil {
			return err
		}
		text, err := askAs(ctx, c.Token(), http.MethodGet, reader+"/replicas/bench/"+name, nil)
		if err != nil {
			return err
		}
		return containing(largeRSE(0))(text)
	})
}

// etcdPair puts a key and gets it.
func etcdPair(ctx context.Context) pair {
	return func(writer, reader string, i int) error {
		if _, err := ask(ctx, http.MethodPost, writer+etcdPut, appendPut(nil, 1, i)); err != nil {
			return err
		}
		text, err := ask(ctx, http.MethodPost, reader+etcdRange, append(appendKey([]byte(`{"key":`), 1, i), '}'))
		if err != nil {
			return err
		}
		return containing(`"kvs":[`)(text)
	}
}
