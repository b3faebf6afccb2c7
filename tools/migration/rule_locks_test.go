package migration

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// lockLines describes the rules of a server with their locks.
func lockLines(t *testing.T, c *client.Client) (lines []string) {
	t.Helper()
	for _, one := range all(t, client.Lines[object](t.Context(), c, []string{"rules"}, nil, nil)) {
		name := fmt.Sprint(one["name"], " ", one["rse_expression"])
		lines = append(lines, fmt.Sprint(name, " ", one["state"], " ", one["ignore_availability"], " ", one["ignore_account_limit"]))
		for _, lock := range all(t, c.LocksOf(t.Context(), one["id"].(string))) {
			lines = append(lines, fmt.Sprint(name, ": ", lock.Name, " ", lock.RSE, " ", lock.State))
		}
	}
	slices.Sort(lines)
	return lines
}

// store registers files at an RSE, and attaches them to a dataset unless its name is empty.
func store(t *testing.T, c *client.Client, rse, dataset, prefix string, count int) {
	t.Helper()
	var files []client.NewFile
	var names []client.DIDName
	for i := range count {
		names = append(names, did(fmt.Sprint(prefix, i)))
		files = append(files, client.NewFile{Scope: "data", Name: names[i].Name, Bytes: 1, Adler32: "00000001"})
	}
	require.NoError(t, c.AddReplicas(t.Context(), rse, files))
	if dataset != "" {
		require.NoError(t, c.Attach(t.Context(), did(dataset), names))
	}
}

func TestRulesKeepTheirLocks(t *testing.T) {
	p := newPair(t)
	c, ctx := p.source, t.Context()
	require.NoError(t, c.SetAccountLimit(ctx, "alice", "TAPE", -1))
	require.NoError(t, c.SetAccountLimit(ctx, "alice", "DISK", -1))
	require.NoError(t, c.SetRSEAttribute(ctx, "DISK", "site", "a"))
	require.NoError(t, c.SetRSEAttribute(ctx, "DISK", "campaign", "dr1"))
	for name, one := range map[string]struct{ expression, grouping string }{
		"moved": {"site=a", "DATASET"}, "over": {"campaign=dr1", "ALL"}, "spare": {"DISK|TAPE", "NONE"},
	} {
		require.NoError(t, c.AddDID(ctx, did(name), "DATASET"))
		store(t, c, "DISK", name, name, 10)
		_, err := c.AddRules(ctx, []client.DIDName{did(name)}, client.NewRule{Account: "alice", Copies: 1, RSEExpression: one.expression, Grouping: one.grouping})
		require.NoError(t, err)
	}
	if testrun.Long() { // more locks than one request sets, and more files than one command settles
		store(t, c, "DISK", "spare", "many", batchSize/2)
		store(t, c, "DISK", "spare", "more", batchSize/2)
	}
	store(t, c, "TAPE", "", "spare", 10)
	require.NoError(t, c.SetRSEAttribute(ctx, "DISK", "site", "b"))
	require.NoError(t, c.SetRSEAttribute(ctx, "TAPE", "site", "a"))
	require.NoError(t, c.DeleteRSEAttribute(ctx, "DISK", "campaign"))
	require.NoError(t, c.SetAccountLimit(ctx, "alice", "DISK", 1))
	call(t, c, "PUT", object{"availability_write": false}, "rses", "DISK")
	requireCopied := func() {
		t.Helper()
		p.copied(t)
		require.Equal(t, lockLines(t, c), lockLines(t, p.target))
		jobs, err := p.target.LeaseCopies(ctx, client.Lease{Limit: 1, Seconds: 60})
		require.NoError(t, err)
		require.Empty(t, jobs)
	}
	requireCopied()

	// The target's rule sends the new files to TAPE, which has got the only quota, before it learns of their locks.
	call(t, c, "PUT", object{"availability_write": true}, "rses", "DISK")
	require.NoError(t, c.SetAccountLimit(ctx, "alice", "DISK", -1))
	store(t, c, "DISK", "spare", "later", 3)
	require.NoError(t, c.SetAccountLimit(ctx, "alice", "DISK", 1))
	requireCopied()

	store(t, p.target, "DISK", "moved", "new", 1)
	require.Equal(t, ruleStuck, rulesByRSE(t, p.target, "moved")["site=a"]["state"], "the quota holds for new files")
}

// Earlier releases copied a rule beyond its quota by approving it.
func TestExemptionOfAnEarlierCopyEnds(t *testing.T) {
	p := newPair(t)
	p.copied(t)
	changeRule(t, p.target, "set", "DISK", object{"lifetime": -1})
	_, err := p.target.AddRules(t.Context(), []client.DIDName{did("set")}, client.NewRule{Copies: 1, RSEExpression: "DISK", Account: "alice", Notify: "C", AskApproval: true})
	require.NoError(t, err)
	changeRule(t, p.target, "set", "DISK", object{"approve": true})
	p.copied(t)
	require.Equal(t, false, rulesByRSE(t, p.target, "set")["DISK"]["ignore_account_limit"])
}
