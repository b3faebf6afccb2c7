package console

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// reportPage holds the data of a page that draws one report as a chart.
type reportPage struct {
	Show string
	// By is the key by which the report groups its sums: account, rse, or a metadata key.
	By string
	// Legend names the bar segments that have their own colour, the largest first. Others is set if there are more segments.
	Legend []string
	Others bool
	Rows   []reportRow
	Weeks  []reportWeek
	// Whole is the sum of the bytes of all rows. Left counts the rows that are not shown.
	Whole, Left int64
	// Partial is set if the time limit ended the report early.
	Partial bool
}

// reportRow is one bar of a chart.
type reportRow struct {
	Scope, Name string
	// Path links to the page of the row's account, RSE, scope or dataset, or is "".
	Path         string
	Files, Bytes int64
	Bar          []segment
	parts        map[string]int64
}

// reportWeek is one column of a weekly chart.
type reportWeek struct {
	client.ReportedWeek
	// At, Wide and High are the column's offset, width and height in a chart of 100 by 100.
	At, Wide, High float64
}

// Top returns the y coordinate of the column's top edge.
func (w reportWeek) Top() float64 { return 100 - w.High }

// report is one of the charts that the page offers.
type report struct {
	Name, Title string
	read        func(p *page, r *reportPage) error
}

// shownRows is the maximum number of bars in a report. legendParts is the number of bar segments with their own colour.
const shownRows, legendParts = 50, 5

// reports lists the charts in the order in which the page offers them.
var reports = []report{
	{"usage", "Usage", readUsageReport},
	{"growth", "Growth", readGrowthReport},
	{"moved", "Moved", readMovedReport},
	{"datasets", "Largest datasets", readDatasetReport},
	{"space", "Space by metadata", readSpaceReport},
}

// Reports returns the charts that the page offers.
func (reportPage) Reports() []report { return reports }

// showReports draws a report.
func showReports(p *page) (err error) {
	page := reportPage{Show: cmp.Or(p.Query("show"), reports[0].Name), By: strings.TrimSpace(p.Query("by"))}
	at := slices.IndexFunc(reports, func(r report) bool { return r.Name == page.Show })
	if at < 0 {
		return errNoPage
	}
	p.Title, p.Section, p.Command = reports[at].Title, "reports", dappleCommand("report", page.Show)
	page.Partial, err = p.withTimeout(p.searchTimeout(), func() error { return reports[at].read(p, &page) })
	if status := statusOf(err); err != nil && page.By != "" && status >= 400 && status < 500 {
		p.setFilterError(err, "by")
		return p.renderAs(status, "reports", page)
	}
	return p.renderUnless(err, "reports", page)
}

// eachLine calls visit for each item on all pages of a list.
func eachLine[T any](p *page, path string, query url.Values, visit func(T)) error {
	query.Set("page_size", "1000")
	p.Calls = append(p.Calls, call{Method: http.MethodGet, Path: path + "?" + query.Encode()})
	for {
		lines, next, err := readList[T](p.quiet(), path, query)
		if err != nil {
			return err
		}
		for _, line := range lines {
			visit(line)
		}
		if next == "" {
			return nil
		}
		query.Set("after", next)
	}
}

// readUsageReport sums up the usage of accounts at RSEs, by account or by RSE.
func readUsageReport(p *page, r *reportPage) error {
	rows := map[string]*reportRow{}
	defer r.layOutBars(rows)
	return eachLine(p, "/reports/usage", url.Values{}, func(l client.ReportedUsage) {
		name, part, path := l.Account, l.RSE, accountPath(l.Account)
		if r.By == "rse" {
			name, part, path = l.RSE, l.Account, rsePath(l.RSE)
		}
		addToRow(rows, name, path, part, l.Files, l.Bytes+l.Unlocked)
	})
}

// readMovedReport sums up the data that movers copied, by pair of sites and by week. An RSE without a
// site counts as its own site.
func readMovedReport(p *page, r *reportPage) error {
	place := func(site, rse *string) string { return cmp.Or(formatAny(site), formatAny(rse), "unknown") }
	rows, weeks := map[string]*reportRow{}, map[string]*reportWeek{}
	defer r.layOutBars(rows)
	err := eachLine(p, "/reports/moved", url.Values{}, func(l client.ReportedTraffic) {
		addToRow(rows, place(l.SourceSite, l.Source)+" → "+place(l.DestinationSite, l.Destination), "", "", l.Files, l.Bytes)
		if weeks[l.Week] == nil {
			weeks[l.Week] = &reportWeek{Week: l.Week, Complete: true}
		}
		weeks[l.Week].Files += l.Files
		weeks[l.Week].Bytes += l.Bytes
	})
	for _, week := range weeks {
		r.Weeks = append(r.Weeks, *week)
	}
	slices.SortFunc(r.Weeks, func(a, b reportWeek) int { return cmp.Compare(a.Week, b.Week) })
	placeColumns(r.Weeks)
	return err
}

// readGrowthReport reads the stored size at the end of each week.
func readGrowthReport(p *page, r *reportPage) (err error) {
	r.Weeks, err = readWeeklySizes(p, client.ReportFilter{}, 52)
	return err
}

