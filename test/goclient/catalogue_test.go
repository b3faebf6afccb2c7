package goclient

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// A token of one client is good for another one, until it is revoked.
func TestLogIn(t *testing.T) {
	urls := testcluster.Start(t, 1).URLs()
	first, err := client.New(client.Config{URLs: urls, User: testcluster.User, Password: testcluster.Password})
	require.NoError(t, err)
	defer first.Close()
	login, err := first.LogIn(t.Context())
	require.NoError(t, err)
	require.Equal(t, []string{"root", testcluster.User}, []string{login.Account, login.Identity})
	require.Greater(t, time.Until(login.Expires), time.Minute)

	second, err := client.New(client.Config{URLs: urls, Token: login.Token})
	require.NoError(t, err)
	defer second.Close()
	again, err := second.LogIn(t.Context())
	require.NoError(t, err)
	require.Equal(t, login, again)
	require.NoError(t, second.RevokeToken(t.Context(), login.Token))
	_, err = second.LogIn(t.Context())
	require.ErrorIs(t, err, client.ErrUnauthenticated)
}

func TestDIDsAndRSEs(t *testing.T) {
	c, dataset := ruled(t)
	ctx := t.Context()
	found, err := all(c.SearchDIDs(ctx, client.DIDSearch{Scope: "s", Name: "d*", Type: "dataset"}))
	require.NoError(t, err)
	require.Equal(t, []client.FoundDID{{Scope: "s", Name: "d", Type: "DATASET"}}, found)
	found, err = all(c.SearchDIDs(ctx, client.DIDSearch{Scope: "s", Conditions: map[string]string{"bytes.gte": "5"}, Limit: 1}))
	require.NoError(t, err)
	require.Len(t, found, 1)

	counted, err := c.CountDID(ctx, dataset)
	require.NoError(t, err)
	require.Equal(t, uint64(5), *counted.Bytes)
	require.NoError(t, c.SetOpen(ctx, dataset, false))
	closed, err := c.GetDID(ctx, dataset)
	require.NoError(t, err)
	require.False(t, closed.Open)
	require.NoError(t, c.SetOpen(ctx, dataset, true))
	require.NoError(t, c.Detach(ctx, dataset, []client.DIDName{{Scope: "s", Name: "f"}}))
	children, err := all(c.ListContent(ctx, dataset))
	require.NoError(t, err)
	require.Empty(t, children)

	require.NoError(t, c.SetRSEAttribute(ctx, "ONE", "tier", 1))
	attributes, err := c.RSEAttributes(ctx, "ONE")
	require.NoError(t, err)
	require.Contains(t, attributes, "tier")
	require.NoError(t, c.DeleteRSEAttribute(ctx, "ONE", "tier"))
	require.ErrorIs(t, c.DeleteRSEAttribute(ctx, "ONE", "tier"), client.ErrNotFound)
	rse, err := c.GetRSE(ctx, "ONE")
	require.NoError(t, err)
	require.True(t, rse.Readable)

	usage, err := all(c.AccountUsage(ctx, "root", "ONE"))
	require.NoError(t, err)
	require.Equal(t, []client.AccountUsage{{RSE: "ONE", Limit: -1}}, usage)
	require.NoError(t, c.DeleteAccountLimit(ctx, "root", "ONE"))
	scopes, err := c.ScopeOwners(ctx)
	require.NoError(t, err)
	require.Equal(t, []client.OwnedScope{{Scope: "s", Account: "root"}}, scopes)
}
