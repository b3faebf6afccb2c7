package console

import (
	"embed"
	"html/template"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
)

//go:embed pages
var pageFiles embed.FS

// templates holds the page templates by name. Each defines "content", which layout.html wraps in a
// complete page. Names that end in ".part" are fragments that scripts load.
type templates map[string]*template.Template

// variant selects a set of templates. They ask for it with the functions confined and storage, because shared
// templates, such as a table of rules, do not get the page.
type variant struct {
	confined bool
	// storage is set if the pages show rules, the trash and movers.
	storage bool
}

// storageSections are about managing storage. Their pages are complete even while the menu leaves them out.
var storageSections = []string{"rules", "requests", "trash"}

func (p *page) variant() variant {
	return variant{confined: p.Confined, storage: p.usesStorage() || slices.Contains(storageSections, p.Section)}
}

// usesStorage reports whether the user is logged in to a cluster that uses rules, the trash or movers.
func (p *page) usesStorage() bool {
	isUnused := p.Account == "" || (p.console.OnlyKeepsRecords != nil && p.console.OnlyKeepsRecords())
	return !isUnused
}

// offerRuleList adds a command that lists rules to the page's further commands, if the cluster may have any.
func (p *page) offerRuleList(flag, value string) {
	if p.usesStorage() {
		p.Also = append(p.Also, dappleCommand("rule", "list", flag, value))
	}
}

func lazyTemplates(a *assets) map[variant]func() (templates, error) {
	all := map[variant]func() (templates, error){}
	for _, v := range []variant{{}, {confined: true}, {storage: true}, {confined: true, storage: true}} {
		all[v] = sync.OnceValues(func() (templates, error) { return parseTemplates(a, v) })
	}
	return all
}

func parseTemplates(a *assets, v variant) (templates, error) {
	funcs := templateFuncs(a)
	funcs["confined"] = func() bool { return v.confined }
	funcs["storage"] = func() bool { return v.storage }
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
