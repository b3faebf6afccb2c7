package confine

import (
	"path"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
)

// LocalFolders returns the folders of confined accounts and of their scopes, for each RSE that has the protocol file.
// It includes former folders, where replicas may remain.
// v must be unfiltered. The result is shared, and must not be modified.
func LocalFolders(v kv.View) (map[string][]string, error) {
	return kv.Cached(kv.CacheOf(v), kv.CacheConfinedFolders, struct{}{}, func() (map[string][]string, error) {
		elements, err := kv.Collect(rse.AllShared(v))
		if err != nil {
			return nil, err
		}
		elements = slices.DeleteFunc(elements, func(e *rse.RSE) bool {
			return !slices.ContainsFunc(e.Protocols, func(p rse.Protocol) bool { return p.Scheme == "file" })
		})
		former := make([]map[string][]string, len(elements))
		for i, e := range elements {
			if former[i], err = e.FormerFolders(v); err != nil {
				return nil, err
			}
		}
		found := map[string][]string{}
		for a, err := range account.All(v) {
			if err != nil {
				return nil, err
			}
			if a.Type != account.TypeConfined {
				continue
			}
			scopes, err := account.Scopes(v, a.Name)
			if err != nil {
				return nil, err
			}
			for i, e := range elements {
				found[e.Name] = append(found[e.Name], listFolders(e, a.Name, scopes, former[i][a.Name])...)
			}
		}
		return found, nil
	})
}

func listFolders(element *rse.RSE, owner string, scopes, former []string) (folders []string) {
	if own, _ := element.Attribute(rseattr.ApplicationFolder + owner); own != "" {
		folders = append(folders, own)
	}
	for _, scope := range scopes {
		// The mark shows in which segment of a path the scope ends, whatever the template.
		above, _, found := strings.Cut(element.Path(scope+"\x00", "f"), "\x00")
		segments, depth := strings.Split(element.Path(scope, "f"), "/"), strings.Count(above, "/")+1
		if found && depth < len(segments) {
			folders = append(folders, "/"+strings.Join(segments[:depth], "/"))
		}
	}
	// Links may lead anywhere within a present folder, so the folders below it need no entry.
	isInner := func(inner string) bool {
		return slices.ContainsFunc(folders, func(outer string) bool { return strings.HasPrefix(path.Join("/", inner), path.Join("/", outer)+"/") })
	}
	return slices.Compact(slices.DeleteFunc(slices.Concat(folders, former), isInner))
}
