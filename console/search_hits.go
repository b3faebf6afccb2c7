package console

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/where"
)

// searchPage holds the results of the search box.
type searchPage struct {
	Text string
	// Conditions are the metadata conditions in the search text, if it has any.
	Conditions []where.Condition
	// Show is the kind of hit that the selected tab shows, Scope restricts the search to one scope, and Sort is the
	// order. When empty, they mean all kinds, all scopes, and the newest first.
	Show, Scope, Sort string
	AllScopes         []string
	RSEs, Accounts    []string
	Scopes            []string
	// Collections and Files hold all hits. DIDs are the hits on this page, and Rest counts those on later pages.
	Collections, Files nameHits
	DIDs               []didLine
	Rest               int
	query              url.Values
}

// nameHits are the DIDs whose names contain a text.
type nameHits struct {
	Found []didLine
	// Full is set if the search stopped because it reached the maximum number of hits. Left counts the scopes that
	// were not fully searched before the time limit.
	Full bool
	Left int
}

const (
	// mostHits is the maximum number of names that a search counts and sorts.
	mostHits = 1000
	// shownHits is the maximum number of DIDs on one page of search results. It also limits the matching RSEs,
	// accounts and scopes that the page shows.
	shownHits = 100
)

// searchTab is the tab for one kind of search hit.
type searchTab struct {
	Kind, Name, Count, Path string
	// Found is the number of hits followed by a noun, such as "3 files", or "" if there are none.
	Found string
}

// Tabs returns a tab for each kind that has hits. The tab of files is always present, because opening
// it starts the search for files.
func (s *searchPage) Tabs() []searchTab {
	tabs := []searchTab{{Name: "All", Path: s.urlWith("show", "")}}
	for _, kind := range []struct {
		one, several string
		n            int
		more         bool
	}{
		{"dataset", "datasets", len(ofKind(s.Collections.Found, "dataset")), s.Collections.isPartial()},
		{"container", "containers", len(ofKind(s.Collections.Found, "container")), s.Collections.isPartial()},
		{"file", "files", len(s.Files.Found), s.Files.isPartial()},
		{"RSE", "RSEs", len(s.RSEs), len(s.RSEs) == shownHits},
		{"account", "accounts", len(s.Accounts), len(s.Accounts) == shownHits},
		{"scope", "scopes", len(s.Scopes), len(s.Scopes) == shownHits},
	} {
		tab := searchTab{Kind: strings.ToLower(kind.one), Name: strings.ToUpper(kind.several[:1]) + kind.several[1:]}
		if tab.Path = s.urlWith("show", tab.Kind); kind.n > 0 {
			tab.Count, tab.Found = formatCount(kind.n), formatPlural(kind.n, kind.one, kind.several)
		}
		if kind.n > 0 && kind.more {
			tab.Count, tab.Found = tab.Count+"+", "at least "+tab.Found
		}
		if kind.n > 0 || kind.more || tab.Kind == "file" || tab.Kind == s.Show {
			tabs = append(tabs, tab)
		}
	}
	return tabs
}

// Found lists the number of hits of each kind, or returns "" if there are none.
func (s *searchPage) Found() string {
	var found []string
	for _, tab := range s.Tabs() {
		if tab.Found != "" {
			found = append(found, tab.Found)
		}
	}
	return strings.Join(found, ", ")
}

// Shows reports whether the selected tab includes a kind of hit.
func (s *searchPage) Shows(kind string) bool { return s.Show == "" || s.Show == kind }

// Left counts the scopes that were not fully searched in time.
func (s *searchPage) Left() int { return max(s.Collections.Left, s.Files.Left) }

// Full reports whether the search for the selected tab stopped early because it reached the maximum number of hits.
func (s *searchPage) Full() bool { return s.Files.Full || s.Collections.Full && s.Show != "file" }

// Next returns the URL of the next page of hits.
func (s *searchPage) Next() string { return s.urlWith("from", strconv.Itoa(s.firstHit()+shownHits)) }

func (s *searchPage) firstHit() int {
	from, _ := strconv.Atoi(s.query.Get("from"))
	return min(max(from, 0), 2*mostHits)
}

// urlWith returns the URL of this search's first page, with one query parameter changed.
func (s *searchPage) urlWith(key, value string) string {
	query := maps.Clone(s.query)
	query.Del("from")
	query.Set(key, value)
	return Root + "search?" + query.Encode()
}

func ofKind(lines []didLine, kind string) []didLine {
	return slices.DeleteFunc(slices.Clone(lines), func(d didLine) bool { return d.Is() != kind })
}

// listOthers finds the RSEs, accounts and scopes whose names contain the search text, ignoring case.
func (s *searchPage) listOthers(p *page) {
	having := func(names []string, _ error) []string { // ignore errors: the other hits are still useful
		names = slices.DeleteFunc(names, func(name string) bool { return !strings.Contains(strings.ToLower(name), strings.ToLower(s.Text)) })
		return names[:min(len(names), shownHits)]
	}
	if !p.Confined {
		s.RSEs, s.Accounts = having(p.namesOf("rses", mostNames)), having(p.namesOf("accounts", mostNames))
	}
	s.Scopes = having(slices.Clone(s.AllScopes), nil)
}

