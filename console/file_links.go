package console

import (
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
)

// addLinks makes links of the web URLs of a file's own readable replicas.
func (l *replicaList) addLinks(p *page, scope string) error {
	hasPathNames := sync.OnceValues(func() (bool, error) { return p.hasPathNames(scope) })
	for i := range l.Replicas {
		r := &l.Replicas[i]
		r.Links = map[string]string{}
		for _, pfn := range r.PFNs {
			scheme, rest, _ := strings.Cut(pfn, "://")
			if !r.Readable || r.Since == "" || scheme != "http" && scheme != "https" || strings.ContainsAny(pfn, `<>"`) {
				continue
			}
			r.Links[pfn] = pfn // the template escapes the characters that have no meaning in a URL
			host, path, _ := strings.Cut(rest, "/")
			if !strings.ContainsAny(path, "%?#") {
				continue
			}
			if literal, err := hasPathNames(); err != nil {
				return err
			} else if literal || strings.Contains(path, "#") {
				r.Links[pfn] = scheme + "://" + host + (&url.URL{Path: "/" + path}).EscapedPath()
			}
		}
	}
	return nil
}

// hasPathNames reports whether a scope accepts any path as a name. The PFNs of its files are then literal text, which
// must be escaped in a URL.
func (p *page) hasPathNames(name string) (bool, error) {
	scopes, err := p.api().ScopeOwners(p.ctx())
	return slices.ContainsFunc(scopes, func(s client.OwnedScope) bool { return s.Scope == name && s.PathNames }), err
}
