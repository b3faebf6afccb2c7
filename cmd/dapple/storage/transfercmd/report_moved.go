package transfercmd

import (
	"cmp"
	"context"
	"iter"
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"

	"github.com/dustin/go-humanize"
)

// ReportMoved is the command dapple report moved.
type ReportMoved struct {
	cli.Viewer       `embed:""`
	cli.ReportFormat `embed:""`
	Weeks            int    `env:"-" default:"4" help:"Number of weeks, up to 52, including the current one." placeholder:"N"`
	By               string `env:"-" default:"site" enum:"site,rse,week" help:"Group the copies by site (an attribute of RSEs), by rse or by week."`
	Limit            int    `env:"-" default:"1000" help:"Maximum number of lines." placeholder:"N"`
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
func (r *ReportMoved) Run(ctx context.Context, s *cli.Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		moved := api.ReportMoved(ctx, r.Weeks)
		if r.By == "week" {
			return r.printWeeks(s, moved)
		}
		return r.printPlaces(s, moved)
	})
}

func (r *ReportMoved) printWeeks(s *cli.Streams, moved iter.Seq2[client.ReportedTraffic, error]) error {
	sums, err := sumBy(moved, func(t *client.ReportedTraffic) string { return t.Week })
	if err != nil {
		return err
	}
	weeks := make([]movedWeek, 0, len(sums))
	for _, week := range slices.Sorted(maps.Keys(sums)) {
		weeks = append(weeks, movedWeek{week, sums[week].files, sums[week].bytes})
	}
	return cli.PrintReport(s, &r.ReportFormat, cli.Each(weeks),
		cli.Col("WEEK OF", func(w *movedWeek) string { return w.Week }),
		cli.Col("FILES", func(w *movedWeek) string { return cli.FormatUint(w.Files) }),
		cli.Col("COPIED", func(w *movedWeek) string { return humanize.Bytes(w.Bytes) }),
	)
}

func (r *ReportMoved) printPlaces(s *cli.Streams, moved iter.Seq2[client.ReportedTraffic, error]) error {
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
	return cli.PrintLargest(s, &r.ReportFormat, r.Limit, func(m movedRow) uint64 { return m.Bytes }, cli.Each(rows),
		cli.Col("FROM", func(m *movedRow) string { return m.From }),
		cli.Col("TO", func(m *movedRow) string { return m.To }),
		cli.Col("FILES", func(m *movedRow) string { return cli.FormatUint(m.Files) }),
		cli.Col("COPIED", func(m *movedRow) string { return humanize.Bytes(m.Bytes) }),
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
