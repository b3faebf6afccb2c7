package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/service"
	"github.com/dapple-catalogue/dapple/tools/bench"
)

// benchCmd benchmarks a server.
type benchCmd struct {
	Login    service.Caller `embed:""`
	Workload string         `required:"" help:"dataset-rule, delete, exists, list, lookup, mixed, register, register-bulk, register-bulk-unordered, rules or state."`
	Clients  int            `default:"8" help:"Number of clients, each with its own connection and one request at a time."`
	Batch    int            `help:"Items per request of register-bulk, register-bulk-unordered, state, delete and exists; 0 is 1000."`
	Duration time.Duration  `default:"30s" help:"How long to measure."`
	Warmup   time.Duration  `default:"2s" help:"How long to run before measuring."`
	Requests int64          `help:"Stop after this many requests, including those of the warm-up; 0 means no limit."`
	Rate     float64        `help:"Requests per second of all clients together. Latency counts from when each request was due. With 0, each client sends its next request when it has a response."`
	Files    int            `help:"Number of files to register before the run. 0 means 10000, or 100000 for the workloads delete and rules, which stop when no file is left."`
	RSEs     int            `name:"rses" default:"10" help:"Number of storage elements to spread the files over."`
	JSON     bool           `name:"json" help:"Print the report as JSON."`
}

// Run runs the benchmark and prints its report. It returns an error if any request failed.
func (b *benchCmd) Run(ctx context.Context, s *cli.Streams) error {
	login, err := b.Login.BuildConfig(s)
	if err != nil {
		return err
	}
	show, done := cli.StartProgress(s.Err)
	report, err := bench.Run(ctx, bench.Config{
		Targets: login.URLs, User: login.User, Password: login.Password, Token: login.Token, Account: login.Account, TLS: login.TLS,
		Workload: b.Workload, Clients: b.Clients, Batch: b.Batch,
		Duration: b.Duration, Warmup: b.Warmup, Requests: b.Requests, Rate: b.Rate, Files: b.Files, RSEs: b.RSEs, Progress: show,
	})
	done()
	if errors.Is(err, bench.ErrConfig) {
		return cli.WithCode(exitUsage, err)
	}
	if err != nil {
		return b.Login.Explain(&login, err)
	}
	if b.JSON {
		err = json.NewEncoder(s.Out).Encode(report)
	} else {
		err = report.WriteTable(s.Out)
	}
	if err == nil && report.Failed() > 0 {
		err = fmt.Errorf("%d requests failed", report.Failed())
	}
	return err
}
