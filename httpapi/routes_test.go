package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// Every row of the real table is found, and its paths are written one way: without slash at the
// end.
func TestEveryRouteResolves(t *testing.T) {
	ts := newTestServer(t)
	for _, row := range ts.api.routes() {
		require.True(t, row.Path == "/" || row.Path[len(row.Path)-1] != '/', row.Path)
		got := ts.Do(row.Method, strings.NewReplacer(":", "x", "*", "y").Replace(row.Path), "", apitest.Header(rucio.HeaderToken, ""))
		require.NotContains(t, []string{"NotFound"}, got.Class(), row.Path)
		require.NotEqual(t, 405, got.Code, row.Path)
	}
}

func TestInvalidTextInPaths(t *testing.T) {
	ts := newTestServer(t)
	ts.Do("GET", "/rses/%ff", "").Want(t, 400, "InvalidObject")
	ts.Do("GET", "/rses/a%00b", "").Want(t, 400, "InvalidObject")
}
