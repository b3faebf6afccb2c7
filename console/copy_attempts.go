package console

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/console/form"
)

// copyPage shows the movers' copy attempts: the latest ones, or those for one file.
type copyPage struct {
	// File, From and To filter the attempts by SCOPE:NAME and by source and destination RSE expression. "" selects all.
	File, From, To string
	// State is DONE or FAILED, "" for both.
	State string
	// Links are the pairs of RSEs with the most bytes copied in the last 24 hours.
	Links    []client.ReportedLink
	Attempts []client.PastCopy
}

const (
	// shownAttempts and shownCopyLinks are the maximum numbers of attempts and links on the page.
	shownAttempts, shownCopyLinks = 100, 10
)

func showCopies(p *page) (err error) {
	p.Title, p.Section = "Copies", "requests"
	page := copyPage{File: strings.TrimSpace(p.Query("file")), From: strings.TrimSpace(p.Query("from")), To: strings.TrimSpace(p.Query("to")), State: p.Query("state")}
	if page.File != "" {
		err = page.readFile(p)
	} else {
		err = page.readLatest(p)
	}
	if status := statusOf(err); err != nil && status >= 400 && status < 500 {
		p.setFilterError(err, "from", "to", "file")
		return p.renderAs(status, "copies", page)
	}
	return p.renderUnless(err, "copies", page)
}

// readLatest loads the latest attempts to copy files between RSEs that match the page's filters.
func (c *copyPage) readLatest(p *page) (err error) {
	words := []string{"replica", "history"}
	for _, option := range [][2]string{{"--from", c.From}, {"--to", c.To}} {
		if option[1] != "" {
			words = append(words, option[0], option[1])
		}
	}
	p.Command = dappleCommand(words...)
	states := "D,F"
	if c.State != "" {
		states = c.State[:1]
	}
	query := url.Values{
		"src_rse": {cmp.Or(c.From, "*")}, "dst_rse": {cmp.Or(c.To, "*")}, "request_states": {states}, "latest": {"true"}, "limit": {fmt.Sprint(shownAttempts)},
	}
	if c.Attempts, err = getAll[client.PastCopy](p, "/requests/history/list", query); err != nil || c.From+c.To+c.State != "" {
		return err
	}
	return c.readLinks(p)
}

// readLinks finds the pairs of RSEs between which the most bytes were copied. It reads up to 100,000 pairs.
func (c *copyPage) readLinks(p *page) error {
	query := url.Values{"page_size": {"10000"}}
	for range 10 {
		links, next, err := readList[client.ReportedLink](p.shown(), "/reports/links", query)
		if err != nil {
			return err
		}
		c.Links = append(c.Links, links...)
		slices.SortStableFunc(c.Links, func(a, b client.ReportedLink) int { return cmp.Compare(b.Bytes, a.Bytes) })
		c.Links = c.Links[:min(len(c.Links), shownCopyLinks)]
		if next == "" {
			break
		}
		query.Set("after", next)
	}
	return nil
}

// readFile reads the last attempt to copy a file to each RSE that has it or waits for it.
func (c *copyPage) readFile(p *page) error {
	p.Command = dappleCommand("replica", "history", c.File)
	name, whole := form.DID(c.File)
	if !whole {
		return refuse(http.StatusBadRequest, "Write it as SCOPE:NAME.")
	}
	file, err := p.listReplicas(map[string]any{"dids": []any{name}, "all_states": true, "ignore_availability": true, "resolve_archives": false}, true)
	if err != nil {
		return err
	}
	for _, rse := range slices.Sorted(maps.Keys(file.States)) {
		last, err := p.api().LastCopy(p.ctx(), client.DIDName{Scope: name["scope"], Name: name["name"]}, rse)
		if statusOf(err) == http.StatusNotFound {
			p.Calls = p.Calls[:len(p.Calls)-1]
			continue
		}
		if err != nil {
			return err
		}
		c.Attempts = append(c.Attempts, last)
	}
	return nil
}

// copiesPath returns the URL of the page of copies. pairs are query parameters and their values.
func copiesPath(pairs ...string) string {
	values := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		values.Set(pairs[i], pairs[i+1])
	}
	return Root + "copies?" + values.Encode()
}

// formatCauses formats the number of failed copies for each cause.
func formatCauses(failures map[string]uint64) string {
	var parts []string
	for _, cause := range slices.Sorted(maps.Keys(failures)) {
		parts = append(parts, formatCount(failures[cause])+" "+strings.ReplaceAll(cause, "_", " "))
	}
	return strings.Join(parts, ", ")
}
