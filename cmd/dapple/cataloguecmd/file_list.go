package cataloguecmd

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/units"
)

// Ls has pointers as filters, so that an empty or zero value is refused instead of selecting all files.
type Ls struct {
	cli.Viewer      `embed:""`
	cli.Format      `embed:""`
	Recursive       bool     `short:"r" env:"-" xor:"folders" help:"List the files in all subfolders, instead of the subfolders."`
	Totals          bool     `env:"-" xor:"folders" help:"Show the number and the size of the selected files below each folder. The node reads them all."`
	Where           []string `env:"-" sep:"none" help:"Only files that meet this condition on the name, size or metadata, such as sample=S7, 'bytes>=1MB' or 'name=*.csv'. Or a JSON object, as in the API. Add -r to see the files in subfolders." placeholder:"KEY=VALUE"`
	Dataset         *string  `env:"-" help:"Only the files of this dataset or container of the scope. They can be in any scope. Implies --recursive." placeholder:"NAME"`
	Count           bool     `env:"-" help:"Print only the number and the size of the selected files, in all subfolders."`
	GroupBy         *string  `env:"-" help:"Count the files for each value of this metadata key. Implies --count." placeholder:"KEY"`
	FewerCopiesThan *int     `env:"-" help:"Only files with fewer good copies than this." placeholder:"N"`
	RSE             *string  `name:"rse" env:"-" help:"Only files with an available replica at this RSE." placeholder:"RSE" predictor:"rse"`
	NotRSE          *string  `name:"not-rse" env:"-" help:"Only files without an available replica at this RSE." placeholder:"RSE" predictor:"rse"`
	CreatedAfter    timeFlag `env:"-" help:"Only files registered at this time or later: a date, such as 2026-03-01, a time, or an age, such as 2d." placeholder:"TIME"`
	CreatedBefore   timeFlag `env:"-" help:"Only files registered before this time." placeholder:"TIME"`
	UpdatedAfter    timeFlag `env:"-" help:"Only files registered, replaced or given other metadata at this time or later. A new copy does not count." placeholder:"TIME"`
	SHA256          *string  `name:"sha256" env:"-" help:"Only files with this SHA-256." placeholder:"HEX"`
	MD5             *string  `name:"md5" env:"-" help:"Only files with this MD5." placeholder:"HEX"`
	Sort            sortFlag `env:"-" help:"Sort the files by bytes, created_at or updated_at. A leading - reverses the order. Prints one page, with the folders first." placeholder:"KEY"`
	Limit           *int     `env:"-" help:"Maximum number of lines. With --sort, the default is 100, and the maximum 1000." placeholder:"N"`
	With            []string `env:"-" enum:"pfns,meta,times" help:"Also show pfns (the best URL, or all in JSON), meta (the metadata), or times (of the last change and read)." placeholder:"PART"`
	Names           string   `arg:"" name:"scope[:prefix]" help:"Scope, or SCOPE:PREFIX for the names that begin with PREFIX. To list a folder, end it with a slash." predictor:"scope"`
}

// timeFlag is an argument for a point in time: a date in UTC, a time, or an age.
type timeFlag struct{ at time.Time }

// UnmarshalText reads the argument for kong.
func (t *timeFlag) UnmarshalText(text []byte) error {
	at, err := units.ParseTime(string(text))
	if age, notAge := units.ParseDuration(string(text)); err != nil && notAge == nil {
		at, err = time.Now().Add(-age), nil
	}
	if err != nil {
		return err
	}

	t.at = at
	return where.CheckZone(string(text), time.Local)
}

// sortFlag is the order of a list of files.
type sortFlag string

// The default and the maximum number of lines of a sorted list, which is one page.
const defaultSortedLines, maxSortedLines = 100, 1000

// Decode reads the argument for kong, which would otherwise take -bytes for a flag.
func (f *sortFlag) Decode(ctx *kong.DecodeContext) error {
	*f = sortFlag(ctx.Scan.Pop().String())
	if !slices.Contains([]string{"bytes", "created_at", "updated_at"}, f.field()) {
		return errors.New("give bytes, created_at or updated_at, with a leading - to reverse the order, or omit the flag to sort by name")
	}
	return nil
}

func (f *sortFlag) field() string { return strings.TrimPrefix(string(*f), "-") }

// Run lists the files and folders.
func (l *Ls) Run(ctx context.Context, s *cli.Streams) error {
	q, err := l.buildQuery()
	if err != nil {
		return err
	}
	if q.Where, err = where.ForFiles(l.Where, time.Local); err != nil {
		return cli.UsageError("--where %w", err)
	}
	if l.Count || l.GroupBy != nil {
		return l.printCounts(ctx, s, q)
	}
	return l.View(ctx, s, func(api *client.Client) error {
		err := cli.PrintList(s, &l.Format, onEmpty(api.FindFiles(ctx, q), func() { l.explainEmpty(ctx, api, q, s.Err) }), l.columns(q)...)
		if l.Sort == "" || l.Limit != nil {
			return err
		}
		return s.ConfirmSuccess(err, "--sort shows at most %d lines: --limit allows up to %d", defaultSortedLines, maxSortedLines)
	})
}

