package program

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

const moveVersions = "mover --once --greedy --named-folders --parallel 1"

// newWithVersions returns a laboratory with the non-deterministic RSE OUT, and the RSE B.
func newWithVersions(t *testing.T) *laboratory {
	t.Helper()
	testrun.Slow(t)
	l := newLaboratory(t, nil)
	require.NoError(t, os.Mkdir("out", 0o755))
	l.prints("rse add OUT --non-deterministic --protocol file://localhost" + l.top + "/out")
	require.NoError(t, locations.Name(l.rootClient(), l.top+"/out"))
	l.prints("rse add B b")
	return l
}

// putVersion gives lab:f some content, and the metadata key "write".
func (l *laboratory) putVersion(dataset, content, write string) {
	l.t.Helper()
	l.write("data", map[string]string{"f": content})
	l.prints("put data/f " + dataset + " --replace --rse OUT --meta write=" + write)
}

// pathWith returns the path of the only file in a folder that has some content, outside the trash.
func (l *laboratory) pathWith(folder, content string) string {
	l.t.Helper()
	var paths []string
	for path, there := range l.stored(folder) {
		if there == content {
			paths = append(paths, path)
		}
	}
	require.Len(l.t, paths, 1, content)
	return paths[0]
}

// deleteUnlocked runs a deletion, and waits until no rule keeps lab:f at an RSE.
func (l *laboratory) deleteUnlocked(words, rse string) {
	l.t.Helper()
	l.prints(words)
	query := client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "lab", Name: "f"}}, Keepers: true}
	api := l.rootClient()
	require.Eventually(l.t, func() bool {
		files, err := client.Collect(api.ListReplicas(l.t.Context(), query))
		return err == nil && !slices.ContainsFunc(files[0].Keepers.Rules, func(r client.KeepingRule) bool { return slices.Contains(r.RSEs, rse) })
	}, time.Minute, 20*time.Millisecond)
}

// trashCopyAtB makes a copy of lab:f at B, and deletes it.
func (l *laboratory) trashCopyAtB() {
	l.t.Helper()
	rule := strings.Fields(l.prints("rule add lab:f 1 B --wait"))[0]
	l.deleteUnlocked("rule update --lifetime 1s "+rule, "B")
	l.prints(moveVersions)
	require.Empty(l.t, l.stored("b"))
}

func TestNoCheckCallsAnOutdatedCopyDark(t *testing.T) {
	l := newWithVersions(t)
	l.putVersion("lab:all", "old", "1")
	l.putVersion("lab:all", "new", "2")
	const check = "check --min-age 0s --fail-on-findings --rse "
	l.expect(check+"OUT", 0, "1 files are in the trash")

	l.write(".", map[string]string{"listing": strings.Join([]string{l.pathWith("out", "old"), l.pathWith("out", "new")}, "\n"), "password": "a long enough password"})
	l.prints(check + "OUT --storage-dump listing --listed-at " + time.Now().UTC().Format(time.RFC3339))

	l.prints("account add-reader portal --new-password-file password")
	l.prints(check + "OUT --url " + l.urls[0] + " --account portal --user portal --password-file password")

	l.prints("rse add TWIN --non-deterministic --protocol file://localhost" + l.top + "/out/lab")
	l.prints(check + "TWIN")
	old := l.pathWith("out", "old")
	l.quarantine("TWIN", strings.TrimPrefix(old, "lab/"))
	require.Eventually(t, func() bool {
		l.prints(moveVersions + " --delete-quarantined 1s")
		return !strings.Contains(l.prints("rse quarantined TWIN"), "dapple-")
	}, time.Minute, 200*time.Millisecond)
	require.Equal(t, old, l.pathWith("out", "old"))
}

func (l *laboratory) quarantine(rse, path string) {
	l.t.Helper()
	require.NoError(l.t, l.rootClient().Quarantine(l.t.Context(), rse, []string{path}))
}

// A 404 from a proxy does not pass for an empty trash.
func TestFailedLookupOfTheTrashDeletesNothing(t *testing.T) {
	l := newWithVersions(t)
	l.putVersion("lab:all", "old", "1")
	l.putVersion("lab:all", "new", "2")
	before := l.disk("out")
	l.quarantine("OUT", l.pathWith("out", "old"))
	l.throughProxy(func(r *http.Request) {
		if r.URL.Path == "/trash" || r.URL.Path == "/deletions/paths" {
			r.URL.Path = "/elsewhere"
		}
	})
	code, _, said := l.run("check --rse OUT --min-age 0s --quarantine-dark --max-dark 9")
	require.NotZero(t, code, said)
	require.Contains(t, said, "the trash cannot be listed")
	require.NoFileExists(t, "OUT.dark")

	require.Eventually(t, func() bool {
		code, _, said = l.run("mover --once --delete-quarantined 1s --folder out")
		return code != 0 || strings.Contains(said, "moved there")
	}, time.Minute, 200*time.Millisecond)
	require.Equal(t, before, l.disk("out"))
	require.Contains(t, said, "quarantined file is not deleted")
}

func TestReaderSeesOnlyTheEntriesThatACheckNeeds(t *testing.T) {
	l := newWithVersions(t)
	l.putVersion("lab:all", "old", "1")
	l.trashCopyAtB()
	l.putVersion("lab:all", "new", "2")
	l.write(".", map[string]string{"password": "a long enough password"})
	l.prints("account add-reader portal --new-password-file password")
	const list = "trash list -o {{.rse}}"
	require.ElementsMatch(t, []string{"B", "OUT"}, strings.Fields(l.prints(list)))
	require.Equal(t, []string{"OUT"}, strings.Fields(l.prints(list+" --url "+l.urls[0]+" --account portal --user portal --password-file password")))
}

