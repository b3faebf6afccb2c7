//go:build !windows

package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/cluster/recovery"
	"github.com/dapple-catalogue/dapple/node"
)

// clusterRecoverCmd is the way out if a majority of the nodes is lost for good.
type clusterRecoverCmd struct {
	cli.Result `embed:""`
	DataDir    string `required:"" help:"Data folder of the node that is left. The node must be stopped."`
	Yes        bool   `help:"Carry out the recovery. Without this flag, the command only shows what the folder contains and what may be lost."`
	Force      bool   `help:"Recover even if a server responds at another member's address. Use this only if that server is not a node of this cluster."`

	ResetTime bool `help:"Also set the log time back to the clock of this host, after the alarm log_time_ahead. Check that clock first."`
}

// Run shows what is left, and makes a cluster of it with --yes.
func (r *clusterRecoverCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = r.Text(s)
	left, err := node.SurveyRemains(ctx, r.DataDir)
	if err != nil {
		return withExitCode(err, r.DataDir)
	}
	if err := showRemains(s.Out, &left); err != nil {
		return err
	}
	now, flags := time.Now(), "--yes"
	if r.ResetTime {
		flags = "--reset-time --yes"
		if _, err = fmt.Fprintf(s.Out, resetHelp, now.UTC().Format(time.RFC3339)); err != nil {
			return err
		}
	}
	if !r.Yes {
		_, err := fmt.Fprintf(s.Out, "\nNothing was changed. If several nodes are left, look at each: take the one with the highest term,\n"+
			"and among those of one term the one with the highest index.\n"+
			"If the other nodes are lost for good, run it again with --yes:\n"+
			"  dapple cluster recover --data-dir %s %s\n", r.DataDir, flags)
		return r.Print(err, map[string]any{"recovered": false, "node": left.Node, "term": left.Last.Term, "index": left.Last.Index})
	}
	cluster, err := r.recover(ctx, now)
	if errors.Is(err, recovery.ErrOthersRun) {
		return fmt.Errorf("nothing was changed: %w\n"+
			"If a majority of the nodes can run, start them: nothing is lost then.\n"+
			"Otherwise stop that node first, or give --force if it is none of this cluster", err)
	}
	if err != nil {
		return withExitCode(err, r.DataDir)
	}
	_, err = fmt.Fprintf(s.Out, "\nNode %s is the only member of the new cluster %s.\n"+
		"Start it as usual, but without --learner. Everybody has to log in again.\n"+rejoinHelp, left.Node, cluster)
	return r.Print(err, map[string]any{"recovered": true, "node": left.Node, "term": left.Last.Term, "index": left.Last.Index, "cluster": cluster})
}

func (r *clusterRecoverCmd) recover(ctx context.Context, now time.Time) (cluster string, err error) {
	if r.ResetTime {
		return node.RecoverAt(ctx, r.DataDir, r.Force, now)
	}
	return node.Recover(ctx, r.DataDir, r.Force)
}

const (
	resetHelp = `The log time, and every later date of a record, is set back to %s, the clock of this host.
Lifetimes that were set while the log time was ahead keep their late ends.
`
	// rejoinHelp ends the output of the commands that make a cluster of one node.
	rejoinHelp = `Then add each other node:
  1. Make a join token for it at this node: dapple cluster join
  2. Start it with an empty folder, with the token, and with this node's cluster address in --join.
Without the token and that address, the other nodes may form a new, empty cluster.

Deletions are paused, because the catalogue may be behind the storage.
Compare them with 'dapple verify' or 'dapple check', and repeat the lost writes. Then resume deletions:
  dapple cluster setting --reset pause-deletions
`
)

// showRemains says what is left of a cluster, and what may be lost.
func showRemains(w io.Writer, r *node.Remains) error {
	voters := 1
	if r.Learner {
		voters = 0
	}
	for _, other := range r.Others {
		if other.Voter {
			voters++
		}
	}
	text := fmt.Sprintf("node %s of cluster %s, which had %d voters\n", r.Node, r.Cluster, voters)
	state := "Its state is from " + r.Written.Format(time.RFC3339)
	if r.Written.Unix() <= 0 { // a young node that was killed before its first flush
		state = "Its state is still empty"
	}
	text += fmt.Sprintf("It has everything up to index %d of term %d. %s, and the log has up to %d entries after that.\n",
		r.Last.Index, r.Last.Term, state, r.Last.Index-r.Applied)
	if r.Committed.Index > r.Last.Index {
		text += fmt.Sprintf("LOST: entries %d to %d. They were acknowledged, and this folder does not have them.\n",
			r.Last.Index+1, r.Committed.Index)
	}
	for _, other := range r.Others {
		text += fmt.Sprintf("  %s at %s", other.Name, other.Address)
		if other.Had.Index > 0 {
			text += fmt.Sprintf(" had at least index %d", other.Had.Index)
		}
		if other.Had.Index > r.Last.Index {
			text += ", more than this node: recover that one if you can"
		}
		if other.Running {
			text += "; SOMETHING ANSWERS THERE"
		}
		text += "\n"
	}
	text += fmt.Sprintf("MAY BE LOST: every write after index %d that the other nodes acknowledged without this one.\n", r.Last.Index)
	_, err := io.WriteString(w, text)
	return err
}
