package operate

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// memberArgs holds the arguments shared by the commands that change one member.
type memberArgs struct {
	cli.Result `embed:""`
	cli.Caller `embed:""`
	Force      bool   `help:"Proceed even if one more failed voter would then stop all writes."`
	Name       string `arg:"" help:"Name of the node, as dapple cluster status lists it."`
}

// needsForce reports whether the leader would accept a refused change with force. The leaders of all releases give
// every unsafe change the same class.
func needsForce(err error) bool {
	return errors.Is(err, client.ErrConflict) && strings.Contains(err.Error(), "or use force")
}

// changeMember calls change, and prints the message done and the cluster's new state. The change is
// conditional on the current membership, so that concurrent changes by two operators cannot both
// succeed.
func (a *memberArgs) changeMember(ctx context.Context, s *cli.Streams, done string, change func(*client.Client, client.MemberChange) error) error {
	s = a.Text(s)
	return a.DoAtAnyLevel(s, func(api *client.Client) error {
		status, err := sortedStatus(ctx, api)
		if err == nil {
			err = checkMember(status, a.Name, a.Target())
		}
		if err == nil {
			err = change(api, client.MemberChange{Membership: status.Membership, Force: a.Force})
		}
		if needsForce(err) {
			return fmt.Errorf("%w\nto do it anyway, add --force", err)
		}
		if err != nil {
			return err
		}
		fmt.Fprintf(s.Out, "%s %s\n", a.Name, done)
		name, _, _ := strings.Cut(a.Name, "@")
		// Print the cluster's status, unless it comes from the node that was just removed. That node no longer
		// hears from the leader, and would wrongly report that writes have stopped.
		if status, err = statusAfterElection(ctx, api); err == nil && (done != removedMessage || status.NodeID != name) {
			fmt.Fprintln(s.Out, formatFaultTolerance(status))
			fmt.Fprintln(s.Out, formatWriteState(status.Writes, clusterName(status, a.Target())))
		}
		return a.Print(nil, map[string]any{"member": a.Name, "result": done})
	})
}

func checkMember(status client.ClusterStatus, name, target string) error {
	names := make([]string, len(status.Members))
	for i, m := range status.Members {
		if m.Name == name || m.ID == name {
			return nil
		}
		names[i] = m.Name
	}
	return cli.WithCode(cli.ExitNotFound, fmt.Errorf("the cluster has no member %s: the members are %s (%s)", name, strings.Join(names, ", "), clusterName(status, target)))
}

const removedMessage = "is removed; if it runs, it stops by itself"

type clusterRemoveCmd struct {
	Args memberArgs `embed:""`
}

// Run removes a member.
func (c *clusterRemoveCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Args.changeMember(ctx, s, removedMessage, func(api *client.Client, change client.MemberChange) error {
		return api.RemoveMember(ctx, c.Args.Name, change)
	})
}

type clusterPromoteCmd struct {
	Args memberArgs `embed:""`
}

// Run promotes a learner.
func (c *clusterPromoteCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Args.changeMember(ctx, s, "is a voter", func(api *client.Client, change client.MemberChange) error {
		return api.SetMemberRole(ctx, c.Args.Name, "voter", change)
	})
}

type clusterDemoteCmd struct {
	Args memberArgs `embed:""`
}

// Run demotes a voter.
func (c *clusterDemoteCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.Args.changeMember(ctx, s, "is a learner until you promote it", func(api *client.Client, change client.MemberChange) error {
		return api.SetMemberRole(ctx, c.Args.Name, "learner", change)
	})
}

type clusterLeaderCmd struct {
	cli.Result `embed:""`
	cli.Caller `embed:""`
	Name       string `arg:"" optional:"" help:"Name of the new leader; by default the most up-to-date follower."`
}

// leaderPollInterval is the pause between requests for the current leader.
const leaderPollInterval = 100 * time.Millisecond

// Run transfers leadership and prints the new leader.
func (c *clusterLeaderCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = c.Text(s)
	return c.DoAtAnyLevel(s, func(api *client.Client) error {
		before, err := api.ClusterStatus(ctx)
		if err != nil {
			return err
		}
		if err := api.TransferLeader(ctx, c.Name); err != nil {
			return err
		}
		for ctx.Err() == nil {
			status, err := api.ClusterStatus(ctx)
			if err != nil {
				return err
			}
			if leader := c.newLeader(&before, &status); leader != "" {
				_, err := fmt.Fprintf(s.Out, "%s leads\n", leader)
				return c.Print(err, map[string]any{"leader": leader})
			}
			_ = timing.Sleep(ctx, leaderPollInterval)
		}
		return ctx.Err()
	})
}

// newLeader returns the name of the new leader, or "" if the node that responded does not know it
// yet.
func (c *clusterLeaderCmd) newLeader(before, now *client.ClusterStatus) string {
	if now.Leader == nil {
		return ""
	}
	name, _, _ := strings.Cut(now.Leader.ID, "@")
	if name != c.Name && now.Term <= before.Term {
		return ""
	}
	return name
}
