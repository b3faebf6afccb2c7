package console_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// The account that holds most comes first, however many accounts have names before its own.
func TestLargestAccountOfMany(t *testing.T) {
	base, root := newCatalogue(t, "f")
	ctx := t.Context()
	for i := range 100 {
		require.NoError(t, root.AddAccount(ctx, fmt.Sprintf("a%03d", i), "USER", ""))
	}
	require.NoError(t, root.AddAccount(ctx, "zoe", "GROUP", "zoe@example.org"))
	require.NoError(t, root.SetAccountLimit(ctx, "zoe", "DISK", -1))
	_, err := root.AddRules(ctx, []client.DIDName{{Scope: "s", Name: "f"}}, client.NewRule{Copies: 1, RSEExpression: "DISK", Account: "zoe"})
	require.NoError(t, err)
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/accounts")
	require.Contains(t, page, "zoe@example.org")
	require.Contains(t, page, `href="?sort=name">All from A to Z`)
}
