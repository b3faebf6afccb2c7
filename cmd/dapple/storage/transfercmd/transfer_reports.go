package transfercmd

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// ReportTransfers is the command dapple report transfers.
type ReportTransfers struct {
	cli.Viewer       `embed:""`
	cli.ReportFormat `embed:""`
	RSE              string `name:"rse" env:"-" help:"Only copies to the RSEs of this expression." placeholder:"EXPRESSION" predictor:"rse"`
}

// Run shows the pending transfers of each RSE, sorted by RSE name.
func (r *ReportTransfers) Run(ctx context.Context, s *cli.Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		now := time.Now()
		err := cli.PrintReport(s, &r.ReportFormat, api.ReportTransfers(ctx, r.RSE),
			cli.Col("RSE", func(t *client.ReportedTransfers) string { return t.RSE }),
			cli.Col("WAITING", func(t *client.ReportedTransfers) string { return cli.FormatUint(t.Waiting) }),
			cli.Col("RUNNING", func(t *client.ReportedTransfers) string { return cli.FormatUint(t.Running) }),
			cli.Col("TO RETRY", func(t *client.ReportedTransfers) string { return cli.FormatUint(t.Failed) }),
			cli.Col("OLDEST", func(t *client.ReportedTransfers) string { return formatAge(t.WaitingSince, now) }),
			cli.Col("LAST 24H", func(t *client.ReportedTransfers) string { return humanize.Bytes(t.Bytes) }),
			cli.Col("FAILURES", func(t *client.ReportedTransfers) string { return formatFailures(t.Failures) }),
		)
		if err != nil {
			return err
		}
		return noteStuck(ctx, s, api)
	})
}

// noteStuck prints the number of stuck rules per RSE expression to standard error. The copies that these rules
// still need are in no transfer queue, so a report of pending transfers would not show them.
func noteStuck(ctx context.Context, s *cli.Streams, api *client.Client) error {
	const most = 1000
	rules := map[string]int{}
	for rule, err := range cli.AtMost(api.ListRules(ctx, map[string]string{"state": "STUCK"}), most) {
		if err != nil {
			return err
		}
		rules[rule.RSEExpression]++
	}
	for _, expression := range slices.Sorted(maps.Keys(rules)) {
		fmt.Fprintf(s.Err, "stuck rules for %s: %d; dapple replica list-waiting shows their copies\n", cli.EscapeControls(expression), rules[expression])
	}
	return nil
}

// ReportLinks is the command dapple report links.
type ReportLinks struct {
	cli.Viewer       `embed:""`
	cli.ReportFormat `embed:""`
	Limit            int `env:"-" default:"100" help:"Maximum number of lines." placeholder:"N"`
}

// Run shows the transfers per link (a pair of source and destination), the link with the most bytes first.
func (r *ReportLinks) Run(ctx context.Context, s *cli.Streams) error {
	return r.View(ctx, s, func(api *client.Client) error {
		return cli.PrintLargest(s, &r.ReportFormat, r.Limit, func(l client.ReportedLink) uint64 { return l.Bytes }, api.ReportLinks(ctx),
			cli.Col("FROM", func(l *client.ReportedLink) string { return siteOrRSE(nil, l.Source) }),
			cli.Col("TO", func(l *client.ReportedLink) string { return siteOrRSE(nil, l.Destination) }),
			cli.Col("FILES", func(l *client.ReportedLink) string { return cli.FormatUint(l.Files) }),
			cli.Col("LAST 24H", func(l *client.ReportedLink) string { return humanize.Bytes(l.Bytes) }),
			cli.Col("FAILURES", func(l *client.ReportedLink) string { return formatFailures(l.Failures) }),
		)
	})
}

// formatFailures formats the numbers of failed copies by cause.
func formatFailures(byCause map[string]uint64) string {
	var parts []string
	for _, cause := range slices.Sorted(maps.Keys(byCause)) {
		parts = append(parts, fmt.Sprintf("%d %s", byCause[cause], strings.ReplaceAll(cause, "_", " ")))
	}
	return strings.Join(parts, ", ")
}

