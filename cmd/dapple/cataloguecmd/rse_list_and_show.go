package cataloguecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dustin/go-humanize"
)

type rseListCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	Expression string `arg:"" optional:"" help:"RSE expression, such as 'country=CH&type=DISK'."`
}

// Run lists the RSEs.
func (l *rseListCmd) Run(ctx context.Context, s *cli.Streams) error {
	return l.View(ctx, s, func(api *client.Client) error {
		return cli.PrintList(s, &l.Format, cli.ExplainExpressionErrors(matchingRSEs(ctx, api, l.Expression), l.Expression),
			cli.Col("RSE", func(r *client.RSE) string { return r.RSE }),
			cli.Col("TYPE", func(r *client.RSE) string { return r.Type }),
			cli.Col("DETERMINISTIC", func(r *client.RSE) string { return cli.YesNo(r.Deterministic) }),
			cli.Col("AVAILABLE FOR", availableFor),
		)
	})
}

// matchingRSEs lists the RSEs of an expression with their settings. It filters the list of all
// RSEs, because the API returns settings only in that list.
func matchingRSEs(ctx context.Context, api *client.Client, expression string) iter.Seq2[client.RSE, error] {
	all := api.ListRSEs(ctx, "")
	if expression == "" {
		return all
	}
	return func(yield func(client.RSE, error) bool) {
		matching := map[string]bool{}
		for r, err := range api.ListRSEs(ctx, expression) {
			if err != nil {
				yield(r, err)
				return
			}
			matching[r.RSE] = true
		}
		for r, err := range all {
			if (err != nil || matching[r.RSE]) && !yield(r, err) {
				return
			}
		}
	}
}

// availableFor formats the operations that an RSE currently allows: read, write and delete.
func availableFor(r *client.RSE) string {
	var uses []string
	for _, use := range []struct {
		name string
		on   bool
	}{{"read", r.Readable}, {"write", r.Writable}, {"delete", r.Deletable}} {
		if use.on {
			uses = append(uses, use.name)
		}
	}
	text := cmp.Or(strings.Join(uses, ","), "nothing")
	switch missing := r.MissingSpace; {
	case r.Away:
		return text + " (away)"
	case missing == nil || *missing == 0:
		return text
	case *missing < 0:
		return text + " (free space unknown)"
	default:
		return text + " (too full by " + humanize.Bytes(uint64(*missing)) + ")"
	}
}

type rseShowCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	factsFlag  `embed:""`
	RSE        string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
}

// shownRSE is the output of rse show.
type shownRSE struct {
	client.RSEDetails
	Attributes map[string]any `json:"attributes"`
	Usage      []client.Usage `json:"usage"`
	safetyFacts
}

// Run shows the RSE.
func (c *rseShowCmd) Run(ctx context.Context, s *cli.Streams) error {
	return c.View(ctx, s, func(api *client.Client) error {
		details, err := api.GetRSE(ctx, c.RSE)
		if err != nil {
			return err
		}
		r := shownRSE{RSEDetails: details}
		if r.Attributes, err = api.RSEAttributes(ctx, c.RSE); err != nil {
			return err
		}
		defer s.PrintWarnings(append(rseattr.Notes(r.Attributes), rseattr.ProtocolNotes(r.ExtendedAttributes)...))
		fields := []cli.Field{
			cli.NewField("rse", c.RSE),
			cli.NewField("type", r.Type),
			cli.NewField("deterministic", cli.YesNo(r.Deterministic)),
			cli.NewField("volatile", cli.YesNo(r.Volatile)),
			cli.NewField("available for", availableFor(&details.RSE)),
		}
		for _, p := range r.Protocols {
			fields = append(fields, cli.NewField("protocol", addressOf(&p)))
		}
		for _, attribute := range valueFields(r.Attributes) {
			if attribute.Name != c.RSE { // every RSE has its own name as an attribute
				fields = append(fields, cli.NewField("attribute", attribute.Name+"="+attribute.Value))
			}
		}
		// Show the limits only to people. Scripts get them from dapple rse limit.
		if cli.IsTerminal(s.Out) && !c.ForPrograms() {
			limits, err := api.RSELimits(ctx, c.RSE)
			if err != nil && !errors.Is(err, client.ErrDenied) {
				return err
			}
			for _, limit := range limitFields(limits) {
				fields = append(fields, cli.NewField("limit", limit.Name+"="+limit.Value))
			}
		}
		for usage, err := range api.RSEUsage(ctx, c.RSE) {
			if errors.Is(err, client.ErrDenied) { // a confined account gets no totals
				break
			}
			if err != nil {
				return err
			}
			r.Usage = append(r.Usage, usage)
			// The usage source "rucio" stands for the catalogue's own count of bytes. Give it a clearer label on a
			// terminal, because people mistake it for a figure that the storage has reported.
			if usage.Source == "rucio" && cli.IsTerminal(s.Out) {
				usage.Source = "in the catalogue"
			}
			fields = append(fields, cli.NewField("usage", usageText(&usage)))
		}
		more, err := c.readFacts(ctx, s, api, &c.Format, &r.safetyFacts, client.VerificationQuery{RSE: c.RSE}, false)
		if err != nil {
			return err
		}
		return cli.PrintItem(s, &c.Format, r, append(fields, more...)...)
	})
}

