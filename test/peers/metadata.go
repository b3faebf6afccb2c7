package main

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/httpload"
)

// bulkMeta is register-bulk with 2 KB of metadata per file.
const bulkMeta = "register-bulk-meta"

// metadataObjects returns a different JSON object of 2,000 bytes for each file of a request. It has ten numbers, and
// ten texts of words from a vocabulary of 1,000.
func metadataObjects(series int) [][]byte {
	objects, r := make([][]byte, bulkItems), random(series)
	for i := range objects {
		b := []byte{'{'}
		for key := range 10 {
			b = fmt.Appendf(b, `"app_number%d":%d,"app_text%[1]d":"`, key, 1000+r.IntN(9000))
			for len(b) < (key+1)*200-10 {
				b = fmt.Appendf(b, "%x ", r.Uint32N(1000)*2654435761>>4)
			}
			b = fmt.Appendf(b, `%*s",`, (key+1)*200-2-len(b), "")
		}
		objects[i] = append(b[:len(b)-1], '}')
	}
	return objects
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
	return w.runAs(ctx, c, n, d, "application/json", func(series int) httpload.Generator {
		objects, next := metadataObjects(series), 0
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
