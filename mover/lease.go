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
	repeating, cancel := context.WithTimeout(ctx, m.cfg.Lease/3)
	defer cancel()
	same, path := m.cfg.Client.WithKey(uuid.NewString()), []string{kind, "lease"}
	err := same.Call(ctx, http.MethodPost, path, lease, into)
	for err != nil && !refused(err) && !m.cfg.Once && repeating.Err() == nil {
		m.cfg.Logger.Warn(noJobs, "error", err)
		select {
		case <-repeating.Done():
		case <-time.After(m.cfg.Idle):
			err = same.Call(repeating, http.MethodPost, path, lease, into)
		}
	}
	return err
}

const noJobs = "no jobs from the catalogue; the mover keeps asking"