// searchNames finds the collections whose names contain the text, within the page's time limit. Files
// take much longer, so it searches them only on their tab, or if nothing else matches.
func (s *searchPage) searchNames(p *page) error {
	pattern, scopes, until := s.Text, s.searchedScopes(), time.Now().Add(p.searchTimeout())
	if !strings.Contains(pattern, "*") {
		pattern = "*" + pattern + "*"
	}
	named := url.Values{"name": {pattern}}
	kind, forCollections := "collection", until
	switch s.Show {
	case "file":
		// The user is viewing files, so matching collections are only counted. Give their search a third of the time
		// limit, and leave the rest for the files.
		forCollections = time.Now().Add(p.searchTimeout() / 3)
	case "dataset", "container":
		kind = s.Show
	}
	err := s.searchCollections(p, scopes, named, forCollections, until)
	p.Command = s.listCommand(pattern, "--type", kind)
	if err == nil && (s.Show == "file" || s.Show == "" && s.Found() == "") {
		p.Command = s.listCommand(pattern, "--type", "file")
		return s.searchFiles(p, scopes, named, until)
	}
	return err
}

// searchCollections finds matching datasets and containers. If it finds too many, it searches again for only the
// selected tab's kind, so that the other kind does not crowd it out. first and second are the deadlines of the two
// searches.
func (s *searchPage) searchCollections(p *page, scopes []string, wanted url.Values, first, second time.Time) error {
	err := s.Collections.searchScopes(p, scopes, wanted, "collection", first)
	if err != nil || !s.Collections.Full || s.Show != "dataset" && s.Show != "container" {
		return err
	}
	other := slices.DeleteFunc(s.Collections.Found, func(d didLine) bool { return d.Is() == s.Show })
	err = s.Collections.searchScopes(p, scopes, wanted, s.Show, second)
	s.Collections.Found, s.Collections.Full = append(s.Collections.Found, other...), true
	return err
}

// listCommand returns the shell command that lists the names that match a pattern.
func (s *searchPage) listCommand(pattern string, flags ...string) string {
	words := append([]string{"did", "list", cmp.Or(s.Scope, "*") + ":" + pattern}, flags...)
	if s.Sort == "size" {
		words = append(words, "--sort", "size")
	}
	return dappleCommand(words...)
}

// searchedScopes returns the scopes to search. Names often begin with their scope, so scopes that are a
// prefix of the text come first.
func (s *searchPage) searchedScopes() []string {
	if s.Scope != "" {
		return []string{s.Scope}
	}
	own := func(scope string) int {
		if strings.HasPrefix(s.Text, scope) {
			return -len(scope)
		}
		return 0
	}
	return slices.SortedStableFunc(slices.Values(s.AllScopes), func(a, b string) int { return cmp.Compare(own(a), own(b)) })
}

func (h nameHits) isPartial() bool { return h.Full || h.Left > 0 }

// searchScopes finds the DIDs of a kind in one scope at a time, until a deadline. Each console page shows the user
// which API requests it has made. Of the requests made here, only the one for the first scope is shown.
func (h *nameHits) searchScopes(p *page, scopes []string, wanted url.Values, kind string, until time.Time) error {
	*h = nameHits{Left: len(scopes)}
	// grace is extra time after the deadline, in which the API can return the hits that it has found.
	const grace = 20 * time.Millisecond
	_, err := p.withTimeout(time.Until(until)+grace, func() error {
		for i, scope := range scopes {
			left := time.Until(until).Truncate(time.Millisecond)
			if left <= 0 {
				return nil
			}
			path, query := searchRequest(scope, kind, wanted)
			if i == 0 {
				p.Calls = append(p.Calls, call{Method: http.MethodGet, Path: path + "?" + query.Encode()})
			}
			bounds := url.Values{"page_size": {strconv.Itoa(mostHits - len(h.Found))}, "page_time": {left.String()}}
			found, next, err := readList[didLine](p.quiet(), path, query, bounds)
			if err != nil {
				return err
			}
			if h.Found = append(h.Found, found...); len(h.Found) == mostHits {
				h.Full, h.Left = true, 0
			}
			if h.Full || next != "" {
				return nil
			}
			h.Left--
		}
		return nil
	})
	return err
}

// selectPage sorts the DIDs of the selected tab, and keeps those on this page. Containers come first,
// unless the order is by size.
func (s *searchPage) selectPage() {
	all := slices.Concat(s.Collections.Found, s.Files.Found)
	if s.Show != "" {
		all = ofKind(all, s.Show)
	}
	for i := range all {
		all[i].created, _ = time.Parse(time.RFC1123, all[i].CreatedAt) // an unknown time is the oldest
	}
	slices.SortFunc(all, func(a, b didLine) int {
		first := strings.Compare(a.Is(), b.Is())
		switch s.Sort {
		case "size":
			x, _ := toFloat(a.Bytes)
			y, _ := toFloat(b.Bytes)
			first = cmp.Compare(y, x)
		case "":
			first = cmp.Or(first, b.created.Compare(a.created))
		}
		return cmp.Or(first, strings.Compare(a.Scope, b.Scope), strings.Compare(a.Name, b.Name))
	})
	all = all[min(s.firstHit(), len(all)):]
	s.DIDs = all[:min(len(all), shownHits)]
	s.Rest = len(all) - len(s.DIDs)
	spelling := regexp.MustCompile("(?i)" + regexp.QuoteMeta(strings.ToValidUTF8(s.Text, "")))
	for i := range s.DIDs {
		s.DIDs[i].Searched = spelling.FindString(s.DIDs[i].Name)
	}
}
