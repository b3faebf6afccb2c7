package console

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// shownSuggestions is the maximum number of completions that a text field of the web console offers.
const shownSuggestions = 20

// suggestDIDs responds with completions of the typed text: scopes, or DIDs once the text has a colon.
func suggestDIDs(p *page) error {
	typed := strings.TrimSpace(p.Query("did"))
	scope, name, whole := strings.Cut(typed, ":")
	names := []string{}
	if !whole {
		scopes, err := getJSON[[]string](p, "/scopes")
		if err != nil {
			return err
		}
		for _, s := range scopes {
			if strings.HasPrefix(s, typed) && len(names) < shownSuggestions {
				names = append(names, s+":")
			}
		}
		return p.renderPage("suggest.part", names)
	}
	_, err := p.withTimeout(searchTime, func() error {
		for _, kind := range []string{"collection", "file"} {
			query := url.Values{"name": {name + "*"}, "type": {kind}, "long": {"true"}, "limit": {"20"}}
			got, err := p.callAPI(call{Method: http.MethodGet, Path: apiPath("dids", scope, "dids", "search") + "?" + query.Encode()}, nil)
			if statusOf(err) == http.StatusNotFound {
				// The typed scope does not exist, so there are no names to suggest.
				return nil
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
