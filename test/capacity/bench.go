package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

// benchCmd runs the program's own command dapple bench against a new cluster.
type benchCmd struct {
	common
	Workloads []string `arg:"" optional:"" default:"register,register-bulk,state,delete,rules,lookup,list,exists,mixed" help:"Workloads of dapple bench."`
	Nodes     int      `default:"3" help:"Number of nodes."`
	Bench     []string `sep:"none" help:"A further argument of dapple bench, as --bench=--clients=8." placeholder:"ARG"`
}

// Run runs every workload, also after one has failed, and prints their results. It writes no report file.
func (c *benchCmd) Run(ctx context.Context) (err error) {
	f, err := startFleet(ctx, c.common, c.Nodes)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.stop()) }()
	for _, workload := range c.Workloads {
		args := []string{"bench", "--target", strings.Join(f.urls(), ","), "--user", user, "--workload", workload}
		cmd := exec.CommandContext(ctx, c.Binary, append(args, c.Bench...)...)
		cmd.Env, cmd.Stdout, cmd.Stderr = environ.Dapple("DAPPLE_PASSWORD="+password), os.Stdout, os.Stderr
		if failure := cmd.Run(); failure != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", workload, failure))
		}
	}
	return err
}
