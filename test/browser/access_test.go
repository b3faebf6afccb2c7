package browser

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// testAccessReview finds the admins and a key that ends soon.
func testAccessReview(t *testing.T, s *site) {
	ctx := t.Context()
	require.NoError(t, s.root.AddAccount(ctx, "deputy", "USER", ""))
	require.NoError(t, s.root.Call(ctx, "POST", []string{"accounts", "deputy", "attr", "admin"}, map[string]string{"value": "yes"}, nil))
	_, err := s.root.AddAPIKey(ctx, "root", client.NewAPIKey{Name: "nightly", Password: testcluster.Password, Lifetime: 48 * time.Hour})
	require.NoError(t, err)

	b := openTab(s.browser, t, s.URLs()[0])
	b.logIn(testcluster.User, testcluster.Password)
	b.see("API key nightly")
	b.see("Memory")
	b.follow("Show keys")
	b.see("Ends soon")
	require.NoError(t, s.root.RevokeAPIKey(ctx, "root", "nightly"))

	b.follow("Accounts")
	b.see("Admins: deputy, root.")
	b.follow("deputy")
	b.see("Admin User")

	b.open("/ui/accounts/" + guest)
	require.NotContains(t, ask[string](b, "document.querySelector('.lead').innerText"), "Admin")
}
