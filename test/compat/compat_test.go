package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/test/kit/ports"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// patience bounds the wait for what must happen. It is much longer than that takes, also on a busy
// machine.
const patience = 2 * time.Minute

// folder is for what all tests need. TestMain removes it.
var folder string

// today builds the program under test once.
var today = sync.OnceValues(func() (string, error) {
	return testrun.Program(folder)
})

func TestMain(m *testing.M) {
	testrun.AtOnce(4)
	var err error
	if folder, err = os.MkdirTemp("", "dapple-compat-"); err != nil {
		panic(err)
	}
	code := m.Run()
	os.RemoveAll(folder)
	os.Exit(code)
}

// difference is a place where an answer is to differ from that of a release.
type difference struct {
	release string // "" for all
	request string // pattern of method and path
	place   string // pattern of what differs, as Answer.differences says it
	why     string
	seen    atomic.Bool
}

// wanted has every difference that is no fault. One that no answer shows any more fails the test.
var wanted = []*difference{
	{release: "2344e2c", request: "GET /accounts.*", place: `.*\.email: "" became null`, why: "an account without an address has none, as in Rucio"},
	{release: "2344e2c", request: "GET /(dids|replicas)/data/past.*", place: "status: 200 became 404", why: "its lifetime has passed, which this release only stored"},
	{release: "2344e2c", request: "GET /dids/data/.*", place: `.* gone: .*"past".*`, why: "the same, in lists"},
	{release: "2344e2c", request: "GET /changes.*", place: `.* new: .*"name":"past".*`, why: "the same, as an event"},
	{request: "GET /rses/.*/usage/history", place: `.* new: .*"source":"rucio".*`, why: "what the catalogue counts has a history, as in Rucio"},
}

func isWanted(release string, a Answer, place string) bool {
	for _, d := range wanted {
		if (d.release == "" || d.release == release) && regexp.MustCompile("^(?:"+d.request+")$").MatchString(a.Method+" "+a.Path) &&
			regexp.MustCompile("^(?:"+d.place+")$").MatchString(place) {
			d.seen.Store(true)
			return true
		}
	}
	return false
}

// What a release has stored opens whole: today's program gives the same answers, also from the
// folders of three nodes that were killed. The nodes' clock shows a minute after the recording, because
// grace times and histories end at later dates, and the answers then change for a good reason.
func TestOpensDataOfReleases(t *testing.T) {
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	t.Parallel()
	program := buildWithShiftedClock(t)
	t.Cleanup(func() { // when all folders have answered
		for _, d := range wanted {
			require.True(t, d.seen.Load(), "no answer differs any more: %s %s", d.request, d.place)
		}
	})
	for _, release := range Releases() {
		for _, cluster := range clusters {
			t.Run(release+" "+cluster.name, func(t *testing.T) {
				t.Parallel()
				files := filepath.Join("testdata", release, cluster.name)
				dir := t.TempDir()
				written, err := unpack(files+".tar.gz", dir)
				require.NoError(t, err)
				requirePortsAvoided(t, dir)
				clock := clockAt(written.Add(time.Minute))
				c, err := startWith(t.Context(), program, []string{clock}, dir, cluster.nodes, "--expiry-interval", "100ms")
				require.NoError(t, err)
				c.nodes.CloseAfter(t)
				root := newClient(c.URLs[0])
				root.token, err = root.logIn(t.Context(), asRoot)
				require.NoError(t, err)
				root.awaitUpgrade(t)
				root.requireEqualDigests(t, c)
				recorded, err := answers(files + ".json")
				require.NoError(t, err)
				require.NotEmpty(t, recorded)
				for i, before := range recorded {
					root.url = c.URLs[i%cluster.nodes]
					now, _, err := root.ask(t.Context(), before)
					require.NoError(t, err)
					for _, place := range before.differences(now) {
						if !isWanted(release, before, place) {
							t.Errorf("%s %s %s\n%s", before.Method, before.Path, before.Body, place)
						}
					}
				}
			})
		}
	}
}

// requirePortsAvoided checks that no test can get a port that the recorded nodes in dir will dial.
func requirePortsAvoided(t *testing.T, dir string) {
	t.Helper()
	address := regexp.MustCompile(`127\.0\.0\.1:\d{5}`)
	for _, content := range contents(t, dir) {
		for _, found := range address.FindAllString(content, -1) {
			require.True(t, ports.IsRecorded(found), "add the port of %s to the list in package ports", found)
		}
	}
}

// awaitUpgrade waits until the rules of today's program are in force, and what follows from them is done.
func (c client) awaitUpgrade(t *testing.T) {
	t.Helper()
	status := func(path string) Answer {
		a, _, err := c.ask(t.Context(), Answer{Method: "GET", Path: path})
		require.NoError(t, err)
		return a
	}
	require.Eventually(t, func() bool {
		return strings.Contains(text(status("/cluster/status").Values), fmt.Sprintf(`"feature_level":%d,`, kv.NewestFeatureLevel))
	}, patience, 50*time.Millisecond)
	require.Eventually(t, func() bool { return status("/dids/data/past").Status == 404 }, patience, 50*time.Millisecond)
}

// requireEqualDigests makes all nodes digest their state at one index and compares.
func (c client) requireEqualDigests(t *testing.T, of *Cluster) {
	t.Helper()
	path := "/cluster/digest"
	var first any
	for _, url := range of.URLs {
		c.url = url
		a, _, err := c.ask(t.Context(), Answer{Method: "GET", Path: path})
		require.NoError(t, err)
		require.Equal(t, 200, a.Status)
		answer := a.Values[0].(map[string]any)
		if first == nil {
			first = answer["digest"]
			path += "?index=" + fmt.Sprint(answer["index"])
		}
		require.Equal(t, first, answer["digest"])
	}
}
