package cli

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
	"github.com/dustin/go-humanize"
)

// rseCmd groups the commands for storage elements.
type rseCmd struct {
	List      rseListCmd      `cmd:"" help:"List the RSEs, or those that match an expression."`
	Show      rseShowCmd      `cmd:"" help:"Show an RSE with its attributes, protocols and usage."`
	Usage     rseUsageCmd     `cmd:"" help:"Show how full an RSE is."`
	Accounts  rseAccountsCmd  `cmd:"" help:"Show the accounts whose rules use an RSE."`
	Add       rseAddCmd       `cmd:"" help:"Add an RSE."`
	Mark      rseMarkCmd      `cmd:"" help:"Declare a folder to be the storage of an RSE: for a new disk, a clone or a deleted marker."`
	Update    rseUpdateCmd    `cmd:"" help:"Open or close an RSE for reading, writing and deleting."`
	Delete    rseDeleteCmd    `cmd:"" help:"Delete an RSE that has no replicas, and no last copies in its trash. No file on its storage is touched."`
	Attribute rseAttributeCmd `cmd:"" help:"Show or change the attributes of an RSE."`
	Protocol  rseProtocolCmd  `cmd:"" help:"Show or change the protocols of an RSE."`
	Limit     rseLimitCmd     `cmd:"" help:"Show or change the limits of an RSE, such as MinFreeSpace."`
	Distance  rseDistanceCmd  `cmd:"" help:"Show or change the distance from one RSE to another."`
	Transfers rseTransfersCmd `cmd:"" help:"Show or change how many copies may run at a time, and how fast."`
	Shares    rseSharesCmd    `cmd:"" help:"Show or change the share of transfers that each activity gets."`
	Drain     rseDrainCmd     `cmd:"" help:"Move the rules off an RSE, so that it may be switched off."`

	Protocols      rseProtocolsCmd      `cmd:"" help:"List the protocols of an RSE with their priorities."`
	SetProtocol    rseSetProtocolCmd    `cmd:"" help:"Add a protocol to an RSE, or change its prefix and priorities."`
	DeleteProtocol rseDeleteProtocolCmd `cmd:"" help:"Delete a protocol of an RSE."`

	Export rseExportCmd `cmd:"" help:"Print all RSEs with their settings and distances as one JSON document."`
	Import rseImportCmd `cmd:"" help:"Add and update RSEs, distances and accounts from an exported document. Nothing is deleted."`

	Quarantined rseQuarantinedCmd `cmd:"" help:"List the files at an RSE that are quarantined, because the catalogue does not know them."`
	Release     rseReleaseCmd     `cmd:"" help:"Release files from quarantine. They stay at the RSE."`
}

type rseListCmd struct {
	Viewer     `embed:""`
	Format     `embed:""`
	Expression string `arg:"" optional:"" help:"RSE expression, such as 'country=CH&type=DISK'."`
}

