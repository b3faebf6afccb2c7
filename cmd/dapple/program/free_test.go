//go:build !windows

package program

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// newKeptElsewhere returns a laboratory whose files are in the catalogued folder data, and whose only rule keeps
// them in backup/lab. It also returns the id of that rule.
func newKeptElsewhere(t *testing.T, files map[string]string) (*laboratory, string) {
	t.Helper()
	l := newLaboratory(t, files)
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	return l, strings.TrimSpace(l.prints("rule add lab:all 1 DISK2 --wait"))
}

func TestFreeRemovesOriginalsAndKeepsTheirNames(t *testing.T) {
	files := labFiles()
	files["raw/"+strings.Repeat("n", 250)] = "a long name"
	l, _ := newKeptElsewhere(t, files)
	l.prints("did meta lab:empty organism=mouse")
	names := l.names("lab:all")
	l.fails(cli.ExitUsage, "plan: remove 9 files", "free data")
	require.Equal(t, files, l.disk("data"))

	l.expect("free data/raw data/raw/deep data/empty --yes", 0, "freed 5 files")
	require.Len(t, l.disk("data"), 4)
	l.expect("free data/empty data/.hidden --yes", cli.ExitNotFound, "freed 1 file ")
	numbers, _ := l.report(0, "free data --yes")
	require.EqualValues(t, 3, numbers["freed"])
	l.expect("free data", 0, "freed 0 files")
	require.Empty(t, l.disk("data"))
	require.Equal(t, files, l.disk("backup/lab"))
	require.Equal(t, names, l.names("lab:all"))
	require.Contains(t, l.prints("did meta lab:empty"), "mouse")
	l.expect("add data lab:all", 0, "0 changed, 0 missing")
	l.prints("verify lab:all")
}

func TestFreeRefusesWrongPathsAndAccounts(t *testing.T) {
	files := map[string]string{"a": "1"}
	l, _ := newKeptElsewhere(t, files)
	require.NoError(t, os.Symlink("data/a", "link"))
	l.fails(cli.ExitUsage, "is a symbolic link", "free link --yes")
	l.fails(cli.ExitUsage, "is in no catalogued folder", "free . --yes")
	l.fails(cli.ExitUsage, "once for each", "free data backup --yes")
	l.fails(cli.ExitConflict, "DISK2 is not a catalogued folder", "free backup --yes")
	l.becomeJoe()
	l.fails(cli.ExitDenied, "delete_replicas", "free data --yes")
	require.Equal(t, files, l.disk("data"))
	require.Equal(t, files, l.disk("backup/lab"))
}

func TestFreeKeepsEachDoubtfulFile(t *testing.T) {
	l, _ := newKeptElsewhere(t, map[string]string{
		"safe": "1", "grown": "2", "edited": "3", "open": "4", "rotten": "5", "gone": "6", "hard": "7", "expires": "8", "moved/f": "9",
	})
	l.write("data", map[string]string{"grown": "22", "edited": "x", "new": "10"})
	l.write("backup/lab", map[string]string{"rotten": "x"})
	require.NoError(t, os.Remove("backup/lab/gone"))
	require.NoError(t, os.Remove("backup/lab/hard"))
	require.NoError(t, os.Link("data/hard", "backup/lab/hard"))
	require.NoError(t, os.Rename("data/moved", "data/elsewhere"))
	require.NoError(t, os.Symlink("elsewhere", "data/moved"))
	l.prints("did meta lab:expires lifetime=864000 --yes")
	writer, err := os.OpenFile("data/open", os.O_WRONLY, 0)
	require.NoError(t, err)
	defer writer.Close()
	want, reasons := l.disk("data"), []string{
		"grown: it differs from the catalogue", "edited: it differs from the catalogue", "new: it is not catalogued", "rotten: its copy at DISK2 differs",
		"gone: its copy at DISK2 is missing", "hard: its copy at DISK2 is the same file", "expires: the file in the catalogue expires", "moved/f: a symbolic link",
	}
	if delete(want, "safe"); runtime.GOOS == "linux" {
		reasons = append(reasons, "open: another program has it open")
	} else {
		delete(want, "open")
	}

	code, out, said := l.run("free data --yes")
	require.Equal(t, cli.ExitFindings, code, said)
	for _, reason := range reasons {
		require.Contains(t, out, "kept: "+reason)
	}
	require.Equal(t, want, l.disk("data"))
}

