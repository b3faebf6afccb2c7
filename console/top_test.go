package console_test

import (
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestTopIsOnlyForAdmins(t *testing.T) {
	base, root := newCatalogue(t)
	require.NoError(t, root.AddAccount(t.Context(), "ann", "USER", "ann@example.org"))
	require.NoError(t, root.AddIdentity(t.Context(), "ann", client.Identity{Identity: "ann", Type: "USERPASS", Email: "ann@example.org"}, "ann's password"))

	ann := newVisitor(t, base)
	ann.post("/ui/login", url.Values{"user": {"ann"}, "password": {"ann's password"}})
	status, page, _ := ann.get("/ui/top")
	require.Equal(t, 403, status)
	require.NotContains(t, page, "POST /accounts")

	admin := newVisitor(t, base)
	admin.logIn("")
	status, page, _ = admin.get("/ui/top")
	require.Equal(t, 200, status, page)
	for _, want := range []string{`<a href="/ui/accounts/ann">ann</a>`, ">(no login)</td>", ">POST /accounts/:account</td>", ">node1</td>", "dapple cluster top"} {
		require.Contains(t, page, want)
	}
}
