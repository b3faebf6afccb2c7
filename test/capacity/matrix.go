package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"syscall"
	"time"

	"github.com/prometheus/procfs"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// matrixCmd checks that a small node survives each kind of crowd, with each protocol and from several numbers of accounts.
type matrixCmd struct {
	common
	Only          string        `help:"Run the rows whose names match this regular expression, such as '^lookups/http1/'." placeholder:"PATTERN"`
	All           bool          `help:"Run all rows, instead of a selection."`
	List          bool          `help:"Only print the names of the rows."`
	Repeat        int           `default:"1" help:"Runs of each row, each with a newly started node."`
	Timeout       time.Duration `default:"3m" help:"How long the clients of a row wait."`
	LongestLookup time.Duration `help:"Fail if another account's lookup takes longer beside the crowd of one account. It needs a quiet machine."`
}

// matrixPart is what happened in one run of a row.
type matrixPart struct {
	memoryPhase
	CPU   float64     `json:"cpu_seconds"`
	Crowd matrixTally `json:"crowd"`
	// Bystander counts the lookups of an account that is not in the crowd.
	Bystander matrixTally `json:"bystander"`
	Failure   string      `json:"failure,omitempty"`
}

// Run continues after a row that has failed, even if it has killed the node.
func (m *matrixCmd) Run(ctx context.Context) (err error) {
	rows, err := m.chooseRows()
	if err != nil {
		return err
	}
	if m.List {
		for _, row := range rows {
			fmt.Println(row.name())
		}
		return nil
	}

	unlimited := m.common
	unlimited.Memory = 0
	f, err := startFleet(ctx, unlimited, 1)
	if err != nil {
		return err
	}
	var report []matrixPart
	defer func() { err = errors.Join(err, f.stop(), writeReport(m.JSON, report)) }()

	site, err := newMatrixSite(ctx, f.nodes[0])
	if err != nil {
		return err
	}
	f.Memory = cmp.Or(m.Memory, 256)

	failed := 0
	for _, row := range rows {
		for range m.Repeat {
			part := matrixPart{memoryPhase: memoryPhase{Name: row.name()}}
			if err := m.runRow(ctx, site, row, &part); err != nil {
				part.Failure = err.Error()
				failed++
			}
			part.show()
			report = append(report, part)

			if ctx.Err() != nil {
				return ctx.Err()
			}
		}
	}

	if failed > 0 {
		return fmt.Errorf("%d of %d runs have failed", failed, len(report))
	}
	return nil
}

func (m *matrixCmd) chooseRows() ([]matrixRow, error) {
	if m.Repeat < 1 {
		return nil, errors.New("--repeat must be at least 1")
	}
	only, err := regexp.Compile(m.Only)
	if err != nil {
		return nil, fmt.Errorf("--only: %w", err)
	}

	rows := slices.DeleteFunc(matrixRows(), func(row matrixRow) bool {
		if m.All || m.Only != "" {
			return !only.MatchString(row.name())
		}
		return !slices.Contains(selectedRows, row.name())
	})
	if len(rows) == 0 {
		return nil, fmt.Errorf("--only: no row matches %q; --all --list prints the names", m.Only)
	}
	return rows, nil
}

// runRow starts a node with a copy of the catalogue, sends the row's crowd, and kills the node.
func (m *matrixCmd) runRow(ctx context.Context, site *matrixSite, row matrixRow, part *matrixPart) (err error) {
	node := site.node
	if err := site.startNode(ctx, m.Serve, row.protocol); err != nil {
		return err
	}

	var cpuOfStart float64
	defer func() {
		gone := node.end(syscall.SIGKILL)
		state := node.Running.ProcessState
		part.CPU = (state.UserTime() + state.SystemTime()).Seconds() - cpuOfStart
		if gone != nil {
			err = fmt.Errorf("the node has died: %s; its log is %s", state, node.Log())
		}
	}()

	starting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	url := site.url(row.protocol)
	if err := node.Running.AwaitReady(starting, url); err != nil {
		return err
	}
	if cpuOfStart, err = cpuSeconds(node.Running.Process.Pid); err != nil {
		return err
	}

	// watchMemory returns as soon as the node has died, but the clients still count their responses then.
	ended := make(chan struct{})
	part.memoryPhase, err = node.fleet.watchMemory(ctx, row.name(), func(ctx context.Context) error {
		defer close(ended)
		ctx, cancel := context.WithTimeout(ctx, m.Timeout)
		defer cancel()
		return row.send(ctx, site, part)
	})
	<-ended

	return cmp.Or(err, m.judge(row, part), testnode.CheckReady(ctx, node.Running.Client, url))
}

// judge returns an error if the responses are not those that the row demands.
func (m *matrixCmd) judge(row matrixRow, part *matrixPart) error {
	if err := part.Crowd.check(row.mustSucceed); err != nil {
		return err
	}
	if err := part.Bystander.check(row.mustSucceed); err != nil {
		return fmt.Errorf("another account's lookups: %w", err)
	}

	isTimed := m.LongestLookup > 0 && row.accounts == 1
	if isTimed && part.Bystander.Longest > m.LongestLookup.Seconds() {
		return fmt.Errorf("no lookup of another account may take over %s", m.LongestLookup)
	}
	return nil
}

func cpuSeconds(pid int) (float64, error) {
	proc, err := procfs.NewProc(pid)
	if err != nil {
		return 0, err
	}
	stat, err := proc.Stat()
	return stat.CPUTime(), err
}

func (p matrixPart) show() {
	fmt.Printf("%-28s %5.1f s, CPU %5.1f s, peak %3d MiB, %s; another account waited %.2f s\n",
		p.Name, p.Seconds, p.CPU, p.Peak, p.Crowd, p.Bystander.Longest)
	if p.Failure != "" {
		fmt.Printf("  FAILED %.400s\n", p.Failure)
	}
}
