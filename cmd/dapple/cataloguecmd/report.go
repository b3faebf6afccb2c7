package cataloguecmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

type reportUsageCmd struct {
	cli.Viewer       `embed:""`
	cli.ReportFormat `embed:""`
	Owner            string `env:"-" help:"Only this account." placeholder:"ACCOUNT" predictor:"account"`
	RSE              string `name:"rse" env:"-" help:"Only the RSEs of this expression." placeholder:"EXPRESSION" predictor:"rse"`
	Limit            int    `env:"-" default:"1000" help:"Maximum number of lines." placeholder:"N"`
}

// Run shows the usage per account and RSE, largest first.
func (r *reportUsageCmd) Run(ctx context.Context, s *cli.Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		rows, err := client.Collect(api.ReportUsage(ctx, client.ReportFilter{Account: r.Owner, RSEExpression: r.RSE}))
		if err != nil {
			return err
		}
		columns := usageColumns(s, rows, useInReport,
			cli.Col("ACCOUNT", func(u *client.ReportedUsage) string { return u.Account }),
			cli.Col("RSE", func(u *client.ReportedUsage) string { return u.RSE }),
		)
		return cli.PrintLargest(s, &r.ReportFormat, r.Limit, func(u client.ReportedUsage) uint64 { return u.Bytes + u.Unlocked }, cli.Each(rows), columns...)
	})
}

func useInReport(u *client.ReportedUsage) quotaUse {
	use := quotaUse{files: int64(u.Files), locked: u.Bytes, unlocked: u.Unlocked, limit: "none"}
	if u.Limit != nil {
		use.limit = formatLimit(client.ByteLimit(*u.Limit))
	}
	return use
}

type reportGrowthCmd struct {
	cli.Viewer       `embed:""`
	cli.ReportFormat `embed:""`
	Weeks            int    `env:"-" default:"12" help:"Number of weeks, up to 52." placeholder:"N"`
	Owner            string `env:"-" help:"Show the space that the rules of this account used instead." placeholder:"ACCOUNT" predictor:"account"`
	RSE              string `name:"rse" env:"-" help:"Only the RSEs of this expression." placeholder:"EXPRESSION" predictor:"rse"`
}

// Run shows the growth per week, oldest first.
func (r *reportGrowthCmd) Run(ctx context.Context, s *cli.Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		weeks, err := api.ReportGrowth(ctx, client.ReportFilter{Account: r.Owner, RSEExpression: r.RSE}, r.Weeks)
		if err != nil {
			return err
		}
		err = cli.PrintReport(s, &r.ReportFormat, cli.Each(weeks),
			cli.Col("WEEK OF", func(w *client.ReportedWeek) string { return w.Week }),
			cli.Col("FILES", func(w *client.ReportedWeek) string { return cli.FormatUint(w.Files) }),
			cli.Col("SIZE", func(w *client.ReportedWeek) string { return humanize.Bytes(w.Bytes) }),
			cli.Col("GROWN BY", func(w *client.ReportedWeek) string { return formatGrowth(w.Grown) }),
		)
		if err == nil && len(weeks) > 0 && !weeks[0].Complete {
			fmt.Fprintln(s.Err, "the first weeks are incomplete: some RSEs held files before their history began")
		}
		return err
	})
}

func formatGrowth(bytes *int64) string {
	switch {
	case bytes == nil:
		return "-"
	case *bytes < 0:
		return "-" + humanize.Bytes(uint64(-*bytes))
	}
	return humanize.Bytes(uint64(*bytes))
}

type reportDatasetsCmd struct {
	cli.Viewer       `embed:""`
	cli.ReportFormat `embed:""`
	Scope            string `env:"-" help:"Only datasets of this scope." placeholder:"SCOPE" predictor:"scope"`
	Limit            int    `env:"-" default:"100" help:"Maximum number of lines, up to 1000." placeholder:"N"`
}

// Run lists the largest datasets.
func (r *reportDatasetsCmd) Run(ctx context.Context, s *cli.Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		datasets, _, err := api.LargestDatasets(ctx, client.DatasetFilter{Scope: r.Scope}, r.Limit)
		if err != nil {
			return err
		}
		return cli.PrintReport(s, &r.ReportFormat, cli.Each(datasets),
			cli.Col("DATASET", func(d *client.ReportedDataset) string { return d.Scope + ":" + d.Name }),
			cli.Col("ACCOUNT", func(d *client.ReportedDataset) string { return d.Account }),
			cli.Col("FILES", func(d *client.ReportedDataset) string { return cli.FormatUint(d.Files) }),
			cli.Col("SIZE", func(d *client.ReportedDataset) string { return humanize.Bytes(d.Bytes) }),
			cli.Col("LAST READ", func(d *client.ReportedDataset) string { return cli.Moment(d.AccessedAt) }),
		)
	})
}

type reportSpaceCmd struct {
	cli.Viewer       `embed:""`
	cli.ReportFormat `embed:""`
	By               string `env:"-" default:"project" help:"Group by this metadata key, or by scope or account. Timestamps are grouped by month." placeholder:"KEY"`
	Scope            string `env:"-" help:"Only datasets of this scope." placeholder:"SCOPE" predictor:"scope"`
	Limit            int    `env:"-" default:"1000" help:"Maximum number of lines." placeholder:"N"`
}

// Run shows the space that datasets use, grouped as --by says, largest first.
func (r *reportSpaceCmd) Run(ctx context.Context, s *cli.Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		groups, _, err := api.ReportSpace(ctx, client.DatasetFilter{Scope: r.Scope}, r.By)
		if err != nil {
			return err
		}
		return cli.PrintLargest(s, &r.ReportFormat, r.Limit, func(g client.ReportedSpace) uint64 { return g.Bytes }, cli.Each(groups),
			cli.Col(strings.ToUpper(r.By), func(g *client.ReportedSpace) string {
				if g.Value == nil {
					return "(none)"
				}
				return *g.Value
			}),
			cli.Col("DATASETS", func(g *client.ReportedSpace) string { return cli.FormatUint(g.Datasets) }),
			cli.Col("FILES", func(g *client.ReportedSpace) string { return cli.FormatUint(g.Files) }),
			cli.Col("SIZE", func(g *client.ReportedSpace) string { return humanize.Bytes(g.Bytes) }),
		)
	})
}
