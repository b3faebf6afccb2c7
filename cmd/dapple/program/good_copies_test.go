package program

import (
	"iter"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func rowsOf[T any](t *testing.T, list iter.Seq2[T, error]) (rows []T) {
	t.Helper()
	for row, err := range list {
		require.NoError(t, err)
		rows = append(rows, row)
	}
	return rows
}

func TestStrangersReplicaCountsOnceItIsRead(t *testing.T) {
	testrun.Slow(t)
	const scratch, md5 = "A_SCRATCHDISK", "0123456789abcdef0123456789abcdef"
	ctx, u, urls := t.Context(), newUser(t), testcluster.Start(t, 1).URLs()
	u.logIn(urls, "")
	for _, words := range []string{"scope add s", "account add joe", "rse add ONE", "rse add " + scratch} {
		u.prints(words)
	}
	logIn := func(account, user, password string) *client.Client {
		api, err := client.New(client.Config{URLs: urls, User: user, Password: password, Account: account})
		require.NoError(t, err)
		t.Cleanup(api.Close)
		return api
	}
	root := logIn("root", testcluster.User, testcluster.Password)
	require.NoError(t, root.AddIdentity(ctx, "joe", client.Identity{Identity: "joe", Type: "USERPASS", Email: "joe@example.org"}, "a long secret"))
	joe := logIn("joe", "joe", "a long secret")
	files := []client.NewFile{{Scope: "s", Name: "f", Bytes: 3, MD5: md5}}
	require.NoError(t, root.AddReplicas(ctx, "ONE", files))
	require.NoError(t, joe.AddReplicas(ctx, scratch, files))
	u.prints("did add s:d s:f")
	u.prints("rse update ONE --no-write")
	u.fails(cli.ExitFailure, "it has the last good copies of 1 files", "rse drain ONE"+drainFast)

	claims := rowsOf(t, root.UnvouchedReplicas(ctx, scratch))
	require.Len(t, claims, 1)
	require.Equal(t, client.UnvouchedReplica{Scope: "s", Name: "f", RSE: scratch, State: "AVAILABLE", Claimant: "joe", Version: claims[0].Version}, claims[0])
	require.Empty(t, rowsOf(t, root.UnvouchedReplicas(ctx, "ONE")))
	require.Equal(t, []client.Verification{{RSE: scratch, Files: 1, Bytes: 3, Unvouched: 1}, {RSE: "ONE", Files: 1, Bytes: 3}},
		rowsOf(t, joe.Verification(ctx, client.VerificationQuery{Scope: "s", Name: "d"})))

	read := client.VerifiedReplica{Scope: "s", Name: "f", Bytes: 3, MD5: md5, IfVersion: claims[0].Version}
	_, err := joe.ReportVerified(ctx, scratch, []client.VerifiedReplica{read})
	require.ErrorContains(t, err, "joe can not report verified replicas")
	_, err = root.ReportVerified(ctx, scratch, []client.VerifiedReplica{{Scope: "s", Name: "f", MD5: "xyz"}})
	require.ErrorIs(t, err, client.ErrInvalid)
	stale, short, unknown := read, read, read
	stale.IfVersion, short.Bytes, unknown.Name = 1, 2, "g"
	others, err := root.ReportVerified(ctx, scratch, []client.VerifiedReplica{stale, short, unknown, read})
	require.NoError(t, err)
	require.Equal(t, []client.NotVerified{
		{Scope: "s", Name: "f", Reason: "the replica has changed since it was read"},
		{Scope: "s", Name: "f", Reason: "the catalogue has another size"},
		{Scope: "s", Name: "g", Reason: "there is no such replica"},
	}, others)

	for _, q := range []client.VerificationQuery{{RSE: scratch}, {RSE: scratch, Scope: "s", Name: "f"}} {
		sums := rowsOf(t, root.Verification(ctx, q))
		require.Len(t, sums, 1)
		require.True(t, sums[0].Verified == 1 && sums[0].Unvouched == 0 && sums[0].VerifiedAt != nil, "%+v", sums[0])
	}
	u.prints("rse drain ONE" + drainFast)
}
