package main

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/bench"
	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// bulkUsed is register-bulk in a catalogue in use: each RSE has entries in its trash.
const bulkUsed = "register-bulk-used"

const usedRSEs, usedEntries = 10, 100

func measureBulkUsed(ctx context.Context, n *nodes, w workload, d time.Duration) (httpload.Result, error) {
	c, err := connect(n)
	if err != nil {
		return httpload.Result{}, err
	}
	defer c.Close()
	for i := range usedRSEs {
		rse := fmt.Sprintf("BENCH_%04d", i) // as dapple bench names them
		if err := addUsedRSE(ctx, c, n.urls[0], rse); err != nil {
			return httpload.Result{}, fmt.Errorf("fill the trash of %s: %w", rse, err)
		}
	}
	w.name = "register-bulk"
	return runBench(ctx, n, w, bench.Config{Clients: w.clients, Duration: d, Warmup: warmup, RSEs: usedRSEs})
}

// addUsedRSE adds an RSE, and makes trash entries for quarantined files there, as a mover does.
func addUsedRSE(ctx context.Context, c *client.Client, url, rse string) error {
	if err := c.AddRSE(ctx, rse, client.RSESettings{}); err != nil {
		return err
	}
	var paths []string
	for i := range usedEntries {
		paths = append(paths, fmt.Sprint("dark/", i))
	}
	if err := c.Quarantine(ctx, rse, paths); err != nil {
		return err
	}
	for _, path := range paths {
		body := fmt.Appendf(nil, `{"rse":%q,"path":%q,"bytes":1048576,"mover_time":%d}`, rse, path, time.Now().UnixMicro())
		text, err := askAs(ctx, c.Token(), http.MethodPost, url+"/trash/add", body)
		if err != nil {
			return err
		}
		if err := containing(`"trash_path"`)(text); err != nil {
			return err
		}
	}
	return nil
}
