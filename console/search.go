package console

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/text/where"
)

func searchPath(text string) string { return Root + "search?" + url.Values{"q": {text}}.Encode() }

// showSearch opens the page of what is called like the text, or lists what matches it.
func showSearch(p *page) error {
	text := strings.TrimSpace(p.Query("q"))
	p.Title, p.Section = "Search", "dids"
	if text == "" {
		return p.redirect(Root + "dids")
	}
	if err := checkSearched(text); err != nil {
		return err
	}
	conditions, err := where.ParseLine(text)
	if err != nil {
		return &apiError{Status: http.StatusBadRequest, Message: err.Error()}
	}
	if conditions == nil && strings.Contains(text, "://") {
		return p.openPFN(text)
	}
	if scope, name, whole := strings.Cut(text, ":"); conditions == nil && whole && scope != "" {
		if p.exists(apiPath("dids", scope, name)) {
			return p.redirect(didPath(scope, name))
		}
		return p.redirect(Root + "dids?" + url.Values{"scope": {scope}, "name": {name}}.Encode())
	}
	return p.listHits(text, conditions)
}

// listHits lists the DIDs that satisfy the conditions or, without any, what contains the text.
func (p *page) listHits(text string, conditions []where.Condition) error {
	free, err := p.takeSearchTurn()
	if err != nil {
		return err
	}
	defer free()
	scopes, err := get[[]string](p, "/scopes")
	if err != nil {
		return err
	}
	query := p.r.URL.Query()
	if !query.Has("show") && !query.Has("from") { // tabs and filters stay on the list
		if page, err := p.exactHit(text, scopes); err != nil {
			return err
		} else if page != "" {
			return p.redirect(page)
		}
	}
	found := &searchPage{Text: text, Conditions: conditions, Show: query.Get("show"), Scope: query.Get("scope"), Sort: query.Get("sort"), AllScopes: scopes, query: query}
	if conditions != nil {
		err = found.searchMetadata(p)
	} else {
		found.listOthers(p)
		err = found.searchNames(p)
	}
	if err != nil {
		return err
	}
	found.choose()
	return p.renderUnless(p.addPlaces(found.DIDs), "search", found)
}

// openPFN opens the page of the file that has a replica at a PFN.
func (p *page) openPFN(pfn string) error {
	got, err := p.ask(http.MethodPost, "/replicas/dids", map[string]any{"pfns": []string{pfn}, "rse": nil})
	if err != nil {
		return err
	}
	found, err := decodeLines[map[string]didName](got)
	if err != nil {
		return err
	}
	for _, line := range found {
		for _, file := range line {
			return p.redirect(didPath(file.Scope, file.Name))
		}
	}
	return p.render("search", &searchPage{Text: pfn, query: p.r.URL.Query()})
}

// exists reports whether the API has something at a path.
func (p *page) exists(path string) bool {
	_, err := p.send(call{Method: http.MethodGet, Path: path}, nil)
	return err == nil
}

// exactHit returns the page of the one thing with that name, "" if there is none or if there are several.
func (p *page) exactHit(text string, scopes []string) (page string, err error) {
	var hits []string
	for _, one := range []struct{ api, page string }{
		{apiPath("rses", text), rsePath(text)}, {apiPath("accounts", text), accountPath(text)},
	} {
		if p.exists(one.api) {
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
	for _, name := range p.named(text, scopes) {
		hits = append(hits, didPath(name.Scope, name.Name))
	}
	if len(hits) != 1 {
		return "", nil
	}
	return hits[0], nil
}

// named returns the DIDs with a name in all scopes.
func (p *page) named(name string, scopes []string) (found []didName) {
	most := min(1000, 1+(64<<10)/len(name)) // in one request, which repeats the name for each scope
	for some := range slices.Chunk(scopes, most) {
		dids := make([]didName, len(some))
		for i, scope := range some {
			dids[i] = didName{scope, name}
		}
		body, err := json.Marshal(map[string]any{"dids": dids})
		if err != nil {
			return nil
		}
		got, err := p.send(call{Method: http.MethodPost, Path: "/replicas/exists", Body: string(body)}, nil)
		if err != nil {
			return found // the text can be no name
		}
		answers, err := decodeLines[struct {
			didName
			Exists bool
		}](got)
		if err != nil {
			return found
		}
		for _, a := range answers {
			if a.Exists {
				found = append(found, a.didName)
			}
		}
	}
	return found
}

// ruleDigits is the minimum number of leading digits by which a search finds a rule's id.
const ruleDigits = 6

// ruleByID returns the id of the one rule that begins with these digits, "" for none or several.
func (p *page) ruleByID(digits string) (id string, err error) {
	digits = strings.ToLower(digits)
	if len(digits) < ruleDigits || strings.Trim(digits, "0123456789abcdef") != "" {
		return "", nil
	}
	got, err := p.send(call{Method: http.MethodGet, Path: "/rules?" + url.Values{"id": {digits + "*"}, "page_size": {"2"}}.Encode()}, nil)
	if err != nil {
		return "", err
	}
	rules, err := decodeLines[rule](got)
	if len(rules) == 1 {
		id = rules[0].ID
	}
	return id, err
}
