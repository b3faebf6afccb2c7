//go:build !windows

package program

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// laboratory is an administrator with a single server, in a folder that has the folder data.
type laboratory struct {
	*user
	top  string
	urls []string
}

func labFiles() map[string]string {
	return map[string]string{
		"Lab meeting 2026-03.docx": "minutes", "raw/Messung_Größe (1).csv": "1;2", "raw/a+b#c?d.txt": "signs", "100% a%20b": "percent",
		"raw/deep/2026-03-01T10:15:00.log": "log", "empty": "", ".hidden": "dot", "-rf *": "star",
	}
}

func newLaboratory(t *testing.T, files map[string]string, options ...func(*node.Config)) *laboratory {
	t.Helper()
	return newLaboratoryAt(t, testcluster.Start(t, 1, options...).URLs(), files)
}

// newLaboratoryAt is newLaboratory for a cluster that runs already.
func newLaboratoryAt(t *testing.T, urls []string, files map[string]string) *laboratory {
	t.Helper()
	top, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	l := &laboratory{newUser(t), top, urls}
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Chdir(top)
	l.logIn(l.urls, "")
	l.write("data", files)
	return l
}

// write writes files that were last modified a day ago.
func (l *laboratory) write(folder string, files map[string]string) {
	l.t.Helper()
	for name, content := range files {
		l.writeAt(filepath.Join(folder, name), content, -24*time.Hour)
	}
}

func (l *laboratory) writeAt(path, content string, fromNow time.Duration) {
	l.t.Helper()
	require.NoError(l.t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(l.t, os.WriteFile(path, []byte(content), 0o600))
	require.NoError(l.t, os.Chtimes(path, time.Time{}, time.Now().Add(fromNow)))
}

// disk returns the contents of the regular files below a folder, except its marker.
func (l *laboratory) disk(folder string) map[string]string {
	l.t.Helper()
	files := map[string]string{}
	require.NoError(l.t, filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() || strings.HasSuffix(path, "/.dapple-trash/marker") {
			return err
		}
		content, err := os.ReadFile(path)
		files[strings.TrimPrefix(path, folder+"/")] = string(content)
		return err
	}))
	return files
}

// names returns those of the files of a dataset, sorted.
func (l *laboratory) names(dataset string) []string {
	l.t.Helper()
	code, out, problem := l.run("did files " + dataset + " -o {{.name}}")
	require.Zero(l.t, code, problem)
	return slices.Sorted(slices.Values(strings.FieldsFunc(out, func(r rune) bool { return r == '\n' })))
}

// report runs a command with --json, and returns its numbers and its findings.
func (l *laboratory) report(code int, words string) (numbers map[string]any, found []string) {
	l.t.Helper()
	got, out, problem := l.run(words + " --json")
	require.Equal(l.t, code, got, "%s: %s%s", words, out, problem)
	var all struct {
		Findings []struct{ Result, Path, DID, RSE string }
	}
	require.NoError(l.t, json.Unmarshal([]byte(out), &all), out)
	require.NoError(l.t, json.Unmarshal([]byte(out), &numbers))
	for _, f := range all.Findings {
		found = append(found, strings.TrimSpace(f.Result+" "+f.Path+f.DID+" "+f.RSE))
	}
	slices.Sort(found)
	return numbers, found
}

// becomeJoe logs in to an account that is no administrator.
func (l *laboratory) becomeJoe() {
	l.t.Helper()
	password := writeFile(l.t, "joe's password")
	l.prints("account add joe")
	l.prints("account add-identity joe joe --new-password-file " + password)
	l.prints("login --context joe --url " + l.urls[0] + " --user joe --password-file " + password)
}

func TestAddReadsOnlyWhatIsNew(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, labFiles())
	code, out, said := l.run("add data lab:all")
	require.Zero(t, code, said)
	require.Equal(t, "added 8 files (32 B) to lab:all, 0 unchanged, 0 changed, 0 missing\n", out)
	require.Equal(t, "created the scope lab\ncreated the dataset lab:all\ncreated the RSE DATA for "+l.top+"/data, with an unlimited quota for root\n", said)
	require.Equal(t, slices.Sorted(maps.Keys(labFiles())), l.names("lab:all"))
	require.Equal(t, "d41d8cd98f00b204e9800998ecf8427e 00000001\n", l.prints("did show lab:empty -o {{.md5}}{{\"\\x20\"}}{{.adler32}}"))

	require.NoError(t, os.Symlink("data", "link"))
	numbers, found := l.report(0, "add link/raw/.. lab:all")
	require.Empty(t, found)
	require.Subset(t, numbers, map[string]any{"rse": "DATA", "added": 0.0, "read": 0.0, "unchanged": 8.0})

	l.write("data", map[string]string{"new": "new", "empty": "longer", ".hidden": "DOT", "100% a%20b": "percent"})
	require.NoError(t, os.RemoveAll("data/raw/deep"))
	require.NoError(t, os.Remove("data/-rf *"))
	require.NoError(t, os.Symlink("new", "data/-rf *"))
	before := l.disk("data")
	numbers, found = l.report(cli.ExitFindings, "add data lab:all")
	require.Equal(t, []string{"changed -rf *", "changed .hidden", "changed empty", "missing raw/deep/2026-03-01T10:15:00.log"}, found)
	require.Subset(t, numbers, map[string]any{"added": 1.0, "read": 3.0, "unchanged": 4.0})
	require.Equal(t, before, l.disk("data"))

	t.Setenv("XDG_CACHE_HOME", "/dev/null") // without stamps, the result is the same
	_, again := l.report(cli.ExitFindings, "add data lab:all")
	require.Equal(t, found, again)
}

