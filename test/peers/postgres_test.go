package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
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

// withPostgres runs a test at a server with a schema's system.
func withPostgres(t *testing.T, s schema, w workload, test func(*nodes)) {
	t.Helper()
	system, err := postgres(s)
	if err != nil {
		t.Skip(err)
	}
	if testing.Short() {
		t.Skip("it starts real processes")
	}

	require.NoError(t, (&comparison{}).inFolder(func(folder string) error {
		n, err := system.startFor(t.Context(), w, folder)
		defer n.stop()
		require.NoError(t, err)
		test(n)
		return nil
	}))
}

// The cluster starts, also as root, and each script writes or finds the rows that it is counted for.
func TestPostgresScripts(t *testing.T) {
	for _, s := range []schema{bareTable(), realSchema()} {
		withPostgres(t, s, workload{single: !s.bare}, func(n *nodes) {
			require.NoError(t, s.prepare(t.Context(), n.urls[0], true))
			for _, name := range []string{"lookup", "list", "register"} {
				checkPgbenchScript(t, n, s, name)
			}

			conn, err := pgx.Connect(t.Context(), n.urls[0])
			require.NoError(t, err)
			defer conn.Close(t.Context())
			for _, names := range []naming{appendName, appendUnorderedName} {
				require.NoError(t, (&copier{conn: conn, names: names}).send(t.Context(), s, 1, 0))
			}

			found, err := countRows(t.Context(), n.urls[0], "SELECT FROM replicas WHERE (scope, bytes, adler32, state) = ('bench', 1048576, '0cc737eb', 'A') "+
				"AND md5 IS NULL AND length(name) = "+strconv.Itoa(len(appendName(nil, 0, 0))))
			require.NoError(t, err)
			require.Equal(t, 2*known+2*3+2*bulkItems, found, s.system)
		})
	}
}

// checkPgbenchScript runs a workload's script three times in each of two clients. A read must find two rows per file.
func checkPgbenchScript(t *testing.T, n *nodes, s schema, name string) {
	t.Helper()
	script, items := s.pgbenchScript(name)
	if name != "register" {
		// The division fails unless the statement has the expected number of rows.
		sets, statement := script[:strings.LastIndex(script, "\n")+1], script[strings.LastIndex(script, "\n")+1:]
		script = fmt.Sprintf("%sWITH found AS (%s) SELECT 1 / (count(*) = %d)::int FROM found", sets, statement, 2*items)
	}
	file := filepath.Join(n.folder, name+".sql")
	require.NoError(t, os.WriteFile(file, []byte(script+"\n"), 0o600))

	programs, err := findPostgres()
	require.NoError(t, err)
	out, err := exec.Command(programs.path("pgbench"), "-n", "-M", "prepared", "-c", "2", "-t", "3", "-f", file,
		"-D", "row="+strconv.Itoa(firstRow), n.urls[0]).CombinedOutput()
	require.NoError(t, err, "%s: %s", name, out)
}

// As in Dapple, another size or checksum refuses the whole request.
func TestRealSchemaRefusesOtherContent(t *testing.T) {
	s := realSchema()
	withPostgres(t, s, workload{single: true}, func(n *nodes) {
		require.NoError(t, s.prepare(t.Context(), n.urls[0], false))
		conn, err := pgx.Connect(t.Context(), n.urls[0])
		require.NoError(t, err)
		defer conn.Close(t.Context())

		register := func(rse, newName string, bytes int64, adler32 string) error {
			files := fileColumns{meta: [][]byte{[]byte(`{"run": 1}`)}}
			files.add(newName, 1, "00000001")
			files.add("file", bytes, adler32)
			return s.registerFiles(t.Context(), conn, rse, files)
		}
		require.NoError(t, register("A", "first", 5, "0000000a"))
		require.ErrorContains(t, register("B", "refused", 6, "0000000a"), "not-null")
		require.ErrorContains(t, register("B", "refused", 5, "0000000b"), "not-null")
		require.NoError(t, register("B", "second", 5, "0000000a"))

		require.NoError(t, expectRows(t.Context(), conn, 4, "SELECT FROM replicas"))
		require.NoError(t, expectRows(t.Context(), conn, 2, "SELECT FROM files WHERE meta->>'run' = '1'"))
	})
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