func (l *Ls) printCounts(ctx context.Context, s *cli.Streams, q client.FileQuery) error {
	if l.Totals || l.Sort != "" || l.Limit != nil || len(l.With) > 0 {
		return cli.UsageError("--count and --group-by cannot be combined with --totals, --sort, --limit or --with")
	}
	q.Folders = false
	return l.View(ctx, s, func(api *client.Client) error {
		if l.GroupBy == nil {
			total, err := api.CountFiles(ctx, q)
			if err != nil {
				return err
			}
			if total.Files == 0 {
				l.explainEmpty(ctx, api, q, s.Err)
			}
			return cli.PrintList(s, &l.Format, cli.Each([]client.FileCount{total}),
				cli.Col("FILES", func(c *client.FileCount) string { return cli.FormatCount(&c.Files) }),
				cli.Col("SIZE", func(c *client.FileCount) string { return cli.FormatSize(&c.Bytes) }))
		}
		groups, err := api.CountFilesBy(ctx, q, *l.GroupBy)
		if err != nil {
			return err
		}
		return cli.PrintList(s, &l.Format, onEmpty(cli.Each(groups), func() { l.explainEmpty(ctx, api, q, s.Err) }),
			cli.Col("VALUE", func(g *client.FileGroup) string {
				if text, isText := g.Value.(string); isText {
					return strconv.Quote(text) // "30" and 30 are two groups
				}
				return valueText(g.Value)
			}),
			cli.Col("FILES", func(g *client.FileGroup) string { return cli.FormatCount(&g.Files) }),
			cli.Col("SIZE", func(g *client.FileGroup) string { return cli.FormatSize(&g.Bytes) }))
	})
}

func (l *Ls) columns(q client.FileQuery) []cli.Column[client.FolderEntry] {
	columns := []cli.Column[client.FolderEntry]{
		cli.Col("NAME", func(e *client.FolderEntry) string { return e.Scope + ":" + e.Name }),
		cli.Col("TYPE", func(e *client.FolderEntry) string { return e.Type }),
		cli.Col("FILES", func(e *client.FolderEntry) string { return cli.FormatCount(e.Files) }),
		cli.Col("SIZE", func(e *client.FolderEntry) string { return cli.FormatSize(e.Bytes) }),
		cli.Col("RSES", func(e *client.FolderEntry) string { return cmp.Or(strings.Join(e.RSEs, ","), "-") }),
	}
	add := func(wanted bool, title string, cell func(e *client.FolderEntry) string) {
		if wanted {
			columns = append(columns, cli.Col(title, func(e *client.FolderEntry) string { return cmp.Or(cell(e), "-") }))
		}
	}
	add(l.Sort.field() == "created_at", "CREATED", func(e *client.FolderEntry) string { return cli.TextOrEmpty(e.CreatedAt) })
	add(q.WithTimes, "UPDATED", func(e *client.FolderEntry) string { return cli.TextOrEmpty(e.UpdatedAt) })
	add(q.WithTimes, "READ", func(e *client.FolderEntry) string { return cli.TextOrEmpty(e.AccessedAt) })
	add(q.WithPFNs, "PFN", func(e *client.FolderEntry) string {
		if len(e.PFNs) == 0 {
			return ""
		}
		return e.PFNs[0]
	})
	add(q.WithMeta, "METADATA", func(e *client.FolderEntry) string {
		if len(e.Meta) == 0 {
			return ""
		}
		return valueText(e.Meta)
	})
	return columns
}

func (l *Ls) buildQuery() (client.FileQuery, error) {
	q := client.FileQuery{
		Folders: !l.Recursive && l.Dataset == nil, Dataset: cli.TextOrEmpty(l.Dataset),
		Totals: l.Totals, RSE: cli.TextOrEmpty(l.RSE), MD5: cli.TextOrEmpty(l.MD5), SHA256: cli.TextOrEmpty(l.SHA256),
		CreatedAfter: l.CreatedAfter.at, CreatedBefore: l.CreatedBefore.at, UpdatedAfter: l.UpdatedAfter.at,
		NotRSE: cli.TextOrEmpty(l.NotRSE), Sort: string(l.Sort), WithPFNs: slices.Contains(l.With, "pfns"), WithMeta: slices.Contains(l.With, "meta"),
		WithTimes: slices.Contains(l.With, "times") || l.Sort.field() == "updated_at",
	}
	if q.Scope, q.Prefix, _ = strings.Cut(l.Names, ":"); q.Scope == "" {
		return q, cli.UsageError("%q has no scope: give SCOPE or SCOPE:PREFIX", l.Names)
	}
	for _, filter := range []*string{l.RSE, l.NotRSE, l.MD5, l.SHA256, l.Dataset, l.GroupBy} {
		if filter != nil && *filter == "" {
			return q, cli.UsageError("--dataset, --group-by, --rse, --not-rse, --md5 and --sha256 cannot be empty")
		}
	}
	if l.Dataset != nil && l.Totals {
		return q, cli.UsageError("--dataset lists no folders: use --count instead of --totals")
	}
	if l.FewerCopiesThan != nil {
		if q.FewerCopiesThan = *l.FewerCopiesThan; q.FewerCopiesThan < 1 {
			return q, cli.UsageError("--fewer-copies-than must be at least 1, which selects the files without a good copy")
		}
	}
	if l.Limit != nil {
		if q.Limit = *l.Limit; q.Limit < 1 || l.Sort != "" && q.Limit > maxSortedLines {
			return q, cli.UsageError("--limit must be at least 1, and with --sort at most %d", maxSortedLines)
		}
	} else if l.Sort != "" {
		q.Limit = defaultSortedLines
	}
	return q, nil
}
