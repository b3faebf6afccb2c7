package cli

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
)

// reportCmd groups the commands that print totals of the catalogue.
type reportCmd struct {
	Usage     reportUsageCmd     `cmd:"" help:"Show the space that each account uses at each RSE."`
	Growth    reportGrowthCmd    `cmd:"" help:"Show how much was stored at the end of each week."`
	Moved     reportMovedCmd     `cmd:"" help:"Show how much movers copied, and between which sites."`
	Transfers reportTransfersCmd `cmd:"" help:"Show the waiting, running and failed copies to each RSE."`
	Links     reportLinksCmd     `cmd:"" help:"Show the copies between each pair of RSEs in the last 24 hours."`
	Datasets  reportDatasetsCmd  `cmd:"" help:"Show the largest datasets."`
	Space     reportSpaceCmd     `cmd:"" help:"Show the size of all datasets by project or another key of the metadata."`
}

// reportFormat holds the output flags of reports: the usual ones, and --csv for spreadsheets.
type reportFormat struct {
	Format `embed:""`
	CSV    bool `name:"csv" help:"Print CSV, for spreadsheets."`
}

// printReport prints the rows of a report.
func printReport[T any](s *Streams, f *reportFormat, rows iter.Seq2[T, error], columns ...Column[T]) error {
	if f.CSV {
		return printCSV(s, rows)
	}
	return PrintList(s, &f.Format, rows, columns...)
}

// printLargest prints the largest rows of a report, and says if there are more.
func printLargest[T any](s *Streams, f *reportFormat, limit int, bytes func(T) uint64, rows iter.Seq2[T, error], columns ...Column[T]) error {
	shown, all, err := keepLargest(rows, limit, bytes)
	if err == nil {
		err = printReport(s, f, Each(shown), columns...)
	}
	if err == nil && all > len(shown) {
		fmt.Fprintf(s.Err, "these are the largest %d of %d lines: --limit shows more\n", len(shown), all)
	}
	return err
}

func formatUint(n uint64) string { return strconv.FormatUint(n, 10) }

type reportUsageCmd struct {
	Viewer       `embed:""`
	reportFormat `embed:""`
	Owner        string `env:"-" help:"Only this account." placeholder:"ACCOUNT" predictor:"account"`
	RSE          string `name:"rse" env:"-" help:"Only the RSEs of this expression." placeholder:"EXPRESSION" predictor:"rse"`
	Limit        int    `env:"-" default:"1000" help:"Maximum number of lines." placeholder:"N"`
}

// Run shows the usage per account and RSE, largest first.
func (r *reportUsageCmd) Run(ctx context.Context, s *Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		rows, err := client.Collect(api.ReportUsage(ctx, client.ReportFilter{Account: r.Owner, RSEExpression: r.RSE}))
		if err != nil {
			return err
		}
		columns := usageColumns(s, rows, useInReport,
			Col("ACCOUNT", func(u *client.ReportedUsage) string { return u.Account }),
			Col("RSE", func(u *client.ReportedUsage) string { return u.RSE }),
		)
		return printLargest(s, &r.reportFormat, r.Limit, func(u client.ReportedUsage) uint64 { return u.Bytes + u.Unlocked }, Each(rows), columns...)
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
	Viewer       `embed:""`
	reportFormat `embed:""`
	Weeks        int    `env:"-" default:"12" help:"Number of weeks, up to 52." placeholder:"N"`
	Owner        string `env:"-" help:"Show the space that the rules of this account used instead." placeholder:"ACCOUNT" predictor:"account"`
	RSE          string `name:"rse" env:"-" help:"Only the RSEs of this expression." placeholder:"EXPRESSION" predictor:"rse"`
}

// Run shows the growth per week, oldest first.
func (r *reportGrowthCmd) Run(ctx context.Context, s *Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		weeks, err := api.ReportGrowth(ctx, client.ReportFilter{Account: r.Owner, RSEExpression: r.RSE}, r.Weeks)
		if err != nil {
			return err
		}
		err = printReport(s, &r.reportFormat, Each(weeks),
			Col("WEEK OF", func(w *client.ReportedWeek) string { return w.Week }),
			Col("FILES", func(w *client.ReportedWeek) string { return formatUint(w.Files) }),
			Col("SIZE", func(w *client.ReportedWeek) string { return humanize.Bytes(w.Bytes) }),
			Col("GROWN BY", func(w *client.ReportedWeek) string { return formatGrowth(w.Grown) }),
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

type reportMovedCmd struct {
	Viewer       `embed:""`
	reportFormat `embed:""`
	Weeks        int    `env:"-" default:"4" help:"Number of weeks, up to 52, including the current one." placeholder:"N"`
	By           string `env:"-" default:"site" enum:"site,rse,week" help:"Group the copies by site (an attribute of RSEs), by rse or by week."`
	Limit        int    `env:"-" default:"1000" help:"Maximum number of lines." placeholder:"N"`
}

// movedRow holds the totals copied between two sites or RSEs.
type movedRow struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Files uint64 `json:"files"`
	Bytes uint64 `json:"bytes"`
}

// movedWeek holds the totals copied in one week.
type movedWeek struct {
	Week  string `json:"week"`
	Files uint64 `json:"files"`
	Bytes uint64 `json:"bytes"`
}

// Run shows the copied files and bytes per week, or per source and destination.
func (r *reportMovedCmd) Run(ctx context.Context, s *Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		moved := api.ReportMoved(ctx, r.Weeks)
		if r.By == "week" {
			return r.printWeeks(s, moved)
		}
		return r.printPlaces(s, moved)
	})
}

