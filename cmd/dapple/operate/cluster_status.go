package operate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// clusterStatusCmd shows the state of a cluster.
type clusterStatusCmd struct {
	cli.Caller `embed:""`
	cli.Format `embed:""`
	Check      bool `env:"-" help:"Exit with 4, also with --json, if writes are refused, a voter is down or cannot write, or a member cannot serve fresh reads or has an alarm or a warning."`
}

// Run prints the members and the problems that need an operator. If the cluster refuses writes, it exits with
// ExitUnhealthy, except with --json or --output: the caller then reads from the output whether writes are accepted.
// With --check, every problem causes that exit code, in every format.
func (c *clusterStatusCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.DoAtAnyLevel(s, func(api *client.Client) error {
		status, err := statusAfter(ctx, api, c.mayPass)
		if err != nil {
			return err
		}

		if err := c.printResult(ctx, s, api, status); err != nil {
			return err
		}

		switch {
		case c.Check:
			return checkStatus(status)
		case !c.ForPrograms() && !status.Writes.Accepted:
			return cli.WithCode(cli.ExitUnhealthy, errors.New("no node says that writes are accepted"))
		}
		return nil
	})
}

// mayPass reports whether the status shows an election or, with --check, a member that may only be late.
func (c *clusterStatusCmd) mayPass(status client.ClusterStatus) bool {
	return isElecting(status) || (c.Check && mayRecoverSoon(status))
}

func (c *clusterStatusCmd) printResult(ctx context.Context, s *cli.Streams, api *client.Client, status client.ClusterStatus) error {
	if c.ForPrograms() {
		return cli.PrintIndented(s, &c.Format, status)
	}

	fmt.Fprintln(s.Out, formatWriteState(status.Writes, clusterName(status, c.Target())))
	err := printStatus(s, status)

	// Ask whether deletions are paused only if the cluster accepts writes. Otherwise that request could block
	// for a long time.
	if status.Writes.Accepted {
		ownState := api.Reading(client.Reads{Level: client.Local}) // the status needs no majority
		if paused, _ := ownState.DeletionsPaused(ctx); paused {
			fmt.Fprintln(s.Err, client.PauseAdvice)
		}
	}
	return err
}

// clusterName describes a cluster by its id and by target, the login or URLs used to reach it.
func clusterName(status client.ClusterStatus, target string) string {
	if status.ClusterID == "" {
		return target
	}
	return fmt.Sprintf("cluster %.8s, %s", status.ClusterID, target)
}

// formatWriteState says whether a cluster accepts writes, and why not.
func formatWriteState(w client.Writes, cluster string) string {
	switch {
	case w.Accepted:
		return fmt.Sprintf("writes are accepted (%s)", cluster)
	case w.Cause == "no_member": // a node outside the cluster cannot know whether the cluster accepts writes
		return fmt.Sprintf("whether writes are accepted is not known (%s): %s", cluster, w.Reason)
	}
	return fmt.Sprintf("writes are refused (%s): %s", cluster, w.Reason)
}

// sortedStatus returns the status of the cluster with its members sorted by name.
func sortedStatus(ctx context.Context, api *client.Client) (client.ClusterStatus, error) {
	status, err := api.ClusterStatus(ctx)
	slices.SortFunc(status.Members, func(a, b client.Member) int { return strings.Compare(a.Name, b.Name) })
	return status, err
}

// electionGracePeriod is the time for which a healthy cluster may be without a ready leader.
const electionGracePeriod = 3 * time.Second

// statusAfterElection is sortedStatus, but waits for an election to end.
func statusAfterElection(ctx context.Context, api *client.Client) (client.ClusterStatus, error) {
	return statusAfter(ctx, api, isElecting)
}

func isElecting(status client.ClusterStatus) bool {
	return status.Writes.Cause == "no_leader" || status.Writes.Cause == "not_ready"
}

