package goclient

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// ruled has a dataset with one file at ONE, and room for root at ONE and TWO.
func ruled(t *testing.T) (*client.Client, client.DIDName) {
	t.Helper()
	c, err := client.New(client.Config{URLs: testcluster.Start(t, 1).URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(c.Close)
	ctx := t.Context()
	require.NoError(t, c.AddScope(ctx, "root", "s"))
	for _, rse := range []string{"ONE", "TWO"} {
		require.NoError(t, c.AddRSE(ctx, rse, client.RSESettings{}))
		require.NoError(t, c.SetAccountLimit(ctx, "root", rse, -1))
	}
	require.NoError(t, c.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: "f", Bytes: 5}}))
	dataset := client.DIDName{Scope: "s", Name: "d"}
	require.NoError(t, c.AddDID(ctx, dataset, "DATASET"))
	require.NoError(t, c.Attach(ctx, dataset, []client.DIDName{{Scope: "s", Name: "f"}}))
	return c, dataset
}

func TestRules(t *testing.T) {
	c, dataset := ruled(t)
	ctx := t.Context()
	ids, err := c.AddRules(ctx, []client.DIDName{dataset}, client.NewRule{Copies: 1, RSEExpression: "ONE", Comment: "why", Lifetime: time.Hour, PurgeReplicas: true})
	require.NoError(t, err)
	require.Len(t, ids, 1)
	_, err = c.AddRules(ctx, []client.DIDName{dataset}, client.NewRule{Copies: 1, RSEExpression: "ONE"})
	require.ErrorIs(t, err, client.ErrConflict)

	rule, err := c.GetRule(ctx, ids[0])
	require.NoError(t, err)
	require.Equal(t, "OK", rule.State)
	require.Equal(t, int64(1), rule.LocksOK)
	require.NotNil(t, rule.ExpiresAt)
	comment, locked := "because", true
	require.NoError(t, c.UpdateRule(ctx, rule.ID, client.RuleUpdate{Comment: &comment, Locked: &locked, Endless: true}))
	require.ErrorIs(t, c.DeleteRule(ctx, rule.ID, false), client.ErrConflict, "it is locked")

	for _, list := range []func(func(client.Rule, error) bool){c.RulesOf(ctx, dataset), c.ListRules(ctx, map[string]string{"scope": "s"})} {
		rules, err := all(list)
		require.NoError(t, err)
		require.Len(t, rules, 1)
		require.Equal(t, &comment, rules[0].Comment)
		require.True(t, rules[0].Locked)
		require.Nil(t, rules[0].ExpiresAt)
	}
	locks, err := all(c.LocksOf(ctx, rule.ID))
	require.NoError(t, err)
	require.Len(t, locks, 1)
	require.NotEmpty(t, locks[0].RSEID)
	locks[0].RSEID = ""
	require.Equal(t, []client.Lock{{Scope: "s", Name: "f", RSE: "ONE", State: "OK", RuleID: rule.ID}}, locks)
	locks, err = all(c.DatasetLocks(ctx, dataset))
	require.NoError(t, err)
	require.Len(t, locks, 1)
}

func TestRulesThatFollowOthers(t *testing.T) {
	c, dataset := ruled(t)
	ctx := t.Context()
	require.NoError(t, c.AddReplicas(ctx, "TWO", []client.NewFile{{Scope: "s", Name: "f", Bytes: 5}}))
	ids, err := c.AddRules(ctx, []client.DIDName{dataset}, client.NewRule{Copies: 2, RSEExpression: "ONE|TWO"})
	require.NoError(t, err)
	reduced, err := c.ReduceRule(ctx, ids[0], 1, "ONE")
	require.NoError(t, err)
	_, err = c.GetRule(ctx, ids[0])
	require.ErrorIs(t, err, client.ErrNotFound)
	moved, err := c.MoveRule(ctx, reduced, "ONE")
	require.NoError(t, err)
	require.NoError(t, c.DeleteRule(ctx, moved, true))

	ids, err = c.AddRules(ctx, []client.DIDName{{Scope: "s", Name: "f"}}, client.NewRule{Copies: 1, RSEExpression: "TWO", AskApproval: true})
	require.NoError(t, err)
	require.NoError(t, c.JudgeRule(ctx, ids[0], false, "no"))
	_, err = c.GetRule(ctx, ids[0])
	require.ErrorIs(t, err, client.ErrNotFound)
}
