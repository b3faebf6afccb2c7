package console_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// Every page counts the replicas that an account has registered without a rule, as the quota check does.
func TestUsedSpaceIncludesReplicasWithoutARule(t *testing.T) {
	base, root := newCatalogue(t)
	ctx, password := t.Context(), "long enough for app"
	require.NoError(t, root.AddAccount(ctx, "app", "SERVICE", ""))
	require.NoError(t, root.AddIdentity(ctx, "app", client.Identity{Identity: "app", Type: "USERPASS"}, password))
	require.NoError(t, root.AddScope(ctx, "app", "app"))
	require.NoError(t, root.SetAccountLimit(ctx, "app", "DISK", 1000))
	app, err := client.New(client.Config{URLs: root.URLs(), Account: "app", User: "app", Password: password})
	require.NoError(t, err)
	defer app.Close()
	require.NoError(t, app.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: "app", Name: "f", Bytes: 990}}))

	v := newVisitor(t, base)
	v.logIn("")
	for _, path := range []string{"/ui/accounts/app", "/ui/accounts", "/ui/rses/DISK", "/ui/reports"} {
		_, page, _ := v.get(path)
		require.Regexp(t, `<td class="num end">990.B</td>`, page, path)
		if path != "/ui/reports" {
			require.Regexp(t, `<span class="text-red">99\.0.%`, page, path)
		}
	}
	_, page, _ := v.get("/ui/accounts/app")
	require.Regexp(t, `<strong>990.B</strong> used</p>`, page)
	require.Regexp(t, `<td class="num opt">10.B</td>`, page)
}