// statusAfter is sortedStatus, but asks again for up to electionGracePeriod while a problem may pass by itself.
func statusAfter(ctx context.Context, api *client.Client, mayPass func(client.ClusterStatus) bool) (client.ClusterStatus, error) {
	for end := time.Now().Add(electionGracePeriod); ; {
		status, err := sortedStatus(ctx, api)
		if err != nil {
			return status, err
		}

		if !mayPass(status) || time.Now().After(end) {
			return status, nil
		}

		if timing.Sleep(ctx, leaderPollInterval) != nil {
			return status, nil
		}
	}
}

func printStatus(s *cli.Streams, status client.ClusterStatus) error {
	err := cli.PrintList(s, &cli.Format{}, cli.Each(status.Members),
		cli.Col("NAME", func(m *client.Member) string { return m.Name }),
		cli.Col("ROLE", roleOf),
		cli.Col("STATE", stateOf),
		cli.Col("LAG", lagOf),
		cli.Col("VERSION", func(m *client.Member) string { return m.Version }),
		cli.Col("ADDRESS", func(m *client.Member) string { return m.Address }),
	)
	if err != nil {
		return err
	}
	if cli.IsTerminal(s.Out) { // scripts read the table above, and the lines after it
		if err := printVitals(s, status.Members); err != nil {
			return err
		}
	}

	w := s.Out
	fmt.Fprintf(w, "\n%s\n", formatFaultTolerance(status))
	if status.Leader == nil {
		fmt.Fprintf(w, "no leader is known to %s\n", status.NodeID)
	}
	hasNamedObstacle := !status.Writes.Accepted && status.FeatureLevel < apicheck.MinLevel
	if text := upgradeState(status); text != "" && !hasNamedObstacle {
		fmt.Fprintln(w, text)
	}
	if status.IndexedPercent != nil {
		fmt.Fprintf(w, "upgrade: new indexes are %d %% built; reads about RSEs and rules are slower until they are complete\n", *status.IndexedPercent)
	}
	if status.LastBackup != "" {
		fmt.Fprintf(w, "last backup: %s\n", cli.Moment(&status.LastBackup))
	}
	for _, m := range status.Members {
		if m.Waits != "" {
			fmt.Fprintf(w, "%s has no vote: %s\n", m.Name, m.Waits)
		}
	}
	for _, a := range status.Alarms {
		fmt.Fprintf(w, "alarm %s: %s\n", a.Reason, a.Message)
	}
	for _, warning := range status.Warnings {
		fmt.Fprintf(w, "warning %s: %s\n", warning.Reason, warning.Message)
	}
	printEndingKeys(w, status.EndingAPIKeys)
	for _, m := range status.Members {
		alarmed := slices.ContainsFunc(status.Alarms, func(a client.Alarm) bool { return a.Member == m.ID })
		if m.Fault != "" && m.Reachable && !alarmed {
			fmt.Fprintln(w, m.Fault)
		}
		switch m.Reads {
		case "refused":
			fmt.Fprintf(w, "%s is refusing reads: it cannot catch up with a leader\n", m.Name)
		case "fall_back":
			fmt.Fprintf(w, "reads at %s fall back, and may miss recent writes: it knows no leader\n", m.Name)
		}
	}
	return nil
}

// printEndingKeys announces the API keys that expire soon. They are not a fault of the cluster, and any account can
// make such a key, so --check passes with them.
func printEndingKeys(w io.Writer, keys *client.EndingAPIKeys) {
	if keys == nil {
		return
	}

	for _, k := range keys.First {
		fmt.Fprintf(w, "the API key %s of %s expires on %s: rotate it, or revoke it\n", k.Name, k.Account, cli.Moment(&k.Expires))
	}
	if keys.Count > len(keys.First) {
		fmt.Fprintf(w, "%d API keys expire soon: dapple account api-key list --all shows them\n", keys.Count)
	}
}

