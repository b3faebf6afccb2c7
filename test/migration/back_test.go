package migration

import (
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrucio"
	"github.com/dapple-catalogue/dapple/tools/migration"
)

// returnToRucio moves a catalogue into a new cluster, uses that for a while, and moves everything back.
func returnToRucio(t *testing.T, server testrucio.Server, rucio, reader *client.Client) {
	cluster := connect(t, client.Config{URLs: testcluster.Start(t, 1).URLs(), User: testcluster.User, Password: testcluster.Password})
	addOld(t, rucio)
	addLost(t, server, rucio)
	in := migration.Config{Source: reader, Target: cluster, MaxDelete: 1000}
	in.Refused = func(r migration.Refusal) { t.Errorf("on the way in: %s", r) }
	_, err := migration.Copy(t.Context(), in)
	require.NoError(t, err)

	useForAWhile(t, cluster)
	back := migration.Config{Source: cluster, Target: rucio, MaxDelete: 1000}
	var refused []string
	back.Refused = func(r migration.Refusal) { refused = append(refused, r.Item) }
	report, err := migration.Copy(t.Context(), back)
	require.NoError(t, err)
	t.Logf("way back: %+v", report)
	require.Equal(t, []string{tooLarge}, refused, "the rest goes on")
	var different []string
	back.Differs = func(d migration.Difference) { different = append(different, d.Item+" "+d.Detail) }
	_, err = migration.Compare(t.Context(), back)
	require.NoError(t, err)
	require.Equal(t, []string{tooLarge}, different)

	kept := 0
	for file, err := range rucio.ListContent(t.Context(), did("meanwhile.kept")) {
		require.NoError(t, err)
		require.Equal(t, "meanwhile/lost", file.Name)
		kept++
	}
	require.Equal(t, 1, kept, "the cluster has no lost file in a dataset, and Rucio keeps its own")

	// What was not touched has kept its times in both. Rucio has its own for the rest.
	in.Differs = func(d migration.Difference) {
		if !strings.Contains(d.Item, "meanwhile") {
			t.Errorf("seen from Rucio: %s", d)
		}
	}
	_, err = migration.Compare(t.Context(), in)
	require.NoError(t, err)
}

// tooLarge is a number in the metadata of a file that does not fit into Rucio's database.
const tooLarge = "data:meanwhile/2 task_id"

// addOld adds what is gone when the catalogue comes back.
func addOld(t *testing.T, c *client.Client) {
	t.Helper()
	require.NoError(t, c.AddReplicas(t.Context(), "DISK", []client.NewFile{{Scope: scope, Name: "meanwhile/old", Bytes: 1, Adler32: "00000001"}}))
	require.NoError(t, c.AddDIDs(t.Context(), []client.NewDID{
		{Scope: scope, Name: "meanwhile.old", Type: "DATASET", Children: []client.DIDName{did("meanwhile/old")}},
	}))
}

// addLost adds a dataset whose file has no replica.
func addLost(t *testing.T, server testrucio.Server, c *client.Client) {
	t.Helper()
	require.NoError(t, c.AddReplicas(t.Context(), "DISK", []client.NewFile{{Scope: scope, Name: "meanwhile/lost", Bytes: 1, Adler32: "00000001"}}))
	require.NoError(t, c.AddDIDs(t.Context(), []client.NewDID{
		{Scope: scope, Name: "meanwhile.kept", Type: "DATASET", Children: []client.DIDName{did("meanwhile/lost")}},
	}))
	admin, err := pgx.Connect(t.Context(), server.Database)
	require.NoError(t, err)
	_, err = admin.Exec(t.Context(), `DELETE FROM replicas WHERE name = 'meanwhile/lost'`)
	require.NoError(t, err)
	// No daemon has removed what has expired. everyState has such a rule.
	_, err = admin.Exec(t.Context(), `UPDATE dids SET expired_at = NULL WHERE name LIKE 'more%'; UPDATE rules SET expires_at = NULL WHERE name LIKE 'more%'`)
	require.NoError(t, err)
	require.NoError(t, admin.Close(t.Context()))
}

// useForAWhile makes some changes of each kind. The names of what changes have "meanwhile" in them, so that it
// can be told from the rest.
func useForAWhile(t *testing.T, c *client.Client) {
	t.Helper()
	ctx := t.Context()
	files := []client.NewFile{
		{Scope: scope, Name: "meanwhile/1", Bytes: 1, Adler32: "00000001", Meta: map[string]any{"events": 3, "colour": "red"}},
		{Scope: scope, Name: "meanwhile/2", Bytes: 2, MD5: "0cc175b9c0f1b6a831c399e269772661"},
		{Scope: scope, Name: "meanwhile/gone", Bytes: 3},
	}
	require.NoError(t, c.AddReplicas(ctx, "DISK", files))
	require.NoError(t, c.AddReplicas(ctx, "TAPE", files[:2]))
	require.NoError(t, c.AddDIDs(ctx, []client.NewDID{{
		Scope: scope, Name: "meanwhile", Type: "DATASET", Account: "alice", Meta: map[string]any{"project": "back"},
		Children: []client.DIDName{did("meanwhile/1"), did("meanwhile/2")},
	}}))
	require.NoError(t, c.SetOpen(ctx, did("meanwhile"), false))
	_, err := c.AddRules(ctx, []client.DIDName{did("meanwhile")}, client.NewRule{Copies: 1, RSEExpression: "TAPE", Account: "root", Comment: "why"})
	require.NoError(t, err)
	require.NoError(t, c.SetMetadata(ctx, did("meanwhile/2"), map[string]any{"task_id": 5_000_000_000}))
	past := -time.Second
	require.NoError(t, c.SetLifetime(ctx, did("meanwhile.old"), &past))
	require.NoError(t, c.DeleteReplicas(ctx, "DISK", []client.DIDName{did("meanwhile/gone"), did("meanwhile/old")}))
}
