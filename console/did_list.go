package console

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// didList is the page that searches one scope for DIDs.
type didList struct {
	Scopes []string
	// Scope, Name and Type are the search terms. Before the user searches, Scope is the first of Scopes.
	Scope, Name, Type string
	// InFolder is set if the search covers the folder Prefix, which is "" at the top of the scope.
	InFolder bool
	Prefix   string
	// Within is set if no name begins with the search text, so that the page lists the names that contain it.
	// ByChecksum is set if the page lists the files that have the text as a checksum.
	Within, ByChecksum bool
	list[didLine]
}

// didTypes lists the DID types that a search can select.
var didTypes = []string{"collection", "dataset", "container", "file", "all"}

// Unknown reports whether the searched scope does not exist.
func (l didList) Unknown() bool { return !slices.Contains(l.Scopes, l.Scope) }

// Types returns the DID types that a search can select.
func (didList) Types() []string { return didTypes }

// Crumbs returns the scope and the folders down to the one that is searched.
func (l didList) Crumbs() []crumb { return crumbsOf(l.Scope, l.Prefix) }

// showDIDs searches a scope for names. Without a name or a type, it shows a folder.
func showDIDs(p *page) (err error) {
	p.Title, p.Section, p.Command = "Data", "dids", dappleCommand("did", "list")
	found := didList{
		Scope: p.Query("scope"), Name: strings.TrimSpace(p.Query("name")), Type: cmp.Or(p.Query("type"), didTypes[0]),
		InFolder: p.r.URL.Query().Has("prefix"), Prefix: p.Query("prefix"),
	}
	if len(found.Prefix) > maxName {
		return refuse(http.StatusBadRequest, "the folder's name is longer than a name may be")
	}
	if found.Scopes, err = p.api().Scopes(p.ctx()); err != nil {
		return err
	}
	// Users paste SCOPE:NAME. In a folder, a colon may also be a part of a file's name.
	if scope, name, whole := strings.Cut(found.Name, ":"); whole && (!found.InFolder || slices.Contains(found.Scopes, scope)) {
		found.Scope, found.Name, found.InFolder, found.Prefix = scope, name, false, ""
	}
	browses := found.Name == "" && (p.Query("type") == "" || found.InFolder)
	switch {
	case found.Scope == "" && found.Name != "":
		return p.redirectTo(searchPath(found.Name))
	case found.Scope == "" && len(found.Scopes) == 0:
		return p.renderPage("dids", found)
	case found.Scope == "" && browses:
		return showOwnFiles(p, found.Scopes)
	case browses && !found.Unknown():
		return showFolder(p, nil)
	case found.Scope == "":
		found.Scope = found.Scopes[0]
	}
	if err = found.searchNames(p, cmp.Or(found.Name, "*")); err == nil {
		err = p.addPlaces(found.Items)
	}
	return p.renderUnless(err, "dids", found)
}

// searchesFor returns the searches for a text, in the order in which to try them. In a folder, the text matches
// anywhere below it. Elsewhere, text without wildcards matches as a prefix or, failing that, as a substring.
// A part of a file's name matches in any case.
func (l *didList) searchesFor(text string) []url.Values {
	var searches []url.Values
	switch {
	case l.InFolder && strings.Contains(text, "*"):
		searches = []url.Values{{"name": {l.Prefix + "*" + strings.TrimLeft(strings.TrimPrefix(text, l.Prefix), "*")}}}
	case l.InFolder:
		searches = []url.Values{{"name": {l.Prefix + "*" + strings.TrimPrefix(text, l.Prefix) + "*"}}}
	case strings.ContainsAny(text, "*%"):
		searches = []url.Values{{"name": {text}}}
	default:
		searches = []url.Values{{"name": {text + "*"}}, {"name": {"*" + text + "*"}}}
	}
	if l.Type != "file" && l.Type != "all" {
		return searches
	}
	last := len(searches) - 1
	switch anyCase := inAnyCase(l.Prefix, strings.TrimPrefix(text, l.Prefix)); {
	case anyCase == nil, l.Unknown():
	case strings.Contains(text, "%"): // it may be a wildcard
		searches = append(searches, anyCase)
	case l.Type == "file":
		searches[last] = anyCase
	default:
		searches[last].Set("type", "collection")
		searches = append(searches, anyCase)
	}
	return withChecksum(searches, text, l.Prefix)
}

// searchNames lists the results of the first search for a text that finds something. If that search covers only
// the collections, the files of the next search follow them.
func (l *didList) searchNames(p *page, text string) (err error) {
	const step = "step" // query parameter that says to which search a later page belongs
	searches := l.searchesFor(text)
	first, _ := strconv.Atoi(p.Query(step))
	for i := min(max(first, 0), len(searches)-1); i < len(searches); i++ {
		wanted, collections := searches[i], l.Items
		l.ByChecksum = isChecksumSearch(wanted)
		l.Within = !l.InFolder && (wanted.Get("name") == "*"+text+"*" || wanted.Has("where"))
		p.Command = searchCommand(l.Scope, wanted)
		path, query := searchRequest(l.Scope, l.Type, wanted)
		query.Set("page_time", searchTime.String())
		if l.list, err = getList[didLine](p, path, query); err != nil {
			return err
		}
		// A wildcard in the folder's own name also matches other folders.
		l.Items = slices.DeleteFunc(l.Items, func(d didLine) bool { return !strings.HasPrefix(d.Name, l.Prefix) })
		l.Items = slices.Concat(collections, l.Items)
		if len(l.Items) > 0 && !wanted.Has("type") || l.Next != "" {
			return nil
		}
		here := p.r.URL.Query()
		here.Del("after") // the cursor belongs to the search that has ended
		here.Set(step, strconv.Itoa(i+1))
		p.r.URL.RawQuery = here.Encode()
	}
	return nil
}
