package confine

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// LocalFolders returns the folders of confined accounts and of their scopes, for each RSE that has the protocol file.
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
			for _, e := range elements {
				found[e.Name] = append(found[e.Name], listFolders(e, a.Name, scopes)...)
			}
		}
		return found, nil
	})
}

func listFolders(element *rse.RSE, owner string, scopes []string) (folders []string) {
	if own, _ := element.Attribute(attributeFolder + owner); own != "" {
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
	return slices.Compact(folders)
}