func (r *reportMovedCmd) printWeeks(s *Streams, moved iter.Seq2[client.ReportedTraffic, error]) error {
	sums, err := sumBy(moved, func(t *client.ReportedTraffic) string { return t.Week })
	if err != nil {
		return err
	}
	weeks := make([]movedWeek, 0, len(sums))
	for _, week := range slices.Sorted(maps.Keys(sums)) {
		weeks = append(weeks, movedWeek{week, sums[week].files, sums[week].bytes})
	}
	return printReport(s, &r.reportFormat, Each(weeks),
		Col("WEEK OF", func(w *movedWeek) string { return w.Week }),
		Col("FILES", func(w *movedWeek) string { return formatUint(w.Files) }),
		Col("COPIED", func(w *movedWeek) string { return humanize.Bytes(w.Bytes) }),
	)
}

func (r *reportMovedCmd) printPlaces(s *Streams, moved iter.Seq2[client.ReportedTraffic, error]) error {
	sums, err := sumBy(moved, func(t *client.ReportedTraffic) [2]string {
		if r.By == "rse" {
			return [2]string{siteOrRSE(nil, t.Source), siteOrRSE(nil, t.Destination)}
		}
		return [2]string{siteOrRSE(t.SourceSite, t.Source), siteOrRSE(t.DestinationSite, t.Destination)}
	})
	if err != nil {
		return err
	}
	rows := make([]movedRow, 0, len(sums))
	for places, sum := range sums {
		rows = append(rows, movedRow{places[0], places[1], sum.files, sum.bytes})
	}
	slices.SortFunc(rows, func(a, b movedRow) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) })
	return printLargest(s, &r.reportFormat, r.Limit, func(m movedRow) uint64 { return m.Bytes }, Each(rows),
		Col("FROM", func(m *movedRow) string { return m.From }),
		Col("TO", func(m *movedRow) string { return m.To }),
		Col("FILES", func(m *movedRow) string { return formatUint(m.Files) }),
		Col("COPIED", func(m *movedRow) string { return humanize.Bytes(m.Bytes) }),
	)
}

// siteOrRSE returns the site of an RSE, or its name if it has none.
func siteOrRSE(site, rse *string) string {
	switch {
	case site != nil:
		return *site
	case rse != nil:
		return *rse
	}
	return "unknown"
}

type movedSum struct{ files, bytes uint64 }

func sumBy[K comparable](moved iter.Seq2[client.ReportedTraffic, error], key func(*client.ReportedTraffic) K) (map[K]movedSum, error) {
	sums := map[K]movedSum{}
	for t, err := range moved {
		if err != nil {
			return nil, err
		}
		k := key(&t)
		sums[k] = movedSum{sums[k].files + t.Files, sums[k].bytes + t.Bytes}
	}
	return sums, nil
}

type reportDatasetsCmd struct {
	Viewer       `embed:""`
	reportFormat `embed:""`
	Scope        string `env:"-" help:"Only datasets of this scope." placeholder:"SCOPE" predictor:"scope"`
	Limit        int    `env:"-" default:"100" help:"Maximum number of lines, up to 1000." placeholder:"N"`
}

// Run lists the largest datasets.
func (r *reportDatasetsCmd) Run(ctx context.Context, s *Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		datasets, _, err := api.LargestDatasets(ctx, client.DatasetFilter{Scope: r.Scope}, r.Limit)
		if err != nil {
			return err
		}
		return printReport(s, &r.reportFormat, Each(datasets),
			Col("DATASET", func(d *client.ReportedDataset) string { return d.Scope + ":" + d.Name }),
			Col("ACCOUNT", func(d *client.ReportedDataset) string { return d.Account }),
			Col("FILES", func(d *client.ReportedDataset) string { return formatUint(d.Files) }),
			Col("SIZE", func(d *client.ReportedDataset) string { return humanize.Bytes(d.Bytes) }),
			Col("LAST READ", func(d *client.ReportedDataset) string { return Moment(d.AccessedAt) }),
		)
	})
}

type reportSpaceCmd struct {
	Viewer       `embed:""`
	reportFormat `embed:""`
	By           string `env:"-" default:"project" help:"Group by this metadata key, or by scope or account. Timestamps are grouped by month." placeholder:"KEY"`
	Scope        string `env:"-" help:"Only datasets of this scope." placeholder:"SCOPE" predictor:"scope"`
	Limit        int    `env:"-" default:"1000" help:"Maximum number of lines." placeholder:"N"`
}

// Run shows the space that datasets use, grouped as --by says, largest first.
func (r *reportSpaceCmd) Run(ctx context.Context, s *Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		groups, _, err := api.ReportSpace(ctx, client.DatasetFilter{Scope: r.Scope}, r.By)
		if err != nil {
			return err
		}
		return printLargest(s, &r.reportFormat, r.Limit, func(g client.ReportedSpace) uint64 { return g.Bytes }, Each(groups),
			Col(strings.ToUpper(r.By), func(g *client.ReportedSpace) string {
				if g.Value == nil {
					return "(none)"
				}
				return *g.Value
			}),
			Col("DATASETS", func(g *client.ReportedSpace) string { return formatUint(g.Datasets) }),
			Col("FILES", func(g *client.ReportedSpace) string { return formatUint(g.Files) }),
			Col("SIZE", func(g *client.ReportedSpace) string { return humanize.Bytes(g.Bytes) }),
		)
	})
}
