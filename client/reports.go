package client

import (
	"cmp"
	"context"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"
)

// ReportFilter restricts a report. Empty fields select everything.
type ReportFilter struct {
	Account       string
	RSEExpression string
}

func (f ReportFilter) queryParams() url.Values {
	query := url.Values{}
	if f.Account != "" {
		query.Set("account", f.Account)
	}
	if f.RSEExpression != "" {
		query.Set("rse_expression", f.RSEExpression)
	}
	return query
}

// ReportedUsage is the space that the rules of an account lock at an RSE.
type ReportedUsage struct {
	Account string `json:"account"`
	RSE     string `json:"rse"`
	Files   uint64 `json:"files"`
	Bytes   uint64 `json:"bytes"`
	// Limit is the account's quota: nil if it has none, and -1 if it is unlimited.
	Limit *int64 `json:"bytes_limit"`
	// Unlocked is as in AccountUsage.
	Unlocked uint64 `json:"bytes_unlocked"`
}

// ReportUsage lists the space that each account uses at each RSE.
func (c *Client) ReportUsage(ctx context.Context, f ReportFilter) iter.Seq2[ReportedUsage, error] {
	return streamLines[ReportedUsage](ctx, c, request{method: http.MethodGet, path: "/reports/usage", query: f.queryParams()})
}

// ReportedWeek is the amount of data stored at the end of a week.
type ReportedWeek struct {
	// Week is the date of the week's Monday in UTC, such as 2026-01-05.
	Week  string `json:"week"`
	Files uint64 `json:"files"`
	Bytes uint64 `json:"bytes"`
	// Grown is the change in stored bytes since the previous week, or nil if that week is unknown.
	Grown *int64 `json:"grown_bytes"`
	// Complete is false if some RSEs already held files before their usage was first recorded. The totals are then too low.
	Complete bool `json:"complete"`
}

// ReportGrowth returns the amount of data stored at the end of each recent week, the oldest first.
// If the filter names an account, it returns the space that this account's rules locked.
func (c *Client) ReportGrowth(ctx context.Context, f ReportFilter, weeks int) (all []ReportedWeek, err error) {
	query := f.queryParams()
	query.Set("weeks", strconv.Itoa(weeks))
	return all, c.callJSON(ctx, request{method: http.MethodGet, path: "/reports/growth", query: query}, &all)
}

// ReportedTraffic is the data that movers copied from one RSE to another in a week.
type ReportedTraffic struct {
	// Week is the date of the week's Monday in UTC, such as 2026-01-05.
	Week string `json:"week"`
	// Source is the RSE that was copied from, or nil if the movers did not report it. SourceSite is the value
	// of that RSE's attribute "site", or nil if it has none.
	Source          *string `json:"source"`
	SourceSite      *string `json:"source_site"`
	Destination     *string `json:"destination"`
	DestinationSite *string `json:"destination_site"`
	Files           uint64  `json:"files"`
	Bytes           uint64  `json:"bytes"`
}

// ReportMoved lists the data that movers copied in recent weeks.
func (c *Client) ReportMoved(ctx context.Context, weeks int) iter.Seq2[ReportedTraffic, error] {
	query := url.Values{"weeks": {strconv.Itoa(weeks)}}
	return streamLines[ReportedTraffic](ctx, c, request{method: http.MethodGet, path: "/reports/moved", query: query})
}

// TransferDay summarises the work of movers in the last 24 hours.
type TransferDay struct {
	Files uint64 `json:"files"`
	Bytes uint64 `json:"bytes"`
	// Failures counts failed attempts by their cause, one of the constants such as CauseRefused.
	Failures map[string]uint64 `json:"failures"`
}

// ReportedTransfers is the progress of the copies to an RSE.
type ReportedTransfers struct {
	RSE string `json:"rse"`
	// Waiting copies have not been attempted yet, Running copies are leased to movers, and Failed
	// copies will be retried.
	Waiting uint64 `json:"waiting"`
	Running uint64 `json:"running"`
	Failed  uint64 `json:"failed"`
	// WaitingSince is the time at which the oldest waiting copy became ready to lease, or nil if no
	// copy is waiting for a mover.
	WaitingSince *string `json:"waiting_since"`
	TransferDay
}

// ReportTransfers lists the RSEs of an expression that have pending copies, or had copies in the
// last 24 hours. An empty expression selects all RSEs.
func (c *Client) ReportTransfers(ctx context.Context, expression string) iter.Seq2[ReportedTransfers, error] {
	query := ReportFilter{RSEExpression: expression}.queryParams()
	return streamLines[ReportedTransfers](ctx, c, request{method: http.MethodGet, path: "/reports/transfers", query: query})
}