// formatAge formats the time elapsed since an API timestamp, or "-" for nil.
func formatAge(since *string, now time.Time) string {
	if since == nil {
		return "-"
	}
	at, err := time.Parse(time.RFC1123, *since)
	if err != nil {
		return *since
	}
	switch d := max(now.Sub(at), 0); {
	case d < time.Minute:
		return d.Round(time.Second).String()
	case d < 48*time.Hour:
		return strings.TrimSuffix(d.Round(time.Minute).String(), "0s")
	default:
		return fmt.Sprintf("%dd", d/(24*time.Hour))
	}
}

// History is the command dapple replica history.
type History struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	From       string       `env:"-" default:"*" help:"Only copies from the RSEs of this expression." placeholder:"EXPRESSION" predictor:"rse"`
	To         string       `env:"-" default:"*" help:"Only copies to the RSEs of this expression." placeholder:"EXPRESSION" predictor:"rse"`
	Failed     bool         `env:"-" help:"Only attempts that have failed."`
	Limit      int          `env:"-" default:"100" help:"Maximum number of lines, up to 1000." placeholder:"N"`
	File       *cli.DIDName `arg:"" optional:"" name:"scope:name" help:"Show the last attempt to copy this file to each RSE instead."`
}

// Run lists the attempts to copy files, the latest first. If a file is given, it lists the last attempt for each
// RSE.
func (h *History) Run(ctx context.Context, s *cli.Streams) error {
	if h.File != nil && (h.From != "*" || h.To != "*") {
		return cli.UsageError("--from and --to select attempts of all files: leave out %s", h.File)
	}
	return h.View(ctx, s, func(api *client.Client) error {
		attempts := api.CopyHistory(ctx, client.CopyHistoryQuery{From: h.From, To: h.To, Failed: h.Failed, Limit: h.Limit})
		if h.File != nil {
			attempts = cli.FilterItems(attemptsOf(ctx, api, client.DIDName(*h.File)), func(a *client.PastCopy) bool { return !h.Failed || a.State == "FAILED" })
		}
		return cli.PrintList(s, &h.Format, attempts,
			cli.Col("ENDED", func(a *client.PastCopy) string { return cli.Moment(&a.EndedAt) }),
			cli.Col("FILE", func(a *client.PastCopy) string { return a.Scope + ":" + a.Name }),
			cli.Col("FROM", func(a *client.PastCopy) string { return siteOrRSE(nil, a.Source) }),
			cli.Col("TO", func(a *client.PastCopy) string { return a.RSE }),
			cli.Col("STATE", func(a *client.PastCopy) string { return a.State }),
			cli.Col("SIZE", func(a *client.PastCopy) string { return cli.FormatSize(&a.Bytes) }),
			cli.Col("ERROR", func(a *client.PastCopy) string { return cli.TextOrEmpty(a.Error) }),
		)
	})
}

// attemptsOf yields the last attempt to copy a file to each RSE that has it or waits for it.
func attemptsOf(ctx context.Context, api *client.Client, file client.DIDName) iter.Seq2[client.PastCopy, error] {
	return func(yield func(client.PastCopy, error) bool) {
		for r, err := range api.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{file}, AllStates: true}) {
			if err != nil {
				yield(client.PastCopy{}, err)
				return
			}
			for _, rse := range slices.Sorted(maps.Keys(r.States)) {
				last, err := api.LastCopy(ctx, client.DIDName{Scope: r.Scope, Name: r.Name}, rse)
				if errors.Is(err, client.ErrNotFound) { // the replica was uploaded or registered at this RSE, not copied
					continue
				}
				if err != nil {
					yield(last, err)
					return
				}
				if !yield(last, nil) {
					return
				}
			}
		}
	}
}
