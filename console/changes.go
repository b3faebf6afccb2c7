package console

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// change is an event of the change feed. It is smaller than client.Change, and keeps only the start of a value.
type change struct {
	Revision      uint64
	Time, Kind    string
	Scope, Name   string
	RSE, Old, New string
	Account, Type string
	ChildScope    string `json:"child_scope"`
	ChildName     string `json:"child_name"`
	Key, Reason   string
	Value         shortValue
}

// shortValue is the beginning of a JSON value as a page shows it. A page has many events, each with up to 64 KiB.
type shortValue string

// UnmarshalJSON implements json.Unmarshaler.
func (s *shortValue) UnmarshalJSON(encoded []byte) error {
	const shownCharacters = 1000
	var value any
	decoder := json.NewDecoder(bytes.NewReader(encoded))
	decoder.UseNumber() // a float64 would lose digits of users' values
	err := decoder.Decode(&value)

	text := formatAny(value)
	if *s = shortValue(fmt.Sprintf("%.*s", shownCharacters, text)); len(*s) < len(text) {
		*s += "…"
	}
	return err
}

// Text says what happened in words.
func (c change) Text() string {
	verb := c.Kind[strings.LastIndex(c.Kind, ".")+1:]
	switch {
	case c.Kind == "setting.changed":
		return c.Key + ": " + cmp.Or(c.Old, "default") + " → " + cmp.Or(c.New, "default")
	case c.Old != "" && c.New != "":
		return stateWord(c.Old) + " → " + stateWord(c.New)
	case c.New != "":
		return verb + " as " + stateWord(c.New)
	case c.Key != "":
		return verb + " " + c.Key + " = " + string(c.Value)
	}
	return verb
}

// Thing returns the label for the kind of object that has changed.
func (c change) Thing() string {
	thing := c.Kind[:max(strings.LastIndex(c.Kind, "."), 0)]
	if thing == "did" || thing == "rse" {
		return strings.ToUpper(thing)
	}
	return stateLabel(thing)
}

// changePage holds a batch of events from the change feed, the latest first. Since is the revision at which the
// batch ends, and from which the browser's next poll continues.
type changePage struct {
	Since  uint64
	Events []change
	// Skipped is the approximate number of events that were omitted because the page is full.
	Skipped int
	// First is set if this is the browser's first poll since it opened the page.
	First  bool
	Filter changeFilter
}

// Next returns the URL from which the page fetches the following changes.
func (c changePage) Next() string {
	query := c.Filter.queryParams()
	query.Set("since", strconv.FormatUint(c.Since, 10))
	return Root + "changes/next?" + query.Encode()
}

// shownChanges is the maximum number of events that one poll of the feed adds to the page.
const shownChanges = 100

// changeGroups lists the groups by which the page can be filtered, with the kinds of changes in each.
var changeGroups = []struct{ Name, Kinds string }{
	{"All", ""},
	{"Rules", "rule,subscription"},
	{"Data", "did,attachment,constituent"},
	{"Replicas", "replica"},
	{"Problems", "bad,badpfn,quarantine"},
	{"RSEs and accounts", "rse,scope,account,setting"},
}

// changeFilter selects events of the feed by kind, scope and RSE expression.
type changeFilter struct {
	Kind, Scope, RSE string
}

// Groups returns the filter groups that the page offers.
func (changeFilter) Groups() any { return changeGroups }

// Next returns the URL from which the page fetches the next changes.
func (f changeFilter) Next() string { return Root + "changes/next?" + f.queryParams().Encode() }

func (f changeFilter) queryParams() url.Values {
	query := url.Values{}
	for key, value := range map[string]string{"kind": f.Kind, "scope": f.Scope, "rse_expression": f.RSE} {
		if value != "" {
			query.Set(key, value)
		}
	}
	return query
}

func (p *page) changeFilter() changeFilter {
	return changeFilter{Kind: p.Query("kind"), Scope: strings.TrimSpace(p.Query("scope")), RSE: strings.TrimSpace(p.Query("rse_expression"))}
}

// showChanges shows the latest changes. The page then polls for new ones.
func showChanges(p *page) error {
	filter := p.changeFilter()
	p.Title, p.Section = "Changes", "changes"
	words := []string{"changes", "--follow"}
	for _, option := range [][2]string{{"--kind", filter.Kind}, {"--scope", filter.Scope}, {"--rse", filter.RSE}} {
		if option[1] != "" {
			words = append(words, option[0], option[1])
		}
	}
	p.Command = dappleCommand(words...)
	p.Calls = append(p.Calls, call{Method: http.MethodGet, Path: strings.TrimSuffix("/changes?"+filter.queryParams().Encode(), "?")})
	if _, err := p.readChanges(filter.queryParams()); err != nil {
		p.setFilterError(err, "rse_expression", "scope")
		return p.renderAs(statusOf(err), "changes", filter)
	}
	return p.renderPage("changes", filter)
}

// farBehind is the maximum number of revisions that an open page catches up on. Older events are skipped, so a
// browser that slept for a night continues near the present.
const farBehind = 2000

// filteredChanges is the number of past revisions that a page with a filter searches when it opens.
const filteredChanges = 20_000

// showNextChanges responds to a browser's poll with the change feed's events after the revision in the parameter
// since, and with the revision to poll from next. Without that parameter, it sends the latest events.
func showNextChanges(p *page) error {
	filter := p.changeFilter()
	query, back := filter.queryParams(), uint64(shownChanges)
	if len(query) > 0 {
		back = filteredChanges
	}
	now, err := p.readChanges(url.Values{}) // without "since", this returns no events, only the feed's current revision
	if err != nil {
		return err
	}
	since, err := strconv.ParseUint(p.Query("since"), 10, 64)
	skipped := uint64(0)
	if err != nil {
		since = now.Since - min(now.Since, back)
	} else if len(query) == 0 && now.Since > since+farBehind {
		skipped = now.Since - since - farBehind
		since += skipped
	}
	query.Set("since", strconv.FormatUint(since, 10))
	next, err := p.readChanges(query)
	if statusOf(err) == http.StatusGone { // the feed begins later, as after a restore
		skipped = 0
		query.Set("since", "0")
		next, err = p.readChanges(query)
	}
	next.Skipped += int(skipped)
	next.First, next.Filter = p.Query("since") == "", filter
	return p.renderUnless(err, "changes.part", next)
}

// readChanges reads the events that query selects. If there are too many, it returns the latest ones.
func (p *page) readChanges(query url.Values) (part changePage, err error) {
	query.Set("follow", "false")
	events, _, err := readList[change](&apiTransport{page: p, tail: shownChanges + 2}, "/changes", query)
	if err != nil {
		return part, err
	}
	since, _ := strconv.ParseUint(query.Get("since"), 10, 64)
	part.Since = since
	for _, e := range events {
		part.Since = max(part.Since, e.Revision)
		if e.Kind != client.KindHeartbeat {
			part.Events = append(part.Events, e)
		}
	}
	if more := len(part.Events) - shownChanges; more > 0 {
		part.Events = part.Events[more:]
		// Derive the number of omitted events from the gap in revisions. That works only without a filter, that is,
		// if the query has just the two parameters "since" and "follow". With since=0, the start is unknown.
		if len(query) == 2 && since > 0 {
			part.Skipped = int(part.Events[0].Revision - since - 1)
		}
	}
	slices.Reverse(part.Events)
	return part, nil
}
