package console_test

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestRSEFormStoresOnlyAChosenProtection(t *testing.T) {
	base, root := newCatalogue(t)
	useRules(t, root)
	v := newVisitor(t, base)
	_, page, _ := v.logIn("/ui/actions/add-rse")
	require.Contains(t, page, `value="default" selected`)
	require.NotContains(t, page, "keep-last-copies")

	for _, c := range []struct {
		rse, keep, shown string
		stored           any
	}{
		{"PLAIN", "default", "kept until you delete their files", nil},
		{"ARCHIVE", "yes", "kept until you empty the trash", true},
		{"SCRATCH", "no", "Not kept", false},
	} {
		status, _, _ := v.post("/ui/actions/add-rse", url.Values{"name": {c.rse}, "type": {"DISK"}, "keep": {c.keep}})
		require.Equal(t, http.StatusOK, status)

		attributes, err := root.RSEAttributes(t.Context(), c.rse)
		require.NoError(t, err)
		require.Equal(t, c.stored, attributes[client.AttributeKeepLastCopies], c.rse)
		_, page, _ = v.get("/ui/rses/" + c.rse)
		require.Contains(t, page, c.shown)
	}
}
