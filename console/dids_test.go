package console

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

// A search that goes on from a name, and finds that no other begins with the text, looks for it within all names.
func TestSearchOnWithinNames(t *testing.T) {
	api := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch query := r.URL.Query(); {
		case query.Get("name") == "run*":
			require.Equal(t, "here", query.Get("after"))
		case query.Has("after"):
			w.WriteHeader(http.StatusBadRequest)
		default:
			fmt.Fprintln(w, `{"scope": "s", "name": "the.run1"}`)
		}
	})
	p := &page{console: &Console{Config: Config{API: api}}, r: httptest.NewRequest(http.MethodGet, "/ui/dids?scope=s&name=run&after=here", nil)}
	l := didList{Scope: "s", Type: "all"}
	require.NoError(t, l.searchNames(p, "run"))
	require.Len(t, l.Items, 1)
	require.True(t, l.Within)
}
