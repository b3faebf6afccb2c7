package console

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
)

func searchPath(text string) string { return Root + "search?" + url.Values{"q": {text}}.Encode() }

// showSearch redirects to the page of the object that the search text names, or lists the matches.
func showSearch(p *page) error {
	text := strings.TrimSpace(p.Query("q"))
	p.Title, p.Section = "Search", "dids"
	if text == "" {
		return p.redirectTo(Root + "dids")
	}
	if err := checkSearched(text); err != nil {
		return err
	}
	conditions, err := parseConditions(text)
	if err != nil {
		return refuse(http.StatusBadRequest, "%v", err)
	}
	if conditions == nil && strings.Contains(text, "://") {
		return p.openPFN(text)
	}
	if scope, name, whole := strings.Cut(text, ":"); conditions == nil && whole && scope != "" {
		if p.pathExists(apiPath("dids", scope, name), nil) {
			return p.redirectTo(didPath(scope, name))
		}
		return p.redirectTo(Root + "dids?" + url.Values{"scope": {scope}, "name": {name}}.Encode())
	}
	return p.listHits(text, conditions)
}

// listHits lists the DIDs that satisfy the metadata conditions of a search. Without conditions, it lists the
// catalogue objects, such as RSEs and DIDs, whose names contain the search text.
func (p *page) listHits(text string, conditions []where.Condition) error {
	free, err := p.takeSearchPermit()
	if err != nil {
		return err
	}
	defer free()
	scopes, err := p.api().Scopes(p.ctx())
	if err != nil {
		return err
	}
	query := p.r.URL.Query()
	// Redirect to an exact match, unless the user has chosen a tab or a later page of the results.
	if !query.Has("show") && !query.Has("from") {
		if page, err := p.exactHit(text, scopes); err != nil {
			return err
		} else if page != "" {
			return p.redirectTo(page)
		}
	}
	found := &searchPage{Text: text, Conditions: conditions, Show: query.Get("show"), Scope: query.Get("scope"), Sort: query.Get("sort"), AllScopes: scopes, query: query}
	switch {
	case found.OnlyFiles():
		err = found.queryFiles(p)
	case conditions != nil:
		err = found.searchMetadata(p)
	default:
		found.listOthers(p)
		err = found.searchNames(p)
	}
	if err != nil {
		return err
	}
	found.selectPage()
	if err := found.addMatchedValues(p); err != nil {
		return err
	}
	return p.renderUnless(p.addPlaces(found.DIDs), "search", found)
}

// openPFN opens the page of the file that has a replica at a PFN.
func (p *page) openPFN(pfn string) error {
	found, err := client.Collect(p.api().DIDsOfPFNs(p.ctx(), []string{pfn}))
	if err != nil {
		return err
	}
	for _, line := range found {
		for _, file := range line {
			return p.redirectTo(didPath(file.Scope, file.Name))
		}
	}
	return p.renderPage("search", &searchPage{Text: pfn, query: p.r.URL.Query()})
}

// pathExists reports whether a GET of an API path succeeds.
func (p *page) pathExists(path string, query url.Values) bool {
	_, _, err := readList[struct{}](p.quiet(), path, query)
	return err == nil
}

// exactHit returns the URL of the only RSE, account, scope, rule or DID that text names. It returns ""
// if there is none, or more than one.
func (p *page) exactHit(text string, scopes []string) (page string, err error) {
	var hits []string
	for _, one := range []struct{ api, page string }{
		{apiPath("rses", text), rsePath(text)}, {apiPath("accounts", text), accountPath(text)},
	} {
		if !p.Confined && p.pathExists(one.api, nil) {
			hits = append(hits, one.page)
		}
	}
	if slices.Contains(scopes, text) {
		hits = append(hits, Root+"dids?"+url.Values{"scope": {text}}.Encode())
	}
	id, err := p.ruleByID(text)
	if err != nil {
		return "", err
	}
	if id != "" {
		hits = append(hits, rulePath(id))
	}
	for _, name := range p.findNamedDIDs(text, scopes) {
		hits = append(hits, didPath(name.Scope, name.Name))
	}
	if len(hits) != 1 {
		return "", nil
	}
	return hits[0], nil
}

// findNamedDIDs returns the DIDs that have exactly this name in any of the scopes.
func (p *page) findNamedDIDs(name string, scopes []string) (found []client.DIDName) {
	most := min(1000, 1+(64<<10)/len(name)) // scopes per request, which repeats the name for each scope
	for some := range slices.Chunk(scopes, most) {
		dids := make([]client.DIDName, len(some))
		for i, scope := range some {
			dids[i] = client.DIDName{Scope: scope, Name: name}
		}
		answers, err := client.Collect(p.quietAPI().Exists(p.ctx(), dids, ""))
		if err != nil {
			return found // the API refused the request, as it does if the text is not a valid name
		}
		for _, a := range answers {
			if a.Exists {
				found = append(found, client.DIDName{Scope: a.Scope, Name: a.Name})
			}
		}
	}
	return found
}

// ruleDigits is the minimum number of leading digits by which a search finds a rule's id.
const ruleDigits = 6

// ruleByID returns the id of the only rule whose id begins with digits, or "" if there are none or several.
func (p *page) ruleByID(digits string) (id string, err error) {
	digits = strings.ToLower(digits)
	if len(digits) < ruleDigits || strings.Trim(digits, "0123456789abcdef") != "" {
		return "", nil
	}
	rules, _, err := readList[client.Rule](p.quiet(), "/rules", url.Values{"id": {digits + "*"}, "page_size": {"2"}})
	if len(rules) == 1 {
		id = rules[0].ID
	}
	return id, err
}
