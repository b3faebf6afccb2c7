package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/text/units"
)

// lsCmd has pointers as filters, so that an empty or zero value is refused instead of selecting all files.
type lsCmd struct {
	Session         `embed:""`
	Format          `embed:""`
	Recursive       bool     `short:"r" env:"-" xor:"folders" help:"List the files in all subfolders, instead of the subfolders."`
	Totals          bool     `env:"-" xor:"folders" help:"Show the number and the size of the selected files below each folder. The node reads them all."`
	FewerCopiesThan *int     `env:"-" help:"Only files with fewer good copies than this." placeholder:"N"`
	RSE             *string  `name:"rse" env:"-" help:"Only files with an available replica at this RSE." placeholder:"RSE" predictor:"rse"`
	CreatedAfter    timeFlag `env:"-" help:"Only files registered at this time or later: a date, such as 2026-03-01, a time, or an age, such as 2d." placeholder:"TIME"`
	CreatedBefore   timeFlag `env:"-" help:"Only files registered before this time." placeholder:"TIME"`
	SHA256          *string  `name:"sha256" env:"-" help:"Only files with this SHA-256." placeholder:"HEX"`
	MD5             *string  `name:"md5" env:"-" help:"Only files with this MD5." placeholder:"HEX"`
	Names           string   `arg:"" name:"scope[:prefix]" help:"Scope, or SCOPE:PREFIX for the names that begin with PREFIX. To list a folder, end it with a slash." predictor:"scope"`
}

// timeFlag is an argument for a point in time: a date or a time, by default in UTC, or an age.
type timeFlag time.Time

// UnmarshalText reads the argument for kong.
func (t *timeFlag) UnmarshalText(text []byte) error {
	at, err := units.ParseTime(string(text))
	if age, notAge := units.ParseDuration(string(text)); err != nil && notAge == nil {
		at, err = time.Now().Add(-age), nil
	}
	*t = timeFlag(at)
	return err
}

// Run lists the files and folders.
func (l *lsCmd) Run(ctx context.Context, s *Streams) error {
	q, err := l.buildQuery()
	if err != nil {
		return err
	}
	columns := []Column[client.FolderEntry]{
		Col("NAME", func(e *client.FolderEntry) string { return e.Scope + ":" + e.Name }),
		Col("TYPE", func(e *client.FolderEntry) string { return e.Type }),
		Col("FILES", func(e *client.FolderEntry) string { return formatCount(e.Files) }),
		Col("SIZE", func(e *client.FolderEntry) string { return formatSize(e.Bytes) }),
		Col("RSES", func(e *client.FolderEntry) string { return cmp.Or(strings.Join(e.RSEs, ","), "-") }),
	}
	return l.Do(s, func(api *client.Client) error {
		return PrintList(s, &l.Format, onEmpty(api.FindFiles(ctx, q), func() {
			if strings.Contains(q.Prefix, "*") {
				fmt.Fprintln(s.Err, "warning: a prefix has no wildcards: omit the *, or use dapple did list for a pattern")
			}
		}), columns...)
	})
}

func (l *lsCmd) buildQuery() (client.FileQuery, error) {
	q := client.FileQuery{
		Folders: !l.Recursive, Totals: l.Totals, RSE: textOrEmpty(l.RSE), MD5: textOrEmpty(l.MD5), SHA256: textOrEmpty(l.SHA256),
		CreatedAfter: time.Time(l.CreatedAfter), CreatedBefore: time.Time(l.CreatedBefore),
	}
	if q.Scope, q.Prefix, _ = strings.Cut(l.Names, ":"); q.Scope == "" {
		return q, usageError("%q has no scope: give SCOPE or SCOPE:PREFIX", l.Names)
	}
	for _, filter := range []*string{l.RSE, l.MD5, l.SHA256} {
		if filter != nil && *filter == "" {
			return q, usageError("--rse, --md5 and --sha256 cannot be empty")
		}
	}
	if l.FewerCopiesThan != nil {
		if q.FewerCopiesThan = *l.FewerCopiesThan; q.FewerCopiesThan < 1 {
			return q, usageError("--fewer-copies-than must be at least 1, which selects the files without a good copy")
		}
	}
	return q, nil
}
