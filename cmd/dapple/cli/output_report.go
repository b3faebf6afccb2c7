package cli

import (
	"fmt"
	"iter"
	"strconv"
)

// ReportFormat holds the output flags of reports: the usual ones, and --csv for spreadsheets.
type ReportFormat struct {
	Format `embed:""`
	CSV    bool `name:"csv" help:"Print CSV, for spreadsheets."`
}

// PrintReport prints the rows of a report.
func PrintReport[T any](s *Streams, f *ReportFormat, rows iter.Seq2[T, error], columns ...Column[T]) error {
	if f.CSV {
		return printCSV(s, rows)
	}
	return PrintList(s, &f.Format, rows, columns...)
}

// PrintLargest prints the largest rows of a report, and says if there are more.
func PrintLargest[T any](s *Streams, f *ReportFormat, limit int, bytes func(T) uint64, rows iter.Seq2[T, error], columns ...Column[T]) error {
	shown, all, err := KeepLargest(rows, limit, bytes)
	if err == nil {
		err = PrintReport(s, f, Each(shown), columns...)
	}
	if err == nil && all > len(shown) {
		fmt.Fprintf(s.Err, "these are the largest %d of %d lines: --limit shows more\n", len(shown), all)
	}
	return err
}

// FormatUint formats a number in decimal digits.
func FormatUint(n uint64) string { return strconv.FormatUint(n, 10) }
