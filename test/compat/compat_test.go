package compat

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// folder is for what all tests need. TestMain removes it.
var folder string

// today builds the program under test once.
var today = sync.OnceValues(func() (string, error) {
	return testrun.Program(folder)
})

// todayWithClock builds it once more, with a node whose clock a variable sets.
var todayWithClock = sync.OnceValues(func() (string, error) {
	dir := filepath.Join(folder, "clock")
	if err := os.Mkdir(dir, 0o700); err != nil {
		return "", err
	}
	return testrun.ProgramWithClock(dir)
})

func TestMain(m *testing.M) {
	testrun.AtOnce(8) // most nodes wait for their feature level to rise
	var err error
	if folder, err = os.MkdirTemp("", "dapple-compat-"); err != nil {
		panic(err)
	}
	code := m.Run()
	os.RemoveAll(folder)
	os.Exit(code)
}

// needProcesses skips a test with -short, and otherwise runs it in parallel.
func needProcesses(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	t.Parallel()
}

// eachRelease runs a test in parallel for each release that has a feature.
func eachRelease(t *testing.T, has func(release) bool, test func(*testing.T, release)) {
	t.Helper()
	for _, r := range releases {
		if has(r) {
			t.Run(r.commit, func(t *testing.T) {
				t.Parallel()
				test(t, r)
			})
		}
	}
}

func anyRelease(release) bool { return true }

// unpack unpacks an archive of the release into a new folder. written is the time of its recording.
func (r release) unpack(t *testing.T, archive string) (dir string, written time.Time) {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	written, err = unpack(filepath.Join("testdata", r.commit, archive), dir)
	require.NoError(t, err)
	return dir, written
}

func readAnswers(t *testing.T, name string) []Answer {
	t.Helper()
	recorded, err := readAll[Answer](name)
	require.NoError(t, err)
	require.NotEmpty(t, recorded)
	return recorded
}

func readFacts(t *testing.T, dir string) facts {
	t.Helper()
	recorded, err := readAll[facts](filepath.Join(dir, factsFile))
	require.NoError(t, err)
	require.Len(t, recorded, 1)
	return recorded[0]
}

// opened is today's program on the data folders of a release.
type opened struct {
	*Cluster
	root client
}

// open starts today's program on the folders in dir, and waits until it is ready at the newest feature level, and has
// done what follows from that. The nodes' clock shows a minute after the recording, because grace times and histories
// end at later dates, and the answers then change for a good reason.
func open(t *testing.T, dir string, nodes int, written time.Time) *opened {
	t.Helper()
	program, err := todayWithClock()
	require.NoError(t, err)
	clock := testrun.ClockAhead(time.Until(written.Add(time.Minute)))
	c, err := startWith(t.Context(), program, []string{clock}, dir, nodes, "--expiry-interval", "100ms")
	require.NoError(t, err)
	c.nodes.CloseAfter(t)

	o := &opened{Cluster: c}
	o.root, err = c.logInAsRoot(t.Context())
	require.NoError(t, err)
	require.NoError(t, await(t.Context(), "the newest feature level", func() (bool, error) {
		level := fields(o.get(t, "/cluster/status").Values[0])["feature_level"]
		return fmt.Sprint(level) == fmt.Sprint(kv.NewestFeatureLevel), nil
	}))
	require.NoError(t, await(t.Context(), "the end of a passed lifetime", func() (bool, error) {
		return o.get(t, "/dids/data/past").Status == http.StatusNotFound, nil
	}))
	return o
}

func (o *opened) get(t *testing.T, path string) Answer {
	t.Helper()
	a, _, err := o.root.ask(t.Context(), Answer{Method: http.MethodGet, Path: path})
	require.NoError(t, err)
	return a
}

// requireEqualDigests makes all nodes digest their state at one index, and compares.
func (o *opened) requireEqualDigests(t *testing.T) {
	t.Helper()
	node := o.root
	node.url = o.URLs[0]
	first, err := node.digest(t.Context(), "")
	require.NoError(t, err)

	for _, node.url = range o.URLs[1:] {
		other, err := node.digest(t.Context(), fmt.Sprint("?index=", first.Index))
		require.NoError(t, err)
		require.Equal(t, first, other)
	}
}

// runToday runs a command of today's program that must succeed, and returns its output.
func runToday(t *testing.T, args ...string) string {
	t.Helper()
	program, err := today()
	require.NoError(t, err)
	said, err := output(exec.CommandContext(t.Context(), program, args...))
	require.NoError(t, err, said)
	return said
}
