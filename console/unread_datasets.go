package console

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strconv"
	"time"
)

// unreadPage lists the largest datasets that no one has read for some time.
type unreadPage struct {
	Scopes []string
	// Scope is the scope that was searched, or "" for all.
	Scope string
	Days  int
	Found []unreadDataset
	// Datasets and Bytes are the number and total size of all unread datasets found, including those that the page
	// does not show.
	Datasets, Bytes int64
	// Partial is set if the search timed out.
	Partial bool
}

// unreadDataset is a dataset in a search result, with the time at which it was last read.
type unreadDataset struct {
	didLine
	AccessedAt *string `json:"accessed_at"`
	CreatedAt  *string `json:"created_at"`
}

const (
	// unreadDays is the default number of days without a read after which a dataset is listed.
	unreadDays = 365
	// shownUnread is the maximum number of datasets that the page shows.
	shownUnread = 100
)

// showUnread lists the largest datasets that no one has read recently.
func showUnread(p *page) (err error) {
	p.Title, p.Section = "Not read", "dids"
	found := unreadPage{Scope: p.Query("scope"), Days: unreadDays}
	if days, err := strconv.Atoi(p.Query("days")); err == nil && days > 0 {
		found.Days = min(days, 100*unreadDays)
	}
	if found.Scopes, err = p.api().Scopes(p.ctx()); err != nil {
		return err
	}
	p.Command = dappleCommand("did", "list", "--type", "dataset", "--unread-for", strconv.Itoa(found.Days)+"d", "--sort", "size", cmp.Or(found.Scope, "*"))
	scopes := found.Scopes
	if found.Scope != "" {
		scopes = []string{found.Scope}
	}
	found.Partial, err = p.withTimeout(p.searchTimeout(), func() error {
		for _, scope := range scopes {
			if err := found.searchScope(p, scope); err != nil {
				return err
			}
		}
		return nil
	})
	found.keepLargest()
	return p.renderUnless(err, "unread", found)
}

// searchScope adds the datasets of a scope that were last read more than u.Days ago, or that are that
// old and were never read.
func (u *unreadPage) searchScope(p *page, scope string) error {
	since := time.Now().AddDate(0, 0, -u.Days).UTC().Format(time.RFC3339)
	filters, err := json.Marshal([]map[string]any{{"accessed_at.lt": since}, {"accessed_at": nil, "created_at.lt": since}})
	if err != nil {
		return err
	}
	query := url.Values{"type": {"dataset"}, "long": {"current"}, "page_size": {"1000"}, "filters": {string(filters)}}
	for {
		found, next, err := readList[unreadDataset](p.quiet(), apiPath("dids", scope, "dids", "search"), query)
		if err != nil {
			return err
		}
		for _, d := range found {
			u.Datasets, u.Bytes = u.Datasets+1, u.Bytes+d.sizeOrZero()
		}
		u.Found = append(u.Found, found...)
		u.keepLargest()
		if next == "" {
			return nil
		}
		query.Set("after", next)
	}
}

// sizeOrZero returns the bytes of a dataset, 0 if they are not known.
func (d *unreadDataset) sizeOrZero() int64 {
	if d.Bytes == nil {
		return 0
	}
	return *d.Bytes
}

// keepLargest sorts the datasets by size, and keeps the shownUnread largest.
func (u *unreadPage) keepLargest() {
	slices.SortStableFunc(u.Found, func(a, b unreadDataset) int { return cmp.Compare(b.sizeOrZero(), a.sizeOrZero()) })
	u.Found = u.Found[:min(len(u.Found), shownUnread)]
}
