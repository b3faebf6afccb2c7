package console

import (
	"context"
	"encoding/json"
	"time"

	"github.com/dapple-catalogue/dapple/console/load"
)

// Watch samples the node's load until the context ends, so that charts can show the recent past.
func (c *Console) Watch(ctx context.Context) {
	ticker := time.NewTicker(load.Interval)
	defer ticker.Stop()
	for {
		c.load.Add(c.loadNow(ctx).Samples[0])
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// loadNow returns a sample of the current load.
func (c *Console) loadNow(ctx context.Context) load.Samples {
	families, _ := c.Load.Gather() // metrics that cannot be collected are omitted, as in /metrics
	return load.Read(families, c.FollowerLag(ctx))
}

// sendSamples responds with a sample of the node's current load. Unless the query has the parameter "now", the
// samples of the last hour or day precede it.
func sendSamples(p *page) error {
	now := p.console.loadNow(p.ctx())
	switch {
	case p.Query("now") != "":
	case p.Query("span") == "day":
		now.Samples = append(p.console.load.Day(), now.Samples...)
	default:
		now.Samples = append(p.console.load.Hour(), now.Samples...)
	}
	p.w.Header().Set("Content-Type", "application/json")
	return json.NewEncoder(p.w).Encode(now)
}
