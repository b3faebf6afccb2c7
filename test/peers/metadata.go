package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// These workloads are register-bulk with metadata: 2 KB in 20 keys, or 1.8 KB in 61 keys.
const (
	bulkMeta = "register-bulk-meta"
	bulkKeys = "register-bulk-keys"
)

func hasMetadata(w workload) bool { return w.name == bulkMeta || w.name == bulkKeys }

// metadataObjects returns a different JSON object for each file of a request.
func metadataObjects(w workload, series int) [][]byte {
	appendFields := appendLongTexts
	if w.name == bulkKeys {
		appendFields = appendShortKeys
	}
	objects, r := make([][]byte, bulkItems), random(series)
	for i := range objects {
		b := appendFields([]byte{'{'}, r)
		objects[i] = append(b[:len(b)-1], '}')
	}
	return objects
}

// appendLongTexts appends ten numbers, and ten texts of words from a vocabulary of 1,000.
func appendLongTexts(b []byte, r *rand.Rand) []byte {
	for key := range 10 {
		b = fmt.Appendf(b, `"app_number%d":%d,"app_text%[1]d":"`, key, 1000+r.IntN(9000))
		for len(b) < (key+1)*200-10 {
			b = fmt.Appendf(b, "%x ", r.Uint32N(1000)*2654435761>>4)
		}
		b = fmt.Appendf(b, `%*s",`, (key+1)*200-2-len(b), "")
	}
	return b
}

// appendShortKeys appends 61 readings and settings, as an instrument's header has them. The keys are not in order.
func appendShortKeys(b []byte, r *rand.Rand) []byte {
	parts := []string{"telescope", "detector", "ambient", "calibration"}
	for key := range 61 {
		part := parts[key%len(parts)]
		if key%3 == 0 {
			b = fmt.Appendf(b, `"%s_setting%d":"mode-%d",`, part, key, r.IntN(20))
		} else {
			b = fmt.Appendf(b, `"%s_reading%d":%.3f,`, part, key, r.Float64()*1000)
		}
	}
	return b
}

// awaitBackfill returns when a new cluster has built its indexes. It begins after ten seconds, and reads all that is stored by then.
func awaitBackfill(ctx context.Context, c *client.Client) error {
	for {
		status, err := c.ClusterStatus(ctx)
		if err != nil {
			return err
		}
		if status.IndexedPercent == nil {
			return nil
		}
		if err := timing.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

func measureBulkMeta(ctx context.Context, n *nodes, w workload, d time.Duration) (httpload.Result, error) {
	c, err := connect(n)
	if err != nil {
		return httpload.Result{}, err
	}
	defer c.Close()
	if err := c.AddRSE(ctx, "BENCH_0001", client.RSESettings{}); err != nil {
		return httpload.Result{}, err
	}
	if err := c.AddScope(ctx, "root", "bench"); err != nil {
		return httpload.Result{}, err
	}
	if err := awaitBackfill(ctx, c); err != nil {
		return httpload.Result{}, err
	}
	return w.runAs(ctx, c, n, d, "application/json", func(series int) httpload.Generator {
		objects, next := metadataObjects(w, series), 0
		return func(r *httpload.Request) bool {
			r.Set(http.MethodPost, bulkItems, 0, "/replicas")
			b := append(r.Body, `{"rse":"BENCH_0001","files":[`...)
			for _, object := range objects {
				b = appendName(append(b, `{"scope":"bench","name":"`...), series+1, next)
				b = append(append(append(b, `","bytes":1048576,"adler32":"0cc737eb","meta":`...), object...), "},"...)
				next++
			}
			r.Body = append(b[:len(b)-1], "]}"...)
			return true
		}
	})
}
