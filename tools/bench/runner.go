package bench

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// ErrConfig is returned, wrapped, by Run for an invalid configuration.
var ErrConfig = errors.New("wrong setting")

// Run sets up a workload, warms up, measures and returns the report. Failed requests are counted in the report.
// Run returns an error only if the run could not start or was aborted, for example because ctx ended.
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
	if w.background == nil {
		result, err = httpload.Run(ctx, load, p.newLoadClients(shared))
	} else {
		result, steps, err = p.runWithBackground(ctx, load, p.newLoadClients(shared))
	}
	if err != nil {
		return Report{}, err
	}
	if result.Seconds == 0 && int(p.used.Load())*p.Batch > p.Files {
		return Report{}, fmt.Errorf("%s used up its %d files during the warm-up, so nothing was measured: raise --files, or lower --warmup", p.Workload, p.Files)
	}
	report := p.newReport(result)
	report.Steps = steps
	return report, nil
}

// newLoadClients creates the clients that generate the load, and assigns them to the target servers round-robin.
func (p *plan) newLoadClients(shared *credentials) (clients []httpload.Client) {
	for i := range p.Clients {
		target := p.Targets[i%len(p.Targets)]
		clients = append(clients, httpload.Client{Target: target, TLS: p.TLS, Generate: p.untilOver(p.workload.generate(p, i)), Prepare: shared.headerSetter(target, p.Consistency)})
	}
	return clients
}
