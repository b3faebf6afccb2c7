package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/internal/httpload"
)

// ErrConfig is returned, wrapped, by Run for an invalid configuration.
var ErrConfig = errors.New("wrong setting")

// Run sets up, warms up, runs and reports. Requests that fail are part of the report; an error is
// what made a run impossible or ended it, the end of ctx for one.
func Run(ctx context.Context, cfg Config) (Report, error) {
	cfg, w, err := cfg.withDefaults()
	if err != nil {
		return Report{}, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	if cfg.Progress == nil {
		cfg.Progress = func(string, float64) {}
	}
	p := &plan{Config: cfg, workload: w, run: newRun()}
	if err := p.setUp(ctx, func(part float64) { cfg.Progress("setup", part) }); err != nil {
		return Report{}, err
	}
	shared := &credentials{user: p.User, password: p.Password, account: p.Account, tls: p.TLS}
	if p.Token != "" {
		shared.current.Store(&credential{token: p.Token, renew: time.Now().Add(2 * maxDuration)})
	}
	if _, err := shared.get(ctx, p.Targets[0]); err != nil {
		return Report{}, err
	}
	load := httpload.Load{Duration: p.Duration, Warmup: p.Warmup, Requests: p.Requests, Rate: p.Rate, Lateness: p.Lateness, Progress: p.Progress}
	var steps []Step
	var result httpload.Result
	if w.beside == nil {
		result, err = httpload.Run(ctx, load, p.clients(shared))
	} else {
		result, steps, err = p.besides(ctx, load, p.clients(shared))
	}
	if err != nil {
		return Report{}, err
	}
	report := p.report(result)
	report.Steps = steps
	return report, nil
}

// clients makes all clients, each on the next target.
func (p *plan) clients(shared *credentials) (clients []httpload.Client) {
	for i := range p.Clients {
		target := p.Targets[i%len(p.Targets)]
		clients = append(clients, httpload.Client{Target: target, TLS: p.TLS, Generate: p.untilOver(p.workload.generate(p, i)), Prepare: shared.preparing(target)})
	}
	return clients
}