func TestFreeNeedsALastingRuleOfATrustedAccount(t *testing.T) {
	testrun.Slow(t)
	const ending = "only through a dataset or container that has an end"
	for name, c := range map[string]struct{ commands, reason string }{
		"no rule":           {"did show lab:all", "no rule keeps a copy elsewhere; first run: dapple rule add lab:all 1 "},
		"no copy yet":       {"rule add lab:all 1 DISK2", "does not exist yet; first run: dapple rule wait"},
		"rule ends":         {"rule add lab:all 1 DISK2 --lifetime 30d --wait", "has an end, or is not active"},
		"dataset ends":      {"rule add lab:all 1 DISK2 --wait; did meta lab:all lifetime=864000 --yes", ending},
		"link to rule ends": {"did add lab:top --type container lab:all; rule add lab:top 1 DISK2 --wait; did meta lab:all lifetime=864000 --yes", ending},
		"stranger":          {"account add joe; account quota joe DISK2=unlimited; rule add lab:all 1 DISK2 --owner joe --wait", "belongs to joe"},
	} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"a": "1"}
			l := newLaboratory(t, files)
			for command := range strings.SplitSeq("add data lab:all; rse add DISK2 backup; "+c.commands, ";") {
				l.prints(command)
			}
			l.expect("free data --yes", cli.ExitFindings, c.reason)
			require.Equal(t, files, l.disk("data"))
		})
	}
}

func TestFreeKeepsAFileWhoseCopyIsOutOfReach(t *testing.T) {
	files := map[string]string{"a": "1"}
	l, _ := newKeptElsewhere(t, files)
	require.NoError(t, os.Rename("backup", "unmounted"))
	l.expect("free data --yes", cli.ExitFindings, "kept: a: its copy at DISK2 is")
	require.Equal(t, files, l.disk("data"))
	require.NoError(t, os.Rename("unmounted", "backup"))
	l.expect("free data --yes", 0, "freed 1 file ")
}

func TestFreeReliesOnTheRuleOfAnAdministratorOnAContainer(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	for _, command := range []string{
		"add data lab:all", "rse add DISK2 backup", "account add ann", "did add lab:top --type container lab:all",
		"did add lab:temporary lab:a", "did meta lab:temporary lifetime=864000 --yes",
	} {
		l.prints(command)
	}
	require.NoError(t, l.rootClient().Call(t.Context(), http.MethodPost, []string{"accounts", "ann", "attr", "admin"}, map[string]string{"value": "true"}, nil))
	l.prints("rule add lab:top 1 DISK2 --owner ann --wait")
	l.expect("free data --yes", 0, "freed 1 file ")
}

func TestFreeRemovesNothingIfARuleWouldCopyBack(t *testing.T) {
	testrun.Slow(t)
	files := map[string]string{"a": "1", "b": "2"}
	l, _ := newKeptElsewhere(t, files)
	rule := strings.TrimSpace(l.prints("rule add lab:b 2 * --wait"))
	l.fails(cli.ExitConflict, "dapple rule move "+rule, "free data --yes")
	require.Equal(t, files, l.disk("data"))
	l.prints("rule update " + rule + " --lifetime 1s")
	l.expect("free data --yes", 0, "freed 2 files")
}

// newKeptOnServer returns a laboratory whose file data/a has a copy only on a server. Once the returned value holds
// a function, the server calls it for each request for that file, and serves the request unless it returns true.
func newKeptOnServer(t *testing.T) (*laboratory, *atomic.Value) {
	t.Helper()
	l, hook := newLaboratory(t, map[string]string{"a": "1"}), new(atomic.Value)
	l.prints("add data lab:all")
	l.addNAS(func(w http.ResponseWriter, r *http.Request) bool {
		intercept, set := hook.Load().(func(http.ResponseWriter, *http.Request) bool)
		return set && strings.HasSuffix(r.URL.Path, "a") && intercept(w, r)
	})
	return l, hook
}

func TestFreeKeepsAFileIfSomethingChangesDuringTheCheck(t *testing.T) {
	const aside = "data/.dapple_free.a"
	for reason, c := range map[string]struct {
		change func(*laboratory) error
		want   map[string]string
	}{
		"modified during the check": {func(*laboratory) error { return os.WriteFile(aside, []byte("12"), 0o600) }, map[string]string{"a": "12"}},
		"another file has taken its name": {
			func(*laboratory) error { return os.WriteFile("data/a", []byte("2"), 0o600) }, map[string]string{"a": "2", ".dapple_free.a": "1"},
		},
		"has an end": {func(l *laboratory) error { l.run("did meta lab:all lifetime=864000 --yes"); return nil }, map[string]string{"a": "1"}},
	} {
		t.Run(reason, func(t *testing.T) {
			l, hook := newKeptOnServer(t)
			hook.Store(func(_ http.ResponseWriter, r *http.Request) bool {
				if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/a") {
					assert.NoError(t, c.change(l))
				}
				return false
			})
			l.expect("free data --yes", cli.ExitFindings, reason)
			require.Equal(t, c.want, l.disk("data"))
		})
	}
}