// upgradeState says what a rolling upgrade waits for, or returns "" if none is in progress.
func upgradeState(status client.ClusterStatus) string {
	newest := status.FeatureLevel
	for _, m := range status.Members {
		newest = max(newest, m.FeatureLevel)
	}
	if newest == status.FeatureLevel && status.NextLevel > newest {
		return fmt.Sprintf("upgrade: the feature level is held at %d, and rises to %d when all members run this version without --hold-feature-level",
			newest, status.NextLevel)
	}
	if newest == status.FeatureLevel {
		return ""
	}
	var behind []string
	for _, m := range status.Members {
		if m.FeatureLevel < newest {
			behind = append(behind, m.Name)
		}
	}
	if len(behind) == 0 {
		return fmt.Sprintf("upgrade: the feature level rises from %d to %d within seconds", status.FeatureLevel, newest)
	}
	return fmt.Sprintf("upgrade: the feature level is %d and rises to %d when these run the new version too: %s\n"+
		"a node that runs it already must be restarted without --hold-feature-level",
		status.FeatureLevel, newest, strings.Join(behind, ", "))
}

// formatFaultTolerance says how many voters are reachable, and how many more may fail.
func formatFaultTolerance(status client.ClusterStatus) string {
	v := status.Voters
	if v.Total == 0 {
		return "the members are not known to " + status.NodeID
	}
	count := fmt.Sprintf("%d voters", v.Total)
	if v.Total == 1 {
		count = "1 voter"
	}
	reachable := fmt.Sprintf("%d reachable", v.Reachable)
	if v.Writing < v.Reachable {
		reachable += fmt.Sprintf(", %d can write", v.Writing)
	}
	text := fmt.Sprintf("%s, %s, %d needed for writes: ", count, reachable, v.Needed)
	switch {
	case v.Tolerates < 0 && status.Leader == nil: // this node may be cut off from a majority that accepts writes
		text += "writes have stopped at this node"
	case v.Tolerates < 0:
		text += "writes have stopped"
	case status.Leader == nil: // without a leader, it is unknown how many more voters may fail
		text += status.NodeID + " has no leader"
	case v.Tolerates == 0:
		text += "no further loss is tolerated"
	default:
		text += fmt.Sprintf("%d more may fail", v.Tolerates)
	}
	if v.Advice != "" {
		text += "\n" + v.Advice
	}
	return text
}

func roleOf(m *client.Member) string {
	if m.Leader {
		return "leader"
	}
	return m.Role
}

func stateOf(m *client.Member) string {
	switch {
	case m.Reachable:
		return "reachable"
	case m.UnreachableSeconds != nil:
		return "away for at least " + time.Duration(*m.UnreachableSeconds*float64(time.Second)).Round(time.Second).String()
	}
	return "unknown"
}

func lagOf(m *client.Member) string {
	if m.Lag == nil {
		return "?"
	}
	return strconv.FormatUint(*m.Lag, 10)
}

// clusterMembersCmd lists the members.
type clusterMembersCmd struct {
	cli.Caller `embed:""`
	cli.Format `embed:""`
}

// Run prints one line per member. With --json it prints a single array, as in the API's response.
func (c *clusterMembersCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.DoAtAnyLevel(s, func(api *client.Client) error {
		status, err := sortedStatus(ctx, api)
		if err != nil {
			return err
		}
		if c.JSON {
			return cli.PrintIndented(s, &c.Format, status.Members)
		}
		return cli.PrintList(s, &c.Format, cli.Each(status.Members),
			cli.Col("NAME", func(m *client.Member) string { return m.Name }),
			cli.Col("ROLE", roleOf),
			cli.Col("ID", func(m *client.Member) string { return m.ID }),
			cli.Col("ADDRESS", func(m *client.Member) string { return m.Address }),
			cli.Col("URL", func(m *client.Member) string { return m.HTTP }),
		)
	})
}
