package program

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// An import prints what it did; refused lines are named and make it fail.
func TestImport(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, 1)
	good := `{"scope":"s","name":"a","bytes":1,"replicas":[{"rse":"R"}]}` + "\n"
	file := writeFile(t, good+`{"scope":"s","name":"b"}`+"\n")
	args := func(more ...string) []string {
		return append([]string{"import", "--target", cluster.URLs()[0], "--user", testcluster.User, "--password", testcluster.Password}, more...)
	}
	for name, c := range map[string]struct {
		args []string
		code int
		want []string
	}{
		"missing":      {args(writeFile(t, `{"scope":"gone","name":"a","bytes":1,"replicas":[{"rse":"R"}]}`)), exitFailure, []string{":1: gone:a: scope gone does not exist", "--create"}},
		"refused line": {args("--create", file), exitFailure, []string{file + ":2: bytes is required", "2 lines, 1 files, 1 replicas", "1 items were refused"}},
		"good":         {args("--create", "--dataset", "s:set", writeFile(t, good)), 0, []string{"1 lines, 1 files, 1 replicas, 1 datasets created, 1 files in datasets", "replicas/s", "1 of 1 files have no checksum"}},
		"table":        {args("--create", writeFile(t, "RSE;DID;Size;Owner\nR;s:c;1;x\n")), 0, []string{":1: columns that are not imported: Owner", "1 lines, 1 files"}},
		"dry run":      {[]string{"import", "--dry-run", writeFile(t, "RSE;DID;Size\nR;s:c;1\nR;s:d;1.000\n")}, exitFailure, []string{"s:c   1      -         R A       -\n", ":3: column Size: \"1.000\" is ambiguous", "2 lines, 1 files, 1 replicas, 1 refused; nothing was imported"}},
		"empty":        {args(writeFile(t, "")), 0, []string{"0 lines"}},
		"no folder":    {args("--checkpoint", "/no/such", file), exitUsage, []string{"checkpoint", "/no/such"}},
		"no login":     {args("--account", "unknown", file), cli.ExitLogin, []string{"account unknown"}},
		"no file":      {args("/no/such"), exitFailure, []string{"/no/such"}},
		"no dataset":   {args("--dataset", "set", file), exitUsage, []string{"SCOPE:NAME"}},
		"no clients":   {args("--clients", "1000", file), exitUsage, []string{"clients must be 1 to 64"}},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			require.Equal(t, c.code, run(t.Context(), c.args, &out, &out), out.String())
			for _, want := range c.want {
				require.Contains(t, out.String(), want)
			}
		})
	}
}

// An import that ended early resumes, unless its file has changed.
func TestImportWithACheckpoint(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, 1)
	line := `{"scope":"s","name":"a","bytes":1,"replicas":[{"rse":"R"}]}` + "\n"
	file, checkpoint := writeFile(t, line), filepath.Join(t.TempDir(), "checkpoint")
	do := func(code int, want string, more ...string) {
		t.Helper()
		args := []string{"import", "--target", cluster.URLs()[0], "--user", testcluster.User, "--password", testcluster.Password, "--checkpoint", checkpoint}
		var out bytes.Buffer
		require.Equal(t, code, run(t.Context(), append(args, more...), &out, &out), out.String())
		require.Contains(t, out.String(), want)
	}
	do(0, "1 lines", "--create", file)
	require.NoFileExists(t, checkpoint)
	require.NoError(t, os.WriteFile(file, []byte(line+strings.ReplaceAll(line, `"s"`, `"gone"`)), 0o600))
	do(exitFailure, "scope gone does not exist", file)
	do(0, "resuming at "+file+":2\n1 lines", "--create", file)
	do(0, "2 lines", file)

	require.NoError(t, os.WriteFile(file, []byte(line+strings.ReplaceAll(line, `"s"`, `"missing"`)), 0o600))
	do(exitFailure, "scope missing does not exist", file)
	require.NoError(t, os.WriteFile(file, []byte(line), 0o600))
	do(exitUsage, file+" has changed", file)
	do(exitUsage, "an import of standard input cannot resume", "-")
}
