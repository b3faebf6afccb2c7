package program

import (
	"bytes"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// A mover counts its work with the trash, and words its errors for the job at hand.
func TestMoverReportsTheTrash(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, 1)
	c, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer c.Close()
	ctx, folder, on := t.Context(), t.TempDir(), client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(t, c.AddScope(ctx, "root", "s"))
	require.NoError(t, c.AddRSE(ctx, "ONE", client.RSESettings{Deterministic: new(false)}))
	require.NoError(t, c.AddProtocol(ctx, "ONE", client.Protocol{
		Scheme: "file", Hostname: "localhost", Prefix: folder, Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
	}))
	add := func(name, content string, giveUp bool) {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o644))
		require.NoError(t, c.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: name, Bytes: 1, Adler32: "00620062", PFN: "file://localhost" + folder + "/" + name}}))
		if giveUp {
			body := map[string]any{"replicas": []map[string]string{{"rse": "ONE", "scope": "s", "name": name}}}
			require.NoError(t, c.Call(ctx, http.MethodPost, []string{"replicas", "tombstone"}, body, nil))
		}
	}
	dapple := func(code int, args ...string) (string, string) {
		var out, log bytes.Buffer
		args = append(args, "--target", cluster.URLs()[0], "--user", testcluster.User, "--password", testcluster.Password)
		require.Equal(t, code, run(ctx, args, &out, &log), log.String())
		return out.String(), log.String()
	}
	for _, name := range []string{"back", "blocked", "purged"} {
		add(name, "a", true)
	}
	out, log := dapple(0, "mover", "--once", "--folder", folder)
	require.Equal(t, "0 copied, 3 deleted, 0 failed\n", out)
	require.Contains(t, log, "trash: 3 files moved there, 0 restored, 0 purged")

	for entry, err := range c.ListTrash(ctx, client.TrashQuery{}) {
		require.NoError(t, err)
		if entry.Name != "purged" {
			require.NoError(t, c.RestoreTrash(ctx, []uint64{entry.ID}))
		} else {
			require.NoError(t, c.EmptyTrash(ctx, []uint64{entry.ID}))
		}
	}
	require.NoError(t, os.WriteFile(filepath.Join(folder, "blocked"), nil, 0o644))
	out, log = dapple(exitFailure, "mover", "--once", "--folder", folder, "--json")
	require.Contains(t, out, `"restored": 1`)
	require.Contains(t, out, `"purged": 1`)
	require.Contains(t, log, "1 of them are not tried again")

	add("rotten", "b", false)
	add("gone", "a", false)
	require.NoError(t, os.Remove(filepath.Join(folder, "gone")))
	add("longer", "aa", true)
	_, log = dapple(exitFailure, "mover", "--once", "--folder", folder, "--scrub-every", "1ms", "--no-fail-on-findings")
	require.Contains(t, log, "the file is damaged: its checksum is")
	require.Contains(t, log, "to keep the file: it has 2 bytes")
	require.NotContains(t, log, `\nno such file`)
}