func TestAddNamesWhatItLeavesOut(t *testing.T) {
	testrun.Slow(t)
	long := strings.Repeat(strings.Repeat("x", 250)+"/", 5) + "f"
	l := newLaboratory(t, map[string]string{"good": "1", "bad\xff": "2", "all": "3", long: "4"})
	require.NoError(t, os.Symlink("/etc", "data/link"))
	require.NoError(t, os.Mkdir("data/void", 0o755))
	for range 2 {
		code, out, _ := l.run("add data lab:all")
		require.Equal(t, cli.ExitFailure, code, out)
		for _, want := range []string{
			`not added: "bad\xff": the name is not UTF-8`, "not added: all: ", "not added: " + long + ": ",
			"skipped: link: symbolic link that leads out of the folder\n", "skipped: void: empty folder\n", "2 skipped, 3 not added\n",
		} {
			require.Contains(t, out, want)
		}
		require.Equal(t, []string{"good"}, l.names("lab:all"))
	}

	l.prints("scope add strict")
	l.write("other", map[string]string{"plain": "1", "a b": "2"})
	_, found := l.report(cli.ExitFailure, "add other strict:all")
	require.Equal(t, []string{"not_added a b"}, found)
	require.Equal(t, []string{"plain"}, l.names("strict:all"))

	l.prints("did close strict:all")
	l.write("other", map[string]string{"late": "3"})
	l.fails(cli.ExitConflict, "dapple did reopen strict:all", "add other strict:all")
	l.fails(cli.ExitFailure, "lab:good is a file", "add data lab:good")
	for words, message := range map[string]string{
		"none lab:x": "cannot be read", "data/good lab:x": "is a file", "data lab": "is not SCOPE:DATASET",
		"data lab:x --prefix ../up": "not a relative path", "data lab:x --parallel 0": "--parallel",
	} {
		l.fails(cli.ExitUsage, message, "add "+words)
	}
}

func TestAddOfFoldersThatOverlapOrRepeat(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "1", "sub/b": "2"})
	l.prints("add data lab:all")

	for _, dataset := range []string{"lab:again", "other:all"} {
		numbers, _ := l.report(0, "add data "+dataset)
		require.Subset(t, numbers, map[string]any{"added": 2.0, "read": 0.0})
		require.Equal(t, []string{"a", "sub/b"}, l.names(dataset))
	}
	l.write("data", map[string]string{"sub/c": "3"})
	l.prints("add data/sub lab:sub")
	require.Equal(t, []string{"sub/b", "sub/c"}, l.names("lab:sub"))
	l.prints("add data lab:all")
	l.fails(cli.ExitConflict, "cannot become OTHER", "add data/sub lab:sub --rse OTHER")

	l.write("twin/data", map[string]string{"a": "1", "sub/b": "differs"})
	code, out, _ := l.run("add twin/data lab:all")
	require.Equal(t, cli.ExitFailure, code)
	require.Contains(t, out, "not added: sub/b: File lab:sub/b is known with 1 bytes, not 7; --prefix")
	require.Contains(t, l.prints("replica list lab:a"), "DATA_2")
	l.prints("add twin/data lab:all --prefix twin/")
	require.Equal(t, []string{"a", "sub/b", "sub/c", "twin/sub/b"}, l.names("lab:all"))

	l.write("twin", map[string]string{"top": "4"})
	l.fails(cli.ExitConflict, "DATA exists already", "add twin lab:twin --rse DATA")
	_, found := l.report(0, "add twin lab:twin")
	require.Equal(t, []string{"skipped data"}, found)
	require.Equal(t, []string{"top"}, l.names("lab:twin"))

	l.prints("rse add DISK2 backup")
	l.fails(cli.ExitConflict, "dapple put", "add backup lab:all")
	l.write("Größe 1", map[string]string{"own": "5"})
	numbers, _ := l.report(0, "add "+l.link("Größe 1")+" lab:all")
	require.Equal(t, "GRO_E_1", numbers["rse"])

	l.write("old", map[string]string{"older": "6"})
	l.prints("rse add OLD --non-deterministic --protocol file://" + l.top + "/old")
	l.fails(cli.ExitConflict, "dapple rse update OLD --no-delete", "add old lab:all")
	l.prints("rse update OLD --no-delete")
	l.prints("add old lab:all")
	require.Contains(t, l.prints("add old lab:all"), "1 unchanged")

	l.becomeJoe()
	l.write("joes", map[string]string{"j": "7"})
	l.fails(cli.ExitDenied, "joe may not add RSEs", "add joes joe:all")
	l.fails(cli.ExitDenied, "dapple scope add joe --path-names --owner joe", "add data joe:all")
	l.prints("scope add joe --path-names --owner joe --context default")
	l.write("data", map[string]string{"by joe": "8"})
	l.fails(cli.ExitDenied, "may not register files at DATA", "add data joe:all")
}

