package console

import (
	"embed"
	"html/template"
	"io/fs"
	"path"
	"strings"
)

//go:embed pages
var pageFiles embed.FS

// templates holds the page templates by name. Each defines "content", which layout.html wraps in a
// complete page. Names that end in ".part" are fragments that scripts load.
type templates map[string]*template.Template

// parseTemplates parses the pages for confined accounts, or for all others. The function confined tells which, because
// shared templates, such as a table of rules, do not get the page.
func parseTemplates(a *assets, confined bool) (templates, error) {
	funcs := templateFuncs(a)
	funcs["confined"] = func() bool { return confined }
	shared, err := template.New("").Funcs(funcs).ParseFS(pageFiles, "pages/layout.html", "pages/shared.html")
	if err != nil {
		return nil, err
	}
	files, err := fs.Glob(pageFiles, "pages/*.html")
	if err != nil {
		return nil, err
	}
	pages := templates{}
	for _, file := range files {
		name := strings.TrimSuffix(path.Base(file), ".html")
		if name == "layout" || name == "shared" {
			continue
		}
		own, err := shared.Clone()
		if err != nil {
			return nil, err
		}
		if pages[name], err = own.ParseFS(pageFiles, file); err != nil {
			return nil, err
		}
	}
	return pages, nil
}
