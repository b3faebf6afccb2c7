package console

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// shownSuggestions is the maximum number of names that a field offers.
const shownSuggestions = 20

// suggestDIDs answers with names that begin with what was typed into a field: scopes, then what is in one.
func suggestDIDs(p *page) error {
	typed := strings.TrimSpace(p.Query("did"))
	scope, name, whole := strings.Cut(typed, ":")
	names := []string{}
	if !whole {
		scopes, err := get[[]string](p, "/scopes")
		if err != nil {
			return err
		}
		for _, s := range scopes {
			if strings.HasPrefix(s, typed) && len(names) < shownSuggestions {
				names = append(names, s+":")
			}
		}
		return p.render("suggest.part", names)
	}
	_, err := p.within(searchTime, func() error {
		for _, kind := range []string{"collection", "file"} {
			query := url.Values{"name": {name + "*"}, "type": {kind}, "long": {"true"}, "limit": {"20"}}
			got, err := p.send(call{Method: http.MethodGet, Path: apiPath("dids", scope, "dids", "search") + "?" + query.Encode()}, nil)
			if statusOf(err) == http.StatusNotFound {
				return nil // there is no such scope yet
			}
			if err != nil {
				return err
			}
			found, err := decodeLines[didLine](got)
			if err != nil {
				return err
			}
			for _, d := range found {
				names = append(names, d.Scope+":"+d.Name)
			}
		}
		return nil
	})
	names = slices.Clip(names[:min(len(names), shownSuggestions)])
	return p.renderUnless(err, "suggest.part", names)
}