// link returns a name without spaces for a folder.
func (l *laboratory) link(folder string) string {
	require.NoError(l.t, os.Symlink(folder, "link"))
	return "link"
}

// The command is stopped at its first write, then at its second one, and so on. Each write takes effect.
func TestAddGoesOnAfterEachInterruption(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, labFiles(), func(c *node.Config) { c.Limits.Items = 5 })
	target, err := url.Parse(l.urls[0])
	require.NoError(t, err)
	var (
		left atomic.Int64
		kill atomic.Value
	)
	proxy := testproxy.To(target)
	proxy.ErrorHandler = func(http.ResponseWriter, *http.Request, error) {}
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.Request.Method != http.MethodGet && left.Add(-1) == 0 {
			kill.Load().(context.CancelFunc)()
			return io.EOF
		}
		return nil
	}
	server := httptest.NewServer(proxy)
	defer server.Close()
	l.logIn([]string{server.URL}, "")
	for writes, code := 1, 1; code != 0; writes++ {
		folder, dataset := fmt.Sprint("f", writes), fmt.Sprintf("s%d:all", writes)
		l.write(folder, labFiles())
		ctx, cancel := context.WithCancel(t.Context())
		kill.Store(cancel)
		left.Store(int64(writes))
		if code = run(ctx, []string{"add", folder, dataset}, io.Discard, io.Discard); code == 0 {
			require.Greater(t, writes, 8)
		}
		left.Store(-1)
		cancel()
		numbers, _ := l.report(0, "add "+folder+" "+dataset)
		rse := strings.ToUpper(folder)
		require.Equal(t, rse, numbers["rse"])
		require.Equal(t, slices.Sorted(maps.Keys(labFiles())), l.names(dataset))
		require.Contains(t, l.prints("rse attribute "+rse), "in_place: true")
		require.Contains(t, l.prints("usage root -o {{.rse}}"), rse+"\n")
		require.Less(t, writes, 30)
	}
}

func TestAddedFilesAreNeverDeleted(t *testing.T) {
	testrun.Slow(t)
	files := map[string]string{"kept": "one", "rotten": "two", "edited": "three", "also kept": "four"}
	l := newLaboratory(t, files)
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	rule := strings.TrimSpace(l.prints("rule add lab:all 2 * --wait"))
	const move = "mover --once --greedy --folder data --folder backup --scrub-every 1ns --check-every 1ns --delete-quarantined 1ns"

	l.write("data", map[string]string{"rotten": "TWO", "unregistered": "mine"})
	l.writeAt("data/edited", "THREE", time.Minute)
	l.run(move)
	l.run(move)
	now := l.disk("data")
	require.Equal(t, map[string]string{"kept": "one", "rotten": "TWO", "edited": "THREE", "also kept": "four", "unregistered": "mine"}, now,
		"an older file that a person has put there looks like a rotten one")

	l.prints("replica bad DATA lab:rotten --reason rot")
	l.run(move)
	now = l.disk("data")
	require.Equal(t, "two", now["rotten"])
	require.Contains(t, slices.Collect(maps.Values(now)), "TWO", "the trash has what the repair has replaced")

	l.prints("rse attribute DATA trash_days=0 keep_last_copies=false")
	l.write("data", map[string]string{"kept": "ONE"})
	l.prints("replica bad DATA lab:kept --reason rot")
	now = l.disk("data")
	l.run(move)
	require.Equal(t, now, l.disk("data"), "without a trash, a repair would destroy the file")

	l.prints("rule delete " + rule + " --purge")
	l.prints("rule update " + rule + " --lifetime 1s")
	l.prints("did delete lab:all --after 1s")
	require.Eventually(t, func() bool {
		l.run(move)
		_, err := os.Stat("backup/lab/also kept")
		return os.IsNotExist(err)
	}, time.Minute, 200*time.Millisecond)
	l.run(move)
	require.Equal(t, now, l.disk("data"))
}

func TestCopyDoesNotDisplaceAFileOfTheFolder(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	l.prints("add data lab:all")
	l.write("second", map[string]string{"b": "registered", "c": "same"})
	l.prints("add second lab:all")
	l.write("data", map[string]string{"b": "mine", "c": "same"})
	before := l.disk("data")
	l.fails(cli.ExitFailure, "move it away", "rule add lab:all 2 * --wait")
	require.Equal(t, before, l.disk("data"))
}
