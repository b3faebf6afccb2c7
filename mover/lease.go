package mover

import (
	"context"
	"net/http"
	"time"

	"github.com/google/uuid"

	"github.com/dapple-catalogue/dapple/client"
)

func (m *Mover) lease(ctx context.Context, limit int, except []string) client.Lease {
	return client.Lease{
		RSEExpression: without(m.cfg.RSEExpression, except), Limit: limit, Seconds: int(m.cfg.Lease.Seconds()), Greedy: m.cfg.Greedy, Mover: m.abilities(ctx),
	}
}

// askForJobs leases jobs of a kind, "transfers" or "deletions". A lease may be granted although its answer is lost, and no
// mover would get its jobs until it ends. So the same request is repeated, while most of that lease would be left.
func (m *Mover) askForJobs(ctx context.Context, kind string, lease client.Lease, into any) error {
	same, began := m.cfg.Client.WithKey(uuid.NewString()), time.Now()
	for {
		err := same.Call(ctx, http.MethodPost, []string{kind, "lease"}, lease, into)
		if err == nil || refused(err) || m.cfg.Once || ctx.Err() != nil || time.Since(began)+m.cfg.Idle > m.cfg.Lease/3 {
			return err
		}
		m.cfg.Logger.Warn(noJobs, "error", err)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(m.cfg.Idle):
		}
	}
}

const noJobs = "no jobs from the catalogue; the mover keeps asking"
