//go:build !windows

package program

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/recovery"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/node"
)

// clusterRecoverCmd recovers a cluster from one node's data. It is for a cluster that has permanently lost a
// majority of its nodes, and for a one-node cluster whose Raft log is damaged.
type clusterRecoverCmd struct {
	cli.Result `embed:""`
	DataDir    string `required:"" help:"Data folder of the node that is left. The node must be stopped."`
	Yes        bool   `help:"Carry out the recovery. Without this flag, the command only shows what the folder contains and what may be lost."`
	Force      bool   `help:"Recover even if a server responds at another member's address. Use this only if that server is not a node of this cluster."`

	ResetTime bool `help:"Also set the log time back to the clock of this host, after the alarm log_time_ahead. Check that clock first."`
}

// Run describes the surviving node's data and, with --yes, turns the node into a cluster of one.
func (r *clusterRecoverCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = r.Text(s)
	checkFolder, release, err := pinStoppedFolder(r.DataDir)
	if err != nil {
		return err
	}
	defer release()

	left, err := node.SurveyRemains(ctx, r.DataDir)
	if err = errors.Join(err, checkFolder()); err != nil {
		return withExitCode(err, r.DataDir)
	}
	if err := showRemains(s.Out, &left); err != nil {
		return err
	}
	now, flags := time.Now(), []string{"--yes"}
	if r.ResetTime {
		flags = []string{"--reset-time", "--yes"}
		if _, err = fmt.Fprintf(s.Out, resetHelp, now.UTC().Format(time.RFC3339)); err != nil {
			return err
		}
	}
	result := map[string]any{"recovered": r.Yes, "node": left.Node, "term": left.Last.Term, "index": left.Last.Index, "lost_entries": left.Lost()}
	before, after := chooseHelp, rejoinHelp
	if left.Alone {
		before, after = "To recover, copy the folder, and run the command again with --yes:", pausedHelp
	}
	if !r.Yes {
		_, err := fmt.Fprintf(s.Out, "\nNothing was changed. %s\n  %s\n",
			before, shell.Command("dapple cluster recover --data-dir %s %s", r.DataDir, flags))
		return r.Print(err, result)
	}

	if err := checkFolder(); err != nil {
		return withExitCode(err, r.DataDir)
	}
	var cluster string
	if r.ResetTime {
		cluster, err = node.RecoverAt(ctx, r.DataDir, r.Force, now)
	} else {
		if err := node.CheckClock(now, left.Written); err != nil {
			return fmt.Errorf("nothing was changed: %w; correct the clock, or give --reset-time if that date is wrong", err)
		}
		cluster, err = node.Recover(ctx, r.DataDir, r.Force)
	}
	if errors.Is(err, recovery.ErrOthersRun) {
		return fmt.Errorf("nothing was changed: %w\n"+
			"If a majority of the nodes can run, start them: nothing is lost then.\n"+
			"Otherwise stop that node first, or give --force if it does not belong to this cluster", err)
	}
	if err != nil {
		return withExitCode(err, r.DataDir)
	}
	_, err = fmt.Fprintf(s.Out, "\nNode %s is the only member of the new cluster %s.\n"+
		"Start it as usual, but without --learner. Everybody has to log in again.\n%s", left.Node, cluster, after)
	result["cluster"] = cluster
	return r.Print(err, result)
}

const (
	resetHelp = `The log time, and every later date of a record, is set back to %s, the clock of this host.
Lifetimes that were set while the log time was ahead keep their late ends.
`
	chooseHelp = `If several nodes are left, look at each: take the one with the highest term,
and among those of one term the one with the highest index.
If the other nodes are lost for good, run it again with --yes:`
	// rejoinHelp tells the operator how to add the other nodes after `dapple cluster recover` or `dapple cluster
	// restore` has created a one-node cluster. Both commands print it last.
	rejoinHelp = `Then add each other node:
  1. Make a join token for it at this node: dapple cluster join
  2. Start it with an empty folder, with the token, and with this node's cluster address in --join.
Without the token and that address, the other nodes may form a new, empty cluster.
` + pausedHelp
	pausedHelp = `
Deletions and repairs are paused, because the catalogue may be behind the storage.
This cluster and its original share the storage. If the original still runs, as beside a test copy, never resume them.
Otherwise, find dark and changed files with 'dapple check' and 'dapple verify': they can be the only copies.
Register them again, and repeat the other lost writes. Then resume deletions:
  dapple cluster setting --reset pause-deletions
`
)

// showRemains prints the state of the surviving node, and the writes that a recovery may lose.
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
	if r.Alone {
		text = fmt.Sprintf("node %s of cluster %s, which was its only voter\n", r.Node, r.Cluster)
	}
	state := "Its state is from " + r.Written.Format(time.RFC3339)
	// The state has no timestamp if the node was killed before it first flushed its state to disk.
	if r.Written.Unix() <= 0 {
		state = "Its state is still empty"
	}
	text += fmt.Sprintf("It has everything up to index %d of term %d. %s, and the log has up to %d entries after that.\n",
		r.Last.Index, r.Last.Term, state, r.Last.Index-r.Applied)
	if lost := r.Lost(); lost > 0 {
		text += fmt.Sprintf("LOST: entries %d to %d. They were acknowledged, and this folder does not have them. "+
			"That is %d writes at least: an entry can hold several, and later entries may be lost without a trace.\n", r.Last.Index+1, r.Last.Index+lost, lost)
	}
	if r.Damage != nil {
		text += fmt.Sprintf("MAY BE LOST: every write after index %d (%v)\n", r.Last.Index+r.Lost(), r.Damage)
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
	if !r.Alone {
		text += fmt.Sprintf("MAY BE LOST: every write after index %d that the other nodes acknowledged without this one.\n", r.Last.Index)
	}
	_, err := io.WriteString(w, text)
	return err
}
