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

// longestLease is the longest lease that the catalogue gives.
const longestLease = 24 * time.Hour

// fixedLease returns how long deletions and jobs of the trash are leased. These leases cannot be renewed.
func (m *Mover) fixedLease() time.Duration {
	return m.cfg.Lease + time.Duration(m.extraLease.Load())
}

// fitLease takes the result of such a job, and returns it. If a file has outlasted its lease, the next leases have time
// to move it by copying, until a file of that size is done.
func (m *Mover) fitLease(size uint64, end time.Time, err error) error {
	seconds := min(movePasses*(size/slowestMove), uint64(max(longestLease-m.cfg.Lease, 0)/time.Second))
	need, extra := int64(seconds)*int64(time.Second), m.extraLease.Load()
	if err == nil && need >= extra {
		m.extraLease.CompareAndSwap(extra, 0)
	} else if err != nil && need > extra && !time.Now().Before(end) {
		m.extraLease.CompareAndSwap(extra, need)
	}
	return err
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
		if sleep(repeating, m.cfg.Idle) {
			err = same.Call(repeating, http.MethodPost, path, lease, into)
		}
	}
	return err
}

const noJobs = "no jobs from the catalogue; the mover keeps asking"
