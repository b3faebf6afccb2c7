package migration

import (
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrucio"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// keepLocks lets history.py build a catalogue with Rucio's client over three days. After each day, dapple migrate copies it
// from the API and from the database, and Rucio's client lists the rules and locks of all three servers.
func keepLocks(t *testing.T, rucio testrucio.Server) {
	home := t.TempDir()
	program, err := testrun.Program(home)
	require.NoError(t, err)
	password := filepath.Join(home, "password")
	require.NoError(t, os.WriteFile(password, []byte(testrucio.Password), 0o600))
	sources := [][]string{
		{"--from", rucio.URL, "--from-user", testrucio.User, "--from-password-file", password, "--rate", "0"},
		{"--from", rucio.Database},
	}
	targets := []string{testcluster.Start(t, 1).URLs()[0], testcluster.Start(t, 1).URLs()[0]}

	for _, day := range []string{"satisfied", "attached", "unsatisfied"} {
		want := runHistory(t, rucio, day)
		require.Contains(t, want, "moved h_tier=t1: moved.0 H_OLD OK\n")
		require.Equal(t, day == "unsatisfied", strings.Contains(want, " REPLICATING") && strings.Contains(want, " STUCK"), want)
		for i, target := range targets {
			migrate := exec.CommandContext(t.Context(), program, "migrate", "--scope", "history", "--url", target, "--user", testcluster.User, "--password", testcluster.Password)
			migrate.Args, migrate.Env = append(migrate.Args, sources[i]...), []string{"HOME=" + home}
			out, err := migrate.CombinedOutput()
			require.NoError(t, err, "%s from %s:\n%s", day, sources[i][1], out)
			require.Equal(t, want, runHistory(t, rucio, "list", target, testcluster.User, testcluster.Password), "%s from %s", day, sources[i][1])

			cluster := connect(t, client.Config{URLs: []string{target}, User: testcluster.User, Password: testcluster.Password})
			jobs, err := cluster.LeaseCopies(t.Context(), client.Lease{Limit: 10, Seconds: 60})
			require.NoError(t, err)
			for _, job := range jobs {
				require.Contains(t, want, ": "+job.Name+" "+job.RSE+" REPLICATING\n", "a mover gets a copy that Rucio does not wait for")
			}
			require.Equal(t, day == "unsatisfied", len(jobs) > 0)
		}
	}
}

// runHistory runs history.py with the configuration and the Python modules of Rucio's server, and returns its output.
func runHistory(t *testing.T, rucio testrucio.Server, arguments ...string) string {
	t.Helper()
	database, err := url.Parse(rucio.Database)
	require.NoError(t, err)
	folder := filepath.Dir(database.Query().Get("host"))
	python := "/usr/bin/python3"
	if _, err := os.Stat(python); err != nil {
		python = "python3"
	}
	script := exec.CommandContext(t.Context(), python, append([]string{"-B", "history.py"}, arguments...)...)
	modules := []string{filepath.Join(os.Getenv("RUCIO_SOURCE"), "lib"), os.Getenv("PYTHONPATH"), filepath.Join(folder, "stubs")}
	script.Env = append(os.Environ(), "PYTHONPATH="+strings.Join(modules, ":"), "RUCIO_CONFIG="+filepath.Join(folder, "rucio.cfg"), "TMPDIR="+t.TempDir())
	script.Stderr = t.Output()
	out, err := script.Output()
	require.NoError(t, err)
	return string(out)
}
