package program

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// A mover copies between two folders, and says what it did.
func TestMover(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, 1)
	c, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer c.Close()
	ctx, folder, deterministic := t.Context(), t.TempDir(), false
	require.NoError(t, c.AddScope(ctx, "root", "s"))
	for _, rse := range []string{"ONE", "TWO"} {
		require.NoError(t, c.AddRSE(ctx, rse, client.RSESettings{Deterministic: &deterministic}))
		on := client.Priorities{Read: 1, Write: 1, Delete: 1}
		require.NoError(t, c.AddProtocol(ctx, rse, client.Protocol{
			Scheme: "file", Hostname: "localhost", Prefix: folder + "/" + rse, Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
		}))
		require.NoError(t, c.SetAccountLimit(ctx, "root", rse, -1))
	}
	require.NoError(t, os.MkdirAll(filepath.Join(folder, "ONE"), 0o755))
	for name, content := range map[string]string{"good": "12", "gone": ""} {
		if content != "" {
			require.NoError(t, os.WriteFile(filepath.Join(folder, "ONE", name), []byte(content), 0o644))
		}
		require.NoError(t, c.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: name, Bytes: 2, PFN: "file://localhost" + folder + "/ONE/" + name}}))
	}
	args := func(more ...string) []string {
		return append([]string{"mover", "--once", "--target", cluster.URLs()[0], "--user", testcluster.User, "--password", testcluster.Password}, more...)
	}
	text := writeFile(t, "no certificate")
	for _, step := range []struct {
		name, wanted string // a file that a rule wants from now on
		args         []string
		code         int
		want         []string
	}{
		{"no folder for the copy", "good", args(), 0, []string{"0 copied", "1 copies still wait"}},
		{"copies", "", args("--folder", folder, "--verbose"), 0, []string{"1 copied, 0 deleted, 0 failed", "file=s:good"}},
		{"nothing left", "", args("--folder", folder), 0, []string{"0 copied, 0 deleted, 0 failed"}},
		{"failure", "gone", args("--folder", folder), exitFailure, []string{"0 copied, 0 deleted, 1 failed", "no such file", "tried again later"}},
		{"check", "", args("--folder", folder, "--check-every", "7d", "--scrub-every", "90d"), cli.ExitFindings, []string{"1 lost", "1 declared bad", "path=gone", "rse=TWO"}},
		{"findings", "", args("--folder", folder, "--scrub-every", "1ms"), cli.ExitFindings, []string{"read 2 files, 0 damaged, 1 changed, 0 missing, 0 without a checksum"}},
		{"only the failed copy counts", "", args("--folder", folder, "--scrub-every", "1ms", "--no-fail-on-findings"), exitFailure, []string{"1 changed", "1 copies are still missing"}},
		{"as an exit code", "", args("--folder", folder, "--scrub-every", "1ms", "--fail-on-findings", "--json"), cli.ExitFindings, []string{`"changed": 1`}},
		{"nothing in reach", "", args("--scrub-every", "1ms"), exitFailure, []string{"read 0 files", "2 RSEs were not read"}},
		{"no folder", "", args("--folder", "/no/such"), exitFailure, []string{"0 copied", "the folder /no/such is missing"}},
		{"nothing to do", "", args("--no-copy", "--no-delete"), exitUsage, []string{"nothing to do"}},
		{"only checks", "", args("--no-copy", "--no-delete", "--check-every", "7d"), 0, []string{"0 copied"}},
		{"no authority", "", args("--storage-ca", text), exitUsage, []string{"has no certificate in PEM"}},
		{"no certificate", "", args("--storage-cert", text), exitUsage, []string{"--storage-cert"}},
		{"no tokens", "", args("--storage-token-folder", "/no/such"), exitUsage, []string{"--storage-token-folder"}},
		{"no token", "", args("--storage-token-file", "/no/such"), exitUsage, []string{"--storage-token-file"}},
	} {
		t.Run(step.name, func(t *testing.T) {
			if step.wanted != "" {
				_, err := c.AddRules(ctx, []client.DIDName{{Scope: "s", Name: step.wanted}}, client.NewRule{Copies: 1, RSEExpression: "TWO"})
				require.NoError(t, err)
			}
			if step.name == "findings" {
				edited, later := filepath.Join(folder, "ONE", "good"), time.Now().Add(time.Second)
				require.NoError(t, os.WriteFile(edited, []byte("123"), 0o644))
				require.NoError(t, os.Chtimes(edited, later, later))
			}
			var out bytes.Buffer
			require.Equal(t, step.code, run(ctx, step.args, &out, &out), out.String())
			for _, want := range step.want {
				require.Contains(t, out.String(), want)
			}
		})
	}
	var out bytes.Buffer
	require.Equal(t, exitFailure, run(ctx, args("--folder", folder, "--check-every", "7d", "--no-fail-on-findings"), &out, &out))
	require.Contains(t, out.String(), "1 copies are still missing")
	require.NotContains(t, out.String(), "storage check", "it is not due")
}
