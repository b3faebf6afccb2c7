package bench

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// Step is a timed operation that ran concurrently with the requests.
type Step struct {
	Name    string  `json:"name"`
	Seconds float64 `json:"seconds"`
}

// runWithBackground sends the benchmark's requests while the workload's background task, such as creating a large
// rule, runs. It stops when that task returns, and also returns the task's timed steps.
func (p *plan) runWithBackground(ctx context.Context, load httpload.Load, clients []httpload.Client) (result httpload.Result, steps []Step, err error) {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		defer p.over.Store(true)
		c, err := p.newClient(p.Targets)
		if err != nil {
			return err
		}
		defer c.Close()
		steps, err = p.workload.background(ctx, p, c)
		return err
	})
	group.Go(func() (err error) {
		result, err = httpload.Run(ctx, load, clients)
		return err
	})
	err = group.Wait()
	// The run stopped when the background task returned, before its planned end. Count as unsent only the requests
	// that the fixed rate had scheduled by then.
	if p.Rate > 0 {
		due := int64(p.Rate * result.Seconds)
		result.Unsent = max(0, min(result.Unsent, due-result.Requests-result.Rejected))
	}
	return result, steps, err
}

// untilOver wraps a request generator so that it stops when the workload's background task has finished.
func (p *plan) untilOver(next httpload.Generator) httpload.Generator {
	return func(r *httpload.Request) bool { return !p.over.Load() && next(r) }
}

// runDatasetRule creates a rule on the dataset that holds all files registered during the benchmark's setup, waits
// until the rule is satisfied, and deletes it. It times both steps.
func runDatasetRule(ctx context.Context, p *plan, c *client.Client) ([]Step, error) {
	began, rse := time.Now(), string(appendRSE(nil, 0))
	dataset := client.DIDName{Scope: scope, Name: string(appendDataset(nil, p.run, 0))}
	ids, err := c.AddRules(ctx, []client.DIDName{dataset}, client.NewRule{Copies: 1, RSEExpression: rse})
	if err != nil {
		return nil, fmt.Errorf("make a rule: %w", err)
	}
	err = pollUntil(ctx, func() (bool, error) {
		rule, err := c.GetRule(ctx, ids[0])
		return rule.State == "OK", err
	})
	if err != nil {
		return nil, err
	}
	satisfied := time.Now()
	var now time.Duration
	if err := c.UpdateRule(ctx, ids[0], client.RuleUpdate{Lifetime: &now}); err != nil {
		return nil, fmt.Errorf("end the rule: %w", err)
	}
	// The server deletes the rule at once, but its locks in batches. Wait until the account's usage shows that
	// all locks are gone.
	err = pollUntil(ctx, func() (bool, error) {
		files := int64(0)
		for usage, err := range c.AccountUsage(ctx, p.Account, rse) {
			if err != nil {
				return false, err
			}
			files += usage.Files
		}
		return files == 0, nil
	})
	if err != nil {
		return nil, err
	}
	return []Step{
		{fmt.Sprintf("rule on %d files satisfied", p.Files), satisfied.Sub(began).Seconds()},
		{"the same rule ended", time.Since(satisfied).Seconds()},
	}, nil
}

// pollUntil calls ask every 50 ms until it returns true or an error.
func pollUntil(ctx context.Context, ask func() (bool, error)) error {
	for {
		if yes, err := ask(); err != nil || yes {
			return err
		}
		if err := timing.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
}
