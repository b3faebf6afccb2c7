package cataloguecmd

import (
	"slices"
	"strconv"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// quotaUse is the space of one account at one RSE. The quota check counts both locked and unlocked.
type quotaUse struct {
	// files and locked count the replicas that the account's rules lock. unlocked is the size of those that the
	// account has registered, and that no rule locks.
	files            int64
	locked, unlocked uint64
	limit            string
}

func newQuotaUse(files, locked, unlocked int64, limit string) quotaUse {
	return quotaUse{files, uint64(max(locked, 0)), uint64(max(unlocked, 0)), limit}
}

func (u quotaUse) total() uint64 { return u.locked + u.unlocked }

// usageColumns returns the columns of a table of used space, beginning with those in first. On a terminal, USED is
// all that counts against the quota, and its parts follow only if rules lock some of it. In a pipe, scripts rely on
// USED as the space that rules lock, so the total comes last.
func usageColumns[T any](s *cli.Streams, rows []T, use func(*T) quotaUse, first ...cli.Column[T]) []cli.Column[T] {
	size := func(title string, bytes func(quotaUse) uint64) cli.Column[T] {
		return cli.Col(title, func(row *T) string { return humanize.Bytes(bytes(use(row))) })
	}
	files := func(title string) cli.Column[T] {
		return cli.Col(title, func(row *T) string { return strconv.FormatInt(use(row).files, 10) })
	}
	locked := func(u quotaUse) uint64 { return u.locked }
	unlocked := func(u quotaUse) uint64 { return u.unlocked }
	limit := cli.Col("LIMIT", func(row *T) string { return use(row).limit })

	if cli.IsTerminal(s.Out) {
		columns := slices.Concat(first, []cli.Column[T]{size("USED", quotaUse.total), limit})
		if slices.ContainsFunc(rows, func(row T) bool { return use(&row).files > 0 }) {
			columns = append(columns, size("REGISTERED", unlocked), size("IN RULES", locked), files("FILES IN RULES"))
		}
		return columns
	}

	columns := slices.Concat(first, []cli.Column[T]{files("FILES"), size("USED", locked), limit})
	if slices.ContainsFunc(rows, func(row T) bool { return use(&row).unlocked > 0 }) {
		columns = append(columns, size("WITHOUT RULE", unlocked), size("TOTAL USED", quotaUse.total))
	}
	return columns
}

// usageFields returns the lines of dapple account show for one RSE. As in a table, the line usage includes the
// unlocked bytes only on a terminal.
func usageFields(s *cli.Streams, at *client.AccountUsage) []cli.Field {
	u := useOfAccount(at)
	line := func(name string, bytes uint64, rest string) cli.Field {
		return cli.NewField(name, at.RSE+": "+humanize.Bytes(bytes)+rest)
	}
	ofLimit := " of " + u.limit

	switch {
	case u.unlocked == 0:
		return []cli.Field{line("usage", u.locked, ofLimit)}
	case !cli.IsTerminal(s.Out):
		return []cli.Field{line("usage", u.locked, ofLimit), line("unlocked", u.unlocked, " without a rule"), line("total", u.total(), ofLimit)}
	case u.locked == 0:
		return []cli.Field{line("usage", u.unlocked, ofLimit)}
	}
	return []cli.Field{line("usage", u.total(), ofLimit+" ("+humanize.Bytes(u.unlocked)+" registered, "+humanize.Bytes(u.locked)+" in rules)")}
}