// ReportedLink summarises the copies between two RSEs.
type ReportedLink struct {
	// Source is the RSE that was copied from, or nil if it is not known.
	Source      *string `json:"source"`
	Destination *string `json:"destination"`
	TransferDay
}

// ReportLinks lists the successful and failed copies between RSEs in the last 24 hours.
func (c *Client) ReportLinks(ctx context.Context) iter.Seq2[ReportedLink, error] {
	return streamLines[ReportedLink](ctx, c, request{method: http.MethodGet, path: "/reports/links"})
}

// DatasetFilter selects datasets for a report.
type DatasetFilter struct {
	// Scope restricts the report to one scope. If it is empty, the report covers all scopes.
	Scope string
	// Parts limits the number of requests that a report makes, or is 0 for no limit. Each request reads up to 20,000 datasets.
	Parts int
}

// ReadDatasets says how many datasets the server examined for a dataset report, and whether those were all.
type ReadDatasets struct {
	Datasets int
	// Complete is false if the report stopped at the limit DatasetFilter.Parts before it had read all datasets.
	Complete bool
}

// ReportedDataset is a dataset with its size.
type ReportedDataset struct {
	Scope     string `json:"scope"`
	Name      string `json:"name"`
	Account   string `json:"account"`
	Files     uint64 `json:"files"`
	Bytes     uint64 `json:"bytes"`
	CreatedAt string `json:"created_at"`
	// AccessedAt is nil if no client has reported a read.
	AccessedAt *string `json:"accessed_at"`
}

// LargestDatasets returns the largest datasets, up to 1,000, the largest first.
func (c *Client) LargestDatasets(ctx context.Context, f DatasetFilter, limit int) (largest []ReportedDataset, read ReadDatasets, err error) {
	query := url.Values{"limit": {strconv.Itoa(limit)}}
	read, err = reportParts(ctx, c, "/reports/datasets", query, f, func(rows []ReportedDataset) {
		largest = append(largest, rows...)
		slices.SortStableFunc(largest, func(a, b ReportedDataset) int { return cmp.Compare(b.Bytes, a.Bytes) })
		largest = largest[:min(limit, len(largest))]
	})
	return largest, read, err
}

// ReportedSpace is the total of the datasets that have the same value for a metadata key.
type ReportedSpace struct {
	// Value is the datasets' value of the metadata key, or nil for the datasets that lack the key.
	Value    *string `json:"value"`
	Datasets uint64  `json:"datasets"`
	Files    uint64  `json:"files"`
	Bytes    uint64  `json:"bytes"`
}

// ReportSpace returns the total size of the datasets for each value of a metadata key, or for each
// scope or account. The largest total comes first.
func (c *Client) ReportSpace(ctx context.Context, f DatasetFilter, key string) (all []ReportedSpace, read ReadDatasets, err error) {
	type value struct {
		text string
		has  bool
	}
	places := map[value]int{}
	read, err = reportParts(ctx, c, "/reports/space", url.Values{"by": {key}}, f, func(rows []ReportedSpace) {
		for _, row := range rows {
			v := value{}
			if row.Value != nil {
				v = value{*row.Value, true}
			}
			i, known := places[v]
			if !known {
				places[v] = len(all)
				all = append(all, row)
				continue
			}
			all[i].Datasets += row.Datasets
			all[i].Files += row.Files
			all[i].Bytes += row.Bytes
		}
	})
	slices.SortStableFunc(all, func(a, b ReportedSpace) int { return cmp.Compare(b.Bytes, a.Bytes) })
	return all, read, err
}

// reportParts requests a dataset report page by page, up to f.Parts pages, and calls add with the rows of each page.
func reportParts[T any](ctx context.Context, c *Client, path string, query url.Values, f DatasetFilter, add func([]T)) (read ReadDatasets, err error) {
	if f.Scope != "" {
		query.Set("scope", f.Scope)
	}
	for n := 1; ; n++ {
		var part struct {
			Rows []T     `json:"rows"`
			Read int     `json:"datasets_read"`
			Next *string `json:"next"`
		}
		if err := c.callJSON(ctx, request{method: http.MethodGet, path: path, query: query}, &part); err != nil {
			return read, err
		}
		add(part.Rows)
		read.Datasets += part.Read
		if read.Complete = part.Next == nil; read.Complete || n == f.Parts {
			return read, nil
		}
		query.Set("from", *part.Next)
	}
}