// The command fails after the catalogue has accepted the restore of the earlier content.
func TestInterruptedRollBackStartsNoSecondRestore(t *testing.T) {
	l := newWithVersions(t)
	l.putVersion("lab:all", "old", "1")
	l.putVersion("lab:all", "new", "2")
	old := l.pathWith("out", "old")
	var restores atomic.Int32
	var failsNext atomic.Bool
	l.throughProxy(func(r *http.Request) {
		if r.URL.Path == "/trash/restore" {
			failsNext.Store(restores.Add(1) == 1)
		} else if failsNext.Swap(false) {
			r.URL.Path = "/elsewhere"
		}
	})
	l.prints("rse add OUT " + l.top + "/out") // a folder is named for one URL
	code, _, said := l.run("trash restore --replace lab:f")
	require.NotZero(t, code, said)
	require.EqualValues(t, 1, restores.Load(), said)
	require.Contains(t, said, "a mover will still restore the earlier content")
	l.prints("mover --once --folder out")
	require.Equal(t, map[string]string{old: "old"}, l.stored("out"))
	require.NotContains(t, l.prints("trash list"), "RESTORING")
}

// The copy at B went to the trash before the replacement, so nothing has marked its entry.
func TestNoSelectionRestoresAnUnmarkedEarlierCopy(t *testing.T) {
	l := newWithVersions(t)
	l.putVersion("lab:all", "old", "1")
	l.trashCopyAtB()
	l.putVersion("lab:all", "new", "2")
	l.deleteUnlocked("did delete --yes lab:all", "OUT")
	l.prints("replica delete OUT lab:f")
	for _, selection := range []string{"lab:f --rse B", "--rse B", "lab:f", "lab:*", "--all"} {
		code, _, said := l.run("trash restore --wait " + selection)
		require.Empty(t, l.stored("b"), selection)
		require.Equal(t, cli.ExitConflict, code, said)
		require.Contains(t, said, "give the id of its entry")
	}
	l.fails(cli.ExitFailure, "the restore lacks 1 of the files", "did restore --wait lab:all")
	l.fails(0, "the restore lacks 1 of the files", "did restore --wait lab:all --allow-partial")
	require.Empty(t, l.stored("b"))
	require.Empty(t, l.names("lab:all"))
}

// Two files have had one name and equal content. Only the first had a copy at B.
func TestNameMeansTheLatestNamesake(t *testing.T) {
	l := newWithVersions(t)
	l.putVersion("lab:first", "same", "first")
	l.prints("rule add lab:first 1 B --wait")
	l.deleteUnlocked("did delete --yes lab:first", "B")
	l.prints(moveVersions)
	l.prints("did delete lab:f")
	l.putVersion("lab:second", "same", "second")
	l.prints("did delete lab:f")

	l.fails(cli.ExitConflict, "give the id of its entry", "trash restore lab:f --rse B")
	l.prints("trash restore lab:f")
	l.prints(moveVersions)
	require.Empty(t, l.stored("b"))
	require.Len(t, l.stored("out"), 1)
	require.Contains(t, l.prints("did meta lab:f"), "second")

	// The dataset still gets its own file.
	l.prints("did delete lab:f")
	l.prints("did restore --wait lab:first")
	require.Equal(t, map[string]string{"lab/f": "same"}, l.stored("b"))
	require.Contains(t, l.prints("did meta lab:f"), "first")
}

func TestFailedRollBackKeepsOnlyItsOwnFileUnchanged(t *testing.T) {
	testrun.Slow(t)
	l := newBackedUp(t, map[string]string{"failing": "old", "working": "old"})
	l.writeAt("data/failing", "edited", time.Minute)
	l.writeAt("data/working", "edited", time.Minute)
	l.prints("add data lab:all --accept --yes")
	l.prints("rule wait lab:all")
	old, err := filepath.Glob("backup/.dapple-trash/*/lab/failing")
	require.NoError(t, err)
	require.NoError(t, os.Remove(old[0]))

	code, _, said := l.run("trash restore --replace lab:*")
	require.NotZero(t, code, said)
	want := map[string]string{"failing": "edited", "working": "old"}
	require.Equal(t, want, l.stored("backup/lab"), said)
	require.Equal(t, want, l.stored("data"))
	require.Contains(t, said, "lab:failing keeps its present content")
	l.expect("rule wait lab:all", 0, "all 4 copies")
	l.checkInvariants()
}

// The server fails to move the present copy to the trash, after the copy at OUT has gone there.
func TestRollBackThatCannotTrashACopyKeepsTheFile(t *testing.T) {
	l := newWithVersions(t)
	l.putVersion("lab:all", "old", "1")
	l.putVersion("lab:all", "new", "2")
	var failing atomic.Bool
	l.addNAS(func(w http.ResponseWriter, r *http.Request) bool {
		if !failing.Load() || r.Method != "MOVE" {
			return false
		}
		w.WriteHeader(http.StatusInternalServerError)
		return true
	})
	present := l.pathWith("out", "new")
	failing.Store(true)
	code, _, said := l.run("trash restore --replace lab:f")
	require.NotZero(t, code, said)
	failing.Store(false)
	l.prints(moveVersions)
	require.Equal(t, "new", l.stored("out")[present], said)
	l.expect("verify lab:all", 0, "2 copies")
	l.checkInvariants()
}