// readWeeklySizes returns the stored size at the end of each week. It drops the empty weeks at the
// start, but keeps at least fewestWeeks.
func readWeeklySizes(p *page, filter client.ReportFilter, count int) (weeks []reportWeek, err error) {
	reported, err := p.api().ReportGrowth(p.ctx(), filter, count)
	for _, week := range reported {
		weeks = append(weeks, reportWeek{ReportedWeek: week})
	}

	first := slices.IndexFunc(weeks, func(w reportWeek) bool { return w.Files > 0 })
	if first < 0 {
		first = len(weeks)
	}
	weeks = weeks[min(first, max(len(weeks)-fewestWeeks, 0)):]
	placeColumns(weeks)
	return weeks, err
}

// fewestWeeks is the minimum number of weeks that a chart shows, even for a young catalogue.
const fewestWeeks = 12

// Latest returns the weeks whose file count is above zero, the latest first.
func (r reportPage) Latest() (weeks []reportWeek) {
	for _, w := range slices.Backward(r.Weeks) {
		if w.Files > 0 {
			weeks = append(weeks, w)
		}
	}
	return weeks
}

// reportPart is one page of the API's response for a report over datasets. Next is nil on the last page.
type reportPart[T any] struct {
	Rows []T
	Next *string
}

// eachRow requests all pages of a report over datasets, and calls visit for each row.
func eachRow[T any](p *page, path string, query url.Values, visit func(T)) error {
	p.Calls = append(p.Calls, call{Method: http.MethodGet, Path: path + "?" + query.Encode()})
	for {
		part, err := getJSON[reportPart[T]](p.quiet(), path, query)
		if err != nil {
			return err
		}
		for _, row := range part.Rows {
			visit(row)
		}
		if part.Next == nil {
			return nil
		}
		query.Set("from", *part.Next)
	}
}

// readDatasetReport finds the largest datasets.
func readDatasetReport(p *page, r *reportPage) error {
	rows := map[string]*reportRow{}
	defer r.layOutBars(rows)
	return eachRow(p, "/reports/datasets", url.Values{"limit": {fmt.Sprint(shownRows)}}, func(d client.ReportedDataset) {
		name := d.Scope + ":" + d.Name
		addToRow(rows, name, didPath(d.Scope, d.Name), "", d.Files, d.Bytes)
		rows[name].Scope, rows[name].Name = d.Scope, d.Name
	})
}

// readSpaceReport sums up datasets by a key of their metadata.
func readSpaceReport(p *page, r *reportPage) error {
	r.By = cmp.Or(r.By, "scope")
	p.Command = dappleCommand("report", "space", "--by", r.By)
	rows := map[string]*reportRow{}
	defer r.layOutBars(rows)
	return eachRow(p, "/reports/space", url.Values{"by": {r.By}}, func(l client.ReportedSpace) {
		path := ""
		if l.Value != nil && r.By == "scope" {
			path = Root + "dids?" + url.Values{"scope": {*l.Value}}.Encode()
		}
		addToRow(rows, cmp.Or(formatAny(l.Value), "no value"), path, "", l.Files, l.Bytes)
	})
}

// addToRow adds files and bytes to one segment of a row. It creates the row if needed.
func addToRow(rows map[string]*reportRow, name, path, part string, files, bytes uint64) {
	row := rows[name]
	if row == nil {
		row = &reportRow{Name: name, Path: path, parts: map[string]int64{}}
		rows[name] = row
	}
	row.Files, row.Bytes = row.Files+int64(files), row.Bytes+int64(bytes)
	row.parts[part] += int64(bytes)
}

// layOutBars sets r.Rows to the largest rows and computes their bars. The segments with the most bytes across
// all rows go into r.Legend, and get their own colours.
func (r *reportPage) layOutBars(rows map[string]*reportRow) {
	parts := map[string]int64{}
	for _, row := range rows {
		r.Whole += row.Bytes
		for part, bytes := range row.parts {
			parts[part] += bytes
		}
		r.Rows = append(r.Rows, *row)
	}
	slices.SortFunc(r.Rows, func(a, b reportRow) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name)) })
	r.Left = int64(max(len(r.Rows)-shownRows, 0))
	r.Rows = r.Rows[:min(len(r.Rows), shownRows)]
	for part := range parts {
		r.Legend = append(r.Legend, part)
	}
	slices.SortFunc(r.Legend, func(a, b string) int { return cmp.Or(cmp.Compare(parts[b], parts[a]), cmp.Compare(a, b)) })
	r.Others = len(r.Legend) > legendParts
	r.Legend = r.Legend[:min(len(r.Legend), legendParts)]
	for i := range r.Rows {
		r.Rows[i].Bar = r.barSegments(&r.Rows[i])
	}
	if len(r.Legend) == 1 && r.Legend[0] == "" {
		r.Legend = nil
	}
}

// barSegments returns the segments of a row. Parts without their own colour are merged into the last segment.
func (r *reportPage) barSegments(row *reportRow) []segment {
	var triples []any
	rest := row.Bytes
	for i, part := range r.Legend {
		if bytes := row.parts[part]; bytes > 0 {
			triples = append(triples, fmt.Sprint("part", i), bytes, strings.TrimSpace(part+" "+formatBytes(bytes)))
			rest -= bytes
		}
	}
	return newBar(r.Rows[0].Bytes, append(triples, "", rest, "others "+formatBytes(rest))...)
}

// placeColumns computes the position and size of each week's column.
func placeColumns(weeks []reportWeek) {
	most := uint64(1)
	for _, w := range weeks {
		most = max(most, w.Bytes)
	}
	for i := range weeks {
		wide := 100 / float64(len(weeks))
		weeks[i].At, weeks[i].Wide, weeks[i].High = float64(i)*wide+wide*0.1, wide*0.8, 100*float64(weeks[i].Bytes)/float64(most)
	}
}