// Run lists the RSEs.
func (l *rseListCmd) Run(ctx context.Context, s *Streams) error {
	return l.View(ctx, s, func(api *client.Client) error {
		return PrintList(s, &l.Format, explainExpressionErrors(matchingRSEs(ctx, api, l.Expression), l.Expression),
			Col("RSE", func(r *client.RSE) string { return r.RSE }),
			Col("TYPE", func(r *client.RSE) string { return r.Type }),
			Col("DETERMINISTIC", func(r *client.RSE) string { return yesNo(r.Deterministic) }),
			Col("AVAILABLE FOR", availableFor),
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
	Viewer    `embed:""`
	Format    `embed:""`
	factsFlag `embed:""`
	RSE       string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
}

// shownRSE is the output of rse show.
type shownRSE struct {
	client.RSEDetails
	Attributes map[string]any `json:"attributes"`
	Usage      []client.Usage `json:"usage"`
	safetyFacts
}

// Run shows the RSE.
func (c *rseShowCmd) Run(ctx context.Context, s *Streams) error {
	return c.View(ctx, s, func(api *client.Client) error {
		details, err := api.GetRSE(ctx, c.RSE)
		if err != nil {
			return err
		}
		r := shownRSE{RSEDetails: details}
		if r.Attributes, err = api.RSEAttributes(ctx, c.RSE); err != nil {
			return err
		}
		defer s.printWarnings(append(rseattr.Notes(r.Attributes), rseattr.ProtocolNotes(r.ExtendedAttributes)...))
		fields := []field{
			NewField("rse", c.RSE),
			NewField("type", r.Type),
			NewField("deterministic", yesNo(r.Deterministic)),
			NewField("volatile", yesNo(r.Volatile)),
			NewField("available for", availableFor(&details.RSE)),
		}
		for _, p := range r.Protocols {
			fields = append(fields, NewField("protocol", addressOf(&p)))
		}
		for _, attribute := range valueFields(r.Attributes) {
			if attribute.name != c.RSE { // every RSE has its own name as an attribute
				fields = append(fields, NewField("attribute", attribute.name+"="+attribute.value))
			}
		}
		// Show the limits only to people. Scripts get them from dapple rse limit.
		if isTerminal(s.Out) && !c.ForPrograms() {
			limits, err := api.RSELimits(ctx, c.RSE)
			if err != nil && !errors.Is(err, client.ErrDenied) {
				return err
			}
			for _, limit := range limitFields(limits) {
				fields = append(fields, NewField("limit", limit.name+"="+limit.value))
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
			if usage.Source == "rucio" && isTerminal(s.Out) {
				usage.Source = "in the catalogue"
			}
			fields = append(fields, NewField("usage", usageText(&usage)))
		}
		more, err := c.readFacts(ctx, s, api, &c.Format, &r.safetyFacts, client.VerificationQuery{RSE: c.RSE}, false)
		if err != nil {
			return err
		}
		return printItem(s, &c.Format, r, append(fields, more...)...)
	})
}

// usageText formats an RSE's used and free space as one line, which ends with the name of the source of the figures.
func usageText(u *client.Usage) string {
	parts := []string{formatSize(u.Used) + " used"}
	if u.Free != nil {
		parts = append(parts, formatSize(u.Free)+" free")
	}
	if u.Files != nil {
		parts = append(parts, formatCount(u.Files)+" files")
	}
	return strings.Join(parts, ", ") + " (" + u.Source + ")"
}

type rseUsageCmd struct {
	Viewer `embed:""`
	Format `embed:""`
	RSE    string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
}

// Run lists the RSE's usage as reported by each source of figures, such as the catalogue's own count or the
// storage.
func (u *rseUsageCmd) Run(ctx context.Context, s *Streams) error {
	return u.View(ctx, s, func(api *client.Client) error {
		return PrintList(s, &u.Format, api.RSEUsage(ctx, u.RSE),
			Col("SOURCE", func(u *client.Usage) string { return u.Source }),
			Col("USED", func(u *client.Usage) string { return formatSize(u.Used) }),
			Col("FREE", func(u *client.Usage) string { return formatSize(u.Free) }),
			Col("FILES", func(u *client.Usage) string { return formatCount(u.Files) }),
		)
	})
}

// rseAccountsCmd shows each account's usage at an RSE.
type rseAccountsCmd struct {
	Viewer `embed:""`
	Format `embed:""`
	RSE    string `arg:"" name:"rse" help:"The RSE." predictor:"rse"`
}

// Run lists the accounts, those that use most first.
func (u *rseAccountsCmd) Run(ctx context.Context, s *Streams) error {
	return u.View(ctx, s, func(api *client.Client) error {
		accounts, err := client.Collect(api.RSEAccounts(ctx, u.RSE))
		if err != nil {
			return err
		}
		slices.SortStableFunc(accounts, func(a, b client.RSEAccount) int { return cmp.Compare(b.Bytes+b.Unlocked, a.Bytes+a.Unlocked) })
		use := func(u *client.RSEAccount) quotaUse {
			return newQuotaUse(u.Files, u.Bytes, u.Unlocked, formatLimit(u.Limit))
		}
		return PrintList(s, &u.Format, Each(accounts), usageColumns(s, accounts, use, Col("ACCOUNT", func(u *client.RSEAccount) string { return u.Account }))...)
	})
}

type rseExportCmd struct {
	Viewer      `embed:""`
	NoDistances bool `env:"-" help:"Leave out the distances between RSEs."`
	Accounts    bool `env:"-" help:"Add the accounts with their identities, without passwords. Beware: if Rucio imports the document, it deletes all other accounts."`
}

// Run prints the exported description of the RSEs as JSON.
func (e *rseExportCmd) Run(ctx context.Context, s *Streams) error {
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
