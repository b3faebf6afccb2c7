package console_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestPagesOfferOldDataWithoutAMajority(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	const mark, offer = "This page may show old data", "Use old data"
	cluster := testcluster.Start(t, 3)
	base := cluster.URLs()[0]
	root, err := client.New(client.Config{URLs: []string{base}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(root.Close)
	require.NoError(t, root.AddRSE(t.Context(), "DISK", client.RSESettings{}))
	_, err = root.GetRSE(t.Context(), "DISK") // the node has caught up
	require.NoError(t, err)
	cluster.StopNode(1)
	cluster.StopNode(2)

	v := newVisitor(t, base)
	status, page, _ := v.logIn("/ui/")
	require.Equal(t, http.StatusOK, status)
	require.Contains(t, page, "Overview")

	status, page, _ = v.get("/ui/rses?expression=DISK")
	require.Equal(t, http.StatusServiceUnavailable, status)
	require.Contains(t, page, `href="/ui/rses?consistency=local&amp;expression=DISK">`+offer)
	require.NotContains(t, page, mark)

	status, page, _ = v.get("/ui/rses?consistency=local&expression=DISK")
	require.Equal(t, http.StatusOK, status)
	require.Contains(t, page, `href="/ui/rses/DISK"`)
	require.Contains(t, page, mark)
	require.Contains(t, page, `href="/ui/rses?expression=DISK">Show current data`)

	for _, path := range []string{"rses/DISK", "dids", "rules", "accounts", "reports", "trash", "requests", "bad", "changes", "backup"} {
		status, _, _ = v.get("/ui/" + path)
		require.Equal(t, http.StatusServiceUnavailable, status, path)
		status, _, _ = v.get("/ui/" + path + "?consistency=local")
		require.Equal(t, http.StatusOK, status, path)
	}

	status, page, _ = v.get("/ui/actions/add-scope?consistency=local")
	require.Equal(t, http.StatusServiceUnavailable, status, "a form leads to a change")
	require.NotContains(t, page, offer)
}
