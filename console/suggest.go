package console

import (
	"net/http"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// shownSuggestions is the maximum number of completions that a text field of the web console offers.
const shownSuggestions = 20

// suggestDIDs responds with completions of the typed text: scopes, or DIDs once the text has a colon.
func suggestDIDs(p *page) error {
	typed := strings.TrimSpace(p.Query("did"))
	scope, name, whole := strings.Cut(typed, ":")
	names := []string{}
	if !whole {
		scopes, err := p.api().Scopes(p.ctx())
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
			search := client.DIDSearch{Scope: scope, Name: name + "*", Type: kind, Limit: shownSuggestions}
			found, err := client.Collect(p.quietAPI().SearchDIDs(p.ctx(), search))
			if statusOf(err) == http.StatusNotFound {
				// The typed scope does not exist, so there are no names to suggest.
				return nil
			}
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