func TestFreeTakesNoOtherAddressOfTheOriginalForACopy(t *testing.T) {
	l, hook := newKeptOnServer(t)
	for reason, serve := range map[string]func(http.ResponseWriter, *http.Request){
		"only a link to this file": func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, "data/a") },
		"under another address": func(w http.ResponseWriter, r *http.Request) { // a cache in front of a server of the folder
			if r.Method == "PROPFIND" {
				w.WriteHeader(http.StatusMethodNotAllowed)
			} else {
				http.ServeContent(w, r, "a", time.Now(), strings.NewReader("1"))
			}
		},
		"at NAS differs": func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "please log in") },
	} {
		hook.Store(func(w http.ResponseWriter, r *http.Request) bool { serve(w, r); return true })
		l.expect("free data --yes", cli.ExitFindings, reason)
		require.Equal(t, map[string]string{"a": "1"}, l.disk("data"))
	}
	hook.Store(func(http.ResponseWriter, *http.Request) bool { return false })
	l.expect("free data --yes", 0, "freed 1 file ")
}

func TestFreeFinishesAKilledRun(t *testing.T) {
	files := map[string]string{"aside": "1", "linked": "2", "unlinked": "3", "rotten": "4"}
	l, _ := newKeptElsewhere(t, files)
	require.NoError(t, os.Rename("data/aside", "data/.dapple_free.aside"))
	require.NoError(t, os.Link("data/linked", "data/.dapple_free.linked"))
	require.NoError(t, os.Remove("data/unlinked"))
	require.NoError(t, os.Rename("data/rotten", "data/.dapple_free.rotten"))
	l.write("backup/lab", map[string]string{"rotten": "x"})
	l.expect("add data lab:all --exclude .*", exitFailure, "not added: .dapple_free.aside: dapple free has left this original aside")
	l.fails(cli.ExitConflict, "dapple free has not finished", "add data lab:all --accept --yes")

	l.expect("free data --yes", cli.ExitFindings, "freed 3 files (2 B) at DATA, 1 kept")
	require.Equal(t, map[string]string{"rotten": "4"}, l.disk("data"))
	l.expect("add data lab:all", 0, "1 unchanged, 0 changed, 0 missing")
	require.Len(t, l.names("lab:all"), len(files))
}

// A catalogue that is restored from a backup may list no replica for a file that lies aside.
func TestFreeNamesAnAsideWithoutAReplica(t *testing.T) {
	l, _ := newKeptElsewhere(t, map[string]string{"a": "1"})
	l.write("data", map[string]string{".dapple_free.b": "2"})
	l.expect("free data --yes", cli.ExitFindings, "give it its name back")
	require.Equal(t, map[string]string{".dapple_free.b": "2"}, l.disk("data"))
}

func TestFreeRespectsTheNumberOfCopies(t *testing.T) {
	l := newLaboratory(t, map[string]string{"both": "1", "removed": "2"})
	for _, words := range []string{"add data lab:all", "rse add DISK2 backup", "rse add DISK3 third", "rule add lab:all 2 DISK2|DISK3 --wait"} {
		l.prints(words)
	}
	require.NoError(t, os.Remove("third/lab/removed"))
	l.write("data", map[string]string{"late": "3"})
	l.prints("add data lab:all")
	l.prints("mover --once --folder data --folder backup --rses DISK2")

	code, out, said := l.run("free data --yes")
	require.Equal(t, cli.ExitFindings, code, said)
	require.Contains(t, out, "kept: late: it has only 1 of the 2 copies that its rule asks for: its copy at DISK3 does not exist yet")
	require.Contains(t, out, "kept: removed: it has only 1 of the 2 copies that its rule asks for: its copy at DISK3 is missing")
	require.Equal(t, map[string]string{"late": "3", "removed": "2"}, l.disk("data"))
}

func TestFreeAsksOnlyForItsFiles(t *testing.T) {
	files := map[string]string{"day1/a": "1", "day1/100%25": "2", "day10/a": "3", "day1.txt": "4", "day2/b": "5"}
	l, _ := newKeptElsewhere(t, files)
	root := l.rootClient()
	for top, want := range map[string]int{"/": 5, "/day1": 2, "day1/": 2, "/day1/100%25": 1, "/day1.txt": 1, "/day": 0} {
		list, err := root.DumpReplicasAtPath(t.Context(), "DATA", top)
		require.NoError(t, err)
		lines, err := io.ReadAll(list)
		require.NoError(t, errors.Join(err, list.Close()))
		require.Equal(t, want, strings.Count(string(lines), "\n"), top)
	}
	_, err := root.DumpReplicasAtPath(t.Context(), "DISK2", "/lab")
	require.ErrorContains(t, err, "one non-deterministic RSE")

	var whole atomic.Int32
	l.throughProxy(func(r *http.Request) {
		if r.URL.Path == "/dumps/replicas" && r.URL.Query().Get("path") != "/day1" || strings.HasSuffix(r.URL.Path, "/locks") {
			whole.Add(1)
		}
	})
	l.prints("rse add DISK2 backup") // names the folder for this address of the server
	l.expect("free data/day1/a data/day1 --yes", 0, "freed 2 files")
	require.Zero(t, whole.Load())
}
