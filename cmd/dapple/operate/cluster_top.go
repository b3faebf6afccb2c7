package operate

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// clusterTopCmd shows who causes the load.
type clusterTopCmd struct {
	cli.Caller `embed:""`
	cli.Format `embed:""`
	Limit      int `env:"-" default:"10" help:"Maximum number of accounts, and of routes; 0 shows all." placeholder:"N"`
}

// Run prints the accounts, routes and members with the most time first.
func (c *clusterTopCmd) Run(ctx context.Context, s *cli.Streams) error {
	if c.Limit < 0 {
		return cli.WithCode(cli.ExitUsage, errors.New("--limit must not be negative"))
	}
	return c.DoAtAnyLevel(s, func(api *client.Client) error {
		top, err := api.ClusterTop(ctx)
		if err != nil {
			return err
		}

		largest, hasBytes := top.MostBytes() // --limit may cut it off
		if c.Limit > 0 {
			top.Accounts = top.Accounts[:min(c.Limit, len(top.Accounts))]
			top.Routes = top.Routes[:min(c.Limit, len(top.Routes))]
		}
		if c.ForPrograms() {
			return cli.PrintIndented(s, &c.Format, top)
		}

		if err := printTop(s, top); err != nil {
			return err
		}
		if hasBytes && cli.IsTerminal(s.Out) { // scripts read the tables
			fmt.Fprintf(s.Out, "\nmost bytes: %s, with %s in %d requests and their responses\n", largest.Name, humanize.Bytes(uint64(largest.Bytes)), largest.Requests)
		}
		return nil
	})
}

func printTop(s *cli.Streams, top client.ClusterTop) error {
	fmt.Fprintf(s.Out, "requests of the last minute on %d of %d members\n", len(top.Members), len(top.Members)+len(top.Missed))
	for _, member := range top.Missed {
		fmt.Fprintf(s.Out, "missed %s: %s\n", member.Name, member.Reason)
	}

	return errors.Join(
		printLoads(s, top.Accounts, "ACCOUNT", "BUSIEST ROUTE"),
		printLoads(s, top.Routes, "ROUTE", "BUSIEST ACCOUNT"),
		printLoads(s, top.Members, "MEMBER", "BUSIEST ACCOUNT"),
	)
}

func printLoads(s *cli.Streams, loads []client.Load, nameTitle, busiestTitle string) error {
	if len(loads) == 0 {
		return nil
	}

	fmt.Fprintln(s.Out)
	return cli.PrintList(s, &cli.Format{}, cli.Each(loads),
		cli.Col(nameTitle, func(l *client.Load) string { return l.Name }),
		cli.Col("TIME", func(l *client.Load) string { return fmt.Sprintf("%.3fs", l.Seconds) }),
		cli.Col("REQUESTS", func(l *client.Load) string { return strconv.FormatInt(l.Requests, 10) }),
		cli.Col("FAILED", func(l *client.Load) string { return strconv.FormatInt(l.Failed, 10) }),
		cli.Col("CLIENT ERRORS", func(l *client.Load) string { return strconv.FormatInt(l.ClientErrors, 10) }),
		cli.Col("RUNNING", func(l *client.Load) string { return strconv.FormatInt(l.Running, 10) }),
		cli.Col(busiestTitle, func(l *client.Load) string { return l.Busiest }),
	)
}
