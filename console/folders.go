package console

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// folderPage is the page of a scope, which shows the files and subfolders of one folder.
type folderPage struct {
	// Prefix is the folder's name with its final slash, or "" at the top of the scope.
	Scope, Prefix string
	// Sort is the order of the files, as the API names it, or "" for the order of their names.
	Sort string
	// Scopes lists all scopes if the user has not chosen one.
	Scopes []string
	// Uncounted is set if the subfolders lack totals, because counting their files took too long.
	Uncounted bool
	list[client.FolderEntry]
}

// crumb is one folder on the path to the folder that a page shows.
type crumb struct{ Name, Path string }

// Path returns the URL of a folder of the scope, in the order of this page.
func (f folderPage) Path(folder string) string { return f.sortedPath(folder, f.Sort) }

func (f folderPage) sortedPath(folder, sort string) string {
	if sort == "" {
		return folderPath(f.Scope, folder)
	}
	return folderPath(f.Scope, folder) + "&sort=" + url.QueryEscape(sort)
}

// sortColumn is the heading of a column that sorts a folder. Order is "" unless the page is sorted by the column.
type sortColumn struct{ Title, Class, Order, Path string }

// Column returns the heading of the column that sorts by field. Its link puts the largest or newest files first, or
// reverses that order.
func (f folderPage) Column(title, field, class string) sortColumn {
	order, next := "", "-"+field
	switch f.Sort {
	case field:
		order = "ascending"
	case next:
		order, next = "descending", field
	}
	if field == "" { // names have only one order
		next = ""
	}
	return sortColumn{title, class, order, f.sortedPath(f.Prefix, next)}
}

// Relative returns a name without the folder that the page shows. A file that has the folder's own name keeps it.
func (f folderPage) Relative(name string) string {
	return cmp.Or(strings.TrimPrefix(name, f.Prefix), name)
}

// Crumbs returns the scope and the folders above the page's folder.
func (f folderPage) Crumbs() []crumb {
	crumbs := crumbsOf(f.Scope, f.Prefix)
	if f.Prefix == "" || strings.HasSuffix(f.Prefix, "/") {
		return crumbs[:len(crumbs)-1]
	}
	return crumbs
}

// maxCrumbs limits the links above a page. Each has its whole path, so their size grows with the square of the depth.
const maxCrumbs = 32

// crumbsOf returns the scope and the nearest folders that a name lies in, outermost first.
func crumbsOf(scope, name string) []crumb {
	crumbs, folder := []crumb{{scope, folderPath(scope, "")}}, ""
	for part := range strings.SplitAfterSeq(name, "/") {
		if folder += part; strings.HasSuffix(part, "/") {
			crumbs = append(crumbs, crumb{cmp.Or(strings.TrimSuffix(part, "/"), part), folderPath(scope, folder)})
		}
	}
	if len(crumbs) > maxCrumbs {
		crumbs = slices.Delete(crumbs, 1, len(crumbs)-maxCrumbs+1)
		crumbs[1].Name = "…"
	}
	return crumbs
}

// Heading returns the last part of the folder's name, or the scope at its top.
func (f folderPage) Heading() string {
	above := strings.LastIndexByte(strings.TrimSuffix(f.Prefix, "/"), '/')
	return cmp.Or(f.Prefix[above+1:], f.Scope)
}

// showFolder lists a folder of a scope. The first page has the totals of the subfolders if they take little time.
// A cursor is valid only for the same request, so the later pages have totals if the first page had them.
// scopes is nil unless the page also offers the other scopes.
func showFolder(p *page, scopes []string) (err error) {
	f := folderPage{Scope: p.Query("scope"), Prefix: p.Query("prefix"), Sort: p.Query("sort"), Scopes: scopes}
	p.Title, p.Section, p.Command = f.Heading(), "dids", dappleCommand("ls", f.Scope+":"+f.Prefix)
	query := url.Values{"prefix": {f.Prefix}, "delimiter": {"/"}}
	if f.Sort != "" {
		query.Set("sort", f.Sort)
		p.Command = dappleCommand("ls", f.Scope+":"+f.Prefix, "--sort="+f.Sort)
	}
	read := func(totals bool) (err error) {
		query.Set("totals", strconv.FormatBool(totals))
		f.list, err = getList[client.FolderEntry](p, apiPath("files", f.Scope), query)
		return err
	}
	if p.Query("after") != "" {
		err = read(p.Query("totals") != "")
	} else if f.Uncounted, err = p.withTimeout(p.searchTimeout(), func() error { return read(true) }); f.Uncounted {
		err = read(false)
		f.Uncounted = slices.ContainsFunc(f.Items, func(e client.FolderEntry) bool { return e.Type == "FOLDER" })
	} else if f.Next != "" {
		f.Next += "&totals=true"
	}
	return p.renderUnless(err, "folder", f)
}

// probedScopes is the maximum number of scopes in which the page Data looks for files before it opens one.
const probedScopes = 10

// showOwnFiles opens the page Data on the first of the user's scopes that has files, beginning with the one that has
// the account's name. For a user without a scope, it chooses among all scopes, of which there must be one.
func showOwnFiles(p *page, scopes []string) error {
	own, err := getJSON[[]string](p.shown(), apiPath("accounts", p.Account, "scopes"), nil)
	if statusOf(err) == http.StatusNotFound {
		own, err = scopes, nil
	}
	if err != nil {
		return err
	}
	if slices.Contains(own, p.Account) {
		own = slices.Concat([]string{p.Account}, own)
	}
	hasFiles := func(scope string) bool {
		first, _, _ := readList[struct{}](p.quiet(), apiPath("files", scope), url.Values{"page_size": {"1"}, "page_time": {"10ms"}})
		return len(first) > 0
	}
	query := p.r.URL.Query()
	query.Set("scope", own[max(0, slices.IndexFunc(own[:min(len(own), probedScopes)], hasFiles))])
	p.r.URL.RawQuery = query.Encode() // so that the links to further pages name the scope
	return showFolder(p, scopes)
}
