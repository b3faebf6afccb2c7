package console

import (
	"cmp"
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
	// Uncounted is set if the subfolders lack totals, because counting their files took too long.
	Uncounted bool
	list[client.FolderEntry]
}

// crumb is one folder on the path to the folder that a page shows.
type crumb struct{ Name, Path string }

// Path returns the URL of a folder of the scope.
func (f folderPage) Path(folder string) string {
	query := url.Values{"scope": {f.Scope}}
	if folder != "" {
		query.Set("prefix", folder)
	}
	return Root + "dids?" + query.Encode()
}

// Relative returns a name without the folder that the page shows. A file that has the folder's own name keeps it.
func (f folderPage) Relative(name string) string {
	return cmp.Or(strings.TrimPrefix(name, f.Prefix), name)
}

// maxCrumbs limits the links above a page. Each has its whole path, so their size grows with the square of the depth.
const maxCrumbs = 32

// Crumbs returns the scope and the nearest folders above the page's folder, outermost first.
func (f folderPage) Crumbs() (crumbs []crumb) {
	name, folder := f.Scope, ""
	for part := range strings.SplitAfterSeq(f.Prefix, "/") {
		if part != "" {
			crumbs = append(crumbs, crumb{name, f.Path(folder)})
			name, folder = cmp.Or(strings.TrimSuffix(part, "/"), part), folder+part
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
func showFolder(p *page) (err error) {
	f := folderPage{Scope: p.Query("scope"), Prefix: p.Query("prefix")}
	p.Title, p.Section, p.Command = f.Heading(), "dids", dappleCommand("ls", f.Scope+":"+f.Prefix)
	read := func(totals bool) (err error) {
		query := url.Values{"prefix": {f.Prefix}, "delimiter": {"/"}, "totals": {strconv.FormatBool(totals)}}
		f.list, err = getList[client.FolderEntry](p, apiPath("files", f.Scope), query)
		return err
	}
	if p.Query("after") != "" {
		err = read(p.Query("totals") != "")
	} else if f.Uncounted, err = p.withTimeout(p.searchTimeout(), func() error { return read(true) }); f.Uncounted {
		err = read(false)
	} else if f.Next != "" {
		f.Next += "&totals=true"
	}
	return p.renderUnless(err, "folder", f)
}
