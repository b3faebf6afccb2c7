package program

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestChangesThatAreGone(t *testing.T) {
	node, err := url.Parse(testcluster.Start(t, 1).URLs()[0])
	require.NoError(t, err)
	routes := http.NewServeMux()
	routes.Handle("/", httputil.NewSingleHostReverseProxy(node))
	routes.HandleFunc("/changes", func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusGone)
		fmt.Fprint(w, `{"ExceptionClass":"ChangesGone","ExceptionMessage":"the changes after revision 5 are gone","oldest":20,"index":3}`)
	})
	proxy := httptest.NewServer(routes)
	defer proxy.Close()
	u := newUser(t)
	u.logIn([]string{proxy.URL}, "")
	u.fails(exitFailure, "dapple: the changes after revision 5 are gone. The feed was trimmed, or the cluster was restored or recovered. "+
		"To start with the oldest retained change, use --since 0", "changes --since 5")
}
