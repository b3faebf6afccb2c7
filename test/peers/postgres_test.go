package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMissingPostgresIsLeftOut(t *testing.T) {
	empty := t.TempDir()
	t.Setenv("POSTGRES_BIN", empty)
	systems, left, err := (&options{Systems: []string{"postgres"}}).systems(t.Context())
	require.NoError(t, err)
	require.Empty(t, systems)
	require.Equal(t, []string{"postgres: no server with pgbench in " + empty + "; install Debian's postgresql, or set POSTGRES_BIN"}, left)
}

// The cluster starts, also as root, and each script writes or finds the rows that it is counted for.
func TestPostgresScripts(t *testing.T) {
	s, err := postgres()
	if err != nil {
		t.Skip(err)
	}
	if testing.Short() {
		t.Skip("it starts real processes")
	}
	programs, err := findPostgres()
	require.NoError(t, err)
	require.NoError(t, (&comparison{}).inFolder(func(folder string) error {
		n, err := s.start(t.Context(), folder)
		defer n.stop()
		require.NoError(t, err)
		require.NoError(t, preparePostgres(t.Context(), n.urls[0], true))
		rows := known
		for i, name := range []string{"register", "register-bulk", "lookup", "list"} {
			script, items := pgbenchScript(name)
			file := filepath.Join(folder, name+".sql")
			require.NoError(t, os.WriteFile(file, []byte(script+"\n"), 0o600))
			out, err := exec.Command(programs.path("pgbench"), "-n", "-M", "prepared", "-c", "2", "-t", "3", "-f", file,
				"-D", "row="+strconv.Itoa(firstRow+i*known), n.urls[0]).CombinedOutput()
			require.NoError(t, err, "%s: %s", name, out)
			if strings.HasPrefix(name, "register") {
				rows += 2 * 3 * items
			}
			found, err := countRows(t.Context(), n.urls[0], "SELECT FROM replicas WHERE length(name) = "+strconv.Itoa(len(appendName(nil, 0, 0))))
			require.NoError(t, err)
			require.Equal(t, rows, found, name)
		}
		return nil
	}))
}

// Only transactions that end in the measured time count.
func TestPgbenchLog(t *testing.T) {
	const log = "0 1 9000 0 99 999999\n0 2 1000 0 100 0\n1 1 3000 0 101 500000\n1 2 2000 0 101 999999\n0 3 9000 0 102 0\n"
	latencies, err := appendLatencies(nil, strings.NewReader(log), time.Unix(100, 0), time.Unix(102, 0))
	require.NoError(t, err)
	r := summarize(latencies, 1000, 2*time.Second)
	require.Equal(t, []float64{1.5, 1500, 2, 3}, []float64{r.RequestsPerSecond, r.ItemsPerSecond, r.P50, r.P99})
	require.Zero(t, summarize(nil, 1, time.Second).Requests)
	_, err = appendLatencies(nil, strings.NewReader("0 1 failed 0 100 0\n"), time.Unix(100, 0), time.Unix(102, 0))
	require.ErrorContains(t, err, "0 1 failed")
}