// usageText formats an RSE's used and free space as one line, which ends with the name of the source of the figures.
func usageText(u *client.Usage) string {
	parts := []string{cli.FormatSize(u.Used) + " used"}
	if u.Free != nil {
		parts = append(parts, cli.FormatSize(u.Free)+" free")
	}
	if u.Files != nil {
		parts = append(parts, cli.FormatCount(u.Files)+" files")
	}
	return strings.Join(parts, ", ") + " (" + u.Source + ")"
}

type rseUsageCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	RSE        string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
}

// Run lists the RSE's usage as reported by each source of figures, such as the catalogue's own count or the
// storage.
func (u *rseUsageCmd) Run(ctx context.Context, s *cli.Streams) error {
	return u.View(ctx, s, func(api *client.Client) error {
		return cli.PrintList(s, &u.Format, api.RSEUsage(ctx, u.RSE),
			cli.Col("SOURCE", func(u *client.Usage) string { return u.Source }),
			cli.Col("USED", func(u *client.Usage) string { return cli.FormatSize(u.Used) }),
			cli.Col("FREE", func(u *client.Usage) string { return cli.FormatSize(u.Free) }),
			cli.Col("FILES", func(u *client.Usage) string { return cli.FormatCount(u.Files) }),
		)
	})
}

// rseAccountsCmd shows each account's usage at an RSE.
type rseAccountsCmd struct {
	cli.Viewer `embed:""`
	cli.Format `embed:""`
	RSE        string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
}

// Run lists the accounts, those that use most first.
func (u *rseAccountsCmd) Run(ctx context.Context, s *cli.Streams) error {
	return u.View(ctx, s, func(api *client.Client) error {
		accounts, err := client.Collect(api.RSEAccounts(ctx, u.RSE))
		if err != nil {
			return err
		}
		slices.SortStableFunc(accounts, func(a, b client.RSEAccount) int { return cmp.Compare(b.Bytes+b.Unlocked, a.Bytes+a.Unlocked) })
		use := func(u *client.RSEAccount) quotaUse {
			return newQuotaUse(u.Files, u.Bytes, u.Unlocked, formatLimit(u.Limit))
		}
		return cli.PrintList(s, &u.Format, cli.Each(accounts), usageColumns(s, accounts, use, cli.Col("ACCOUNT", func(u *client.RSEAccount) string { return u.Account }))...)
	})
}

type rseExportCmd struct {
	cli.Viewer  `embed:""`
	NoDistances bool `env:"-" help:"Leave out the distances between RSEs."`
	Accounts    bool `env:"-" help:"Add the accounts with their identities, without passwords. Beware: if Rucio imports the document, it deletes all other accounts."`
}

// Run prints the exported description of the RSEs as JSON.
func (e *rseExportCmd) Run(ctx context.Context, s *cli.Streams) error {
	return e.View(ctx, s, func(api *client.Client) error {
		document, err := api.ExportData(ctx, client.ExportQuery{NoDistances: e.NoDistances, Accounts: e.Accounts})
		if err != nil {
			return err
		}
		defer document.Close()
		if _, err = io.Copy(s.Out, document); err == nil {
			_, err = fmt.Fprintln(s.Out)
		}
		return err
	})
}
