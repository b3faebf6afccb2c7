//go:build !windows

package program

import (
	"crypto/md5"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const followRename = "did rename lab:old lab:new --yes"

// renameOnDisk renames a file or folder in the folder data, and catalogues its new name.
func (l *laboratory) renameOnDisk(from, to string) {
	l.t.Helper()
	require.NoError(l.t, os.Rename("data/"+from, "data/"+to))
	l.expect("add data lab:all", cli.ExitFindings, "missing")
}

// moveOnce runs a mover, which reports the originals that are missing under their old names.
func (l *laboratory) moveOnce(flags ...string) {
	l.t.Helper()
	code, _, said := l.runArgs(append(strings.Fields(moverOnce), flags...)...)
	require.Contains(l.t, []int{0, cli.ExitFindings}, code, said)
}

func TestRenameFollowsAFolder(t *testing.T) {
	files := map[string]string{"older": "not in the folder", "old/b": "2", "old/deep/100% a*": "1"}
	l := newBackedUp(t, files)
	l.prints("did add lab:paper lab:old/b")
	l.prints("did meta lab:old/b organism=mouse events=7 project=p guid=0123456789abcdef0123456789abcdef checked=no")
	l.fails(cli.ExitNotFound, "run dapple add", followRename)
	l.fails(cli.ExitUsage, "lab:paper is a dataset", "did rename lab:paper lab:thesis")
	l.fails(cli.ExitUsage, "two different names", "did rename lab:old lab:old/")
	l.renameOnDisk("old", "new")
	l.prints("did meta lab:new/b checked=yes")

	l.fails(cli.ExitUsage, "add --yes", "did rename lab:old lab:new")
	require.Equal(t, []string{"old/b"}, l.names("lab:paper"))
	l.fails(exitFailure, "keep lab:old/b: lab:new/b has 0 of 1 copies outside DATA: a mover has yet to copy it to DISK2", followRename)
	require.Equal(t, files, l.stored("backup/lab"))
	require.Equal(t, []string{"new/b", "old/b"}, l.names("lab:paper"))

	l.moveOnce()
	l.fails(0, `lab:new/b keeps its own metadata instead of checked="no"`, "did rename lab:old/ lab:new/ --yes")
	renamed := map[string]string{"older": "not in the folder", "new/b": "2", "new/deep/100% a*": "1"}
	require.Equal(t, renamed, l.disk("data"))
	require.Equal(t, renamed, l.stored("backup/lab"))
	require.Equal(t, slices.Sorted(maps.Keys(renamed)), l.names("lab:all"))
	require.Equal(t, []string{"new/b"}, l.names("lab:paper"))
	for _, line := range []string{"organism: mouse", "events: 7", "project: p", "guid: 0123456789abcdef0123456789abcdef", "checked: yes"} {
		require.Contains(t, l.prints("did meta lab:new/b"), line)
	}
	l.fails(0, "nothing to rename", followRename)
	l.expect("add data lab:all", 0, "3 unchanged")

	// On the next day, another file gets a name that the first rename has freed.
	require.NoError(t, os.Rename("data/older", "aside"))
	require.NoError(t, os.Mkdir("data/old", 0o755))
	require.NoError(t, os.Rename("aside", "data/old/b"))
	l.expect("add data lab:all", cli.ExitFindings, "1 missing")
	l.moveOnce()
	require.Equal(t, "renamed 1 of 1 files\n", l.prints("did rename lab:older lab:old/b --yes"))
	require.Equal(t, l.disk("data"), l.stored("backup/lab"))
}

func TestRenameIntoASubfolderWithoutABackup(t *testing.T) {
	l := newLaboratory(t, map[string]string{"run/a": "1"})
	l.prints("add data lab:all")
	require.NoError(t, os.Mkdir("data/run/raw", 0o755))
	l.renameOnDisk("run/a", "run/raw/a")
	require.Equal(t, "renamed 1 of 1 files\n", l.prints("did rename lab:run lab:run/raw --yes"))
	require.Equal(t, []string{"run/raw/a"}, l.names("lab:all"))
	require.Equal(t, map[string]string{"run/raw/a": "1"}, l.disk("data"))
}

func TestRenameKeepsWhatIsNotSafeUnderItsNewName(t *testing.T) {
	const same, forged = "\x01\x01\x01", "\x00\x03\x00" // the same Adler-32
	files := map[string]string{}
	for _, name := range []string{"fine", "freed", "edited", "late", "damaged", "gone", "ruled", "copied", "ending", "unadded"} {
		files["old/"+name] = same
	}
	l := newLaboratory(t, files)
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 1 DISK2 --wait")
	l.prints("rule add lab:old/ruled 1 DISK2 --wait")
	l.prints("did add lab:paper lab:old/edited lab:old/late")
	l.prints("replica delete DATA lab:old/freed")
	require.NoError(t, os.Remove("data/old/freed"))
	require.NoError(t, os.Remove("data/old/unadded"))
	l.write("data", map[string]string{"old/edited": forged})
	l.renameOnDisk("old", "new")
	l.moveOnce()
	l.write("data", map[string]string{"old/copied": same, "new/unadded": same})
	l.writeAt("data/new/late", forged, time.Minute)
	l.write("backup/lab", map[string]string{"new/damaged": forged})
	require.NoError(t, os.Remove("backup/lab/new/gone"))
	l.prints("did meta lab:new/ending lifetime=7d --yes")
	folder, backup := l.disk("data"), l.stored("backup/lab")

	code, out, said := l.run(followRename)
	require.Equal(t, exitFailure, code, said)
	require.Equal(t, "renamed 1 of 10 files\n", out, said)
	for name, reason := range map[string]string{
		"freed": "it is in no catalogued folder", "edited": "lab:new/edited has other content", "late": "lab:new/late does not have its content at DATA",
		"damaged": "lab:new/damaged has 0 of 1 copies", "gone": "lab:new/gone has 0 of 1 copies", "ruled": "it has a rule of its own",
		"copied": "the file " + l.top + "/data/old/copied still exists", "ending": "lab:new/ending has a lifetime", "unadded": "the catalogue has no file",
	} {
		require.Contains(t, said, "keep lab:old/"+name+": "+reason)
	}
	l.moveOnce("--greedy")
	delete(backup, "old/fine")
	require.Equal(t, backup, l.stored("backup/lab"))
	require.Equal(t, folder, l.disk("data"))
	require.Equal(t, []string{"old/edited", "old/late"}, l.names("lab:paper"))

	l.expect("verify lab:new/damaged", cli.ExitFindings, "1 damaged")
	l.moveOnce()
	l.prints("did rename lab:old/damaged lab:new/damaged --yes")
	require.Equal(t, same, l.stored("backup/lab")["new/damaged"])
	require.NotContains(t, l.stored("backup/lab"), "old/damaged")
}

// The two names have no checksum in common, so only a read shows whether the content is the same.
func TestRenameComparesWithTheChecksumOfTheOldName(t *testing.T) {
	l := newLaboratory(t, map[string]string{"first": "0"})
	l.prints("add data lab:all")
	l.write("data", map[string]string{"new/same": "1", "new/other": "2"})
	register := func(name, flags string) {
		l.prints(fmt.Sprintf("replica add DATA lab:%s 1 --pfn file://localhost%s/data/%[1]s %[3]s", name, l.top, flags))
	}
	for name, content := range map[string]string{"same": "1", "other": "2"} {
		register("old/"+name, fmt.Sprintf("--sha256 %x", sha256.Sum256([]byte("1"))))
		register("new/"+name, fmt.Sprintf("--md5 %x", md5.Sum([]byte(content))))
	}
	l.fails(exitFailure, "keep lab:old/other: lab:new/other does not have its content", followRename)
	require.Equal(t, "old/other\n", l.prints("did list lab:old/* --type file -o {{.name}}"))
}

func TestRenameRefusesWhatDeleteRefuses(t *testing.T) {
	l := newBackedUp(t, map[string]string{"old/a": "1", "old/b": "2"})
	l.prints("did meta lab:old/a organism=mouse")
	l.prints("did add lab:paper lab:old/b")
	l.renameOnDisk("old", "new")
	l.moveOnce()
	backup := l.stored("backup/lab")
	rule := strings.TrimSpace(l.prints("rule add lab:paper 1 DISK2"))
	for _, step := range []struct{ words, refusal, undo string }{
		{"did close lab:paper", "lab:paper is closed", "did reopen lab:paper"},
		{"rule update --locked " + rule, "has a locked rule", "rule update --no-locked " + rule},
		{"rse update DISK2 --no-delete", "may not delete the copies at DISK2", "rse update DISK2 --delete"},
	} {
		l.prints(step.words)
		l.fails(cli.ExitConflict, step.refusal, followRename)
		l.prints(step.undo)
	}
	l.becomeJoe()
	l.fails(cli.ExitDenied, "lacks the permission", followRename)
	require.NotContains(t, l.prints("did meta lab:new/a"), "mouse")
	require.Equal(t, []string{"old/b"}, l.names("lab:paper"))
	require.Equal(t, backup, l.stored("backup/lab"))
}

func TestRenameCountsOnlyCopiesThatItReadsAndRulesKeep(t *testing.T) {
	l := newLaboratory(t, map[string]string{"old": "1"})
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	rule := strings.TrimSpace(l.prints("rule add lab:all 1 DISK2 --wait"))
	var isDown atomic.Bool
	l.addNAS(func(w http.ResponseWriter, _ *http.Request) bool {
		if isDown.Load() {
			w.WriteHeader(http.StatusForbidden)
		}
		return isDown.Load()
	})
	l.renameOnDisk("old", "new")
	l.moveOnce()
	both := map[string]string{"old": "1", "new": "1"}

	isDown.Store(true)
	l.fails(exitFailure, "has 1 of 2 copies outside DATA: the copy at NAS does not count", followRename)
	isDown.Store(false)
	require.NoError(t, os.Rename("backup", "unplugged"))
	l.fails(exitFailure, "has 1 of 2 copies outside DATA", followRename)
	require.NoError(t, os.Rename("unplugged", "backup"))
	require.NoError(t, os.Rename("data", "unplugged"))
	l.fails(exitFailure, "1 to leave", followRename)
	require.NoError(t, os.Rename("unplugged", "data"))
	l.prints("verify lab:new")

	l.prints("rule update --lifetime 0s " + rule)
	require.Eventually(t, func() bool { return !strings.Contains(l.prints("rule list --did lab:all --json"), rule) }, time.Minute, 20*time.Millisecond)
	l.fails(exitFailure, "no rule keeps more", followRename)
	require.Equal(t, both, l.stored("backup/lab"))

	l.prints("rule add lab:all 1 DISK2 --wait")
	l.fails(0, "until a mover has moved its copies to the trash, at NAS", followRename)
	l.prints(followRename)
	l.moveOnce()
	l.fails(0, "nothing to rename", followRename)
	require.Equal(t, map[string]string{"new": "1"}, l.stored("backup/lab"))
}

func TestRenameLosesNothingAtAnyRequest(t *testing.T) {
	testrun.OnlyLong(t)
	l := newBackedUp(t, map[string]string{"0/f": "content"})
	c := newCutter(l)
	l.prints("did add lab:paper lab:0/f")
	l.prints("did meta lab:0/f organism=mouse")
	halfway := 0
	// Reads change nothing, so it is enough to cut the command off after each write.
	for n, isCut := 1, true; isCut; n++ {
		old, renamed := fmt.Sprint(n-1, "/f"), fmt.Sprint(n, "/f")
		l.renameOnDisk(fmt.Sprint(n-1), fmt.Sprint(n))
		l.moveOnce()
		words := fmt.Sprintf("did rename lab:%d lab:%d --yes", n-1, n)
		isCut = c.runUpTo(n, true, words)
		if slices.Contains(l.names("lab:paper"), renamed) && l.stored("backup/lab")[old] != "" {
			halfway++
		}
		l.moveOnce("--greedy")
		require.Equal(t, "content", l.stored("backup/lab")[renamed], n)

		l.prints(words)
		require.Eventually(t, func() bool { // a lease of the first run may have to end
			l.moveOnce()
			code, _, _ := l.run("did show lab:" + old)
			return code == cli.ExitNotFound
		}, time.Minute, 100*time.Millisecond, n)
		require.Equal(t, map[string]string{renamed: "content"}, l.stored("backup/lab"), n)
		require.Equal(t, map[string]string{renamed: "content"}, l.disk("data"), n)
		require.Equal(t, []string{renamed}, l.names("lab:all"), n)
		require.Equal(t, []string{renamed}, l.names("lab:paper"), n)
		require.Contains(t, l.prints("did meta lab:"+renamed), "organism: mouse", n)
	}
	require.Greater(t, halfway, 3)
	l.checkInvariants()
}

func TestLinksAreNoCopies(t *testing.T) {
	l := newLaboratory(t, map[string]string{"old/hard": "1", "old/soft": "2"})
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 1 DISK2 --wait")
	l.renameOnDisk("old", "new")
	l.moveOnce()
	require.NoError(t, os.RemoveAll("backup/lab/new"))
	require.NoError(t, os.Mkdir("backup/lab/new", 0o755))
	require.NoError(t, os.Link("data/new/hard", "backup/lab/new/hard"))
	require.NoError(t, os.Symlink("../old/soft", "backup/lab/new/soft"))

	code, out, said := l.run(followRename)
	require.Equal(t, exitFailure, code, said)
	require.Equal(t, "renamed 0 of 2 files\n", out, said)
	l.expect("free data/new/soft --yes", cli.ExitFindings, "only a link")
	require.Equal(t, map[string]string{"new/hard": "1", "new/soft": "2"}, l.disk("data"))
}

func (l *laboratory) guidOf(name string) string {
	l.t.Helper()
	meta, err := l.rootClient().Metadata(l.t.Context(), client.DIDName{Scope: "lab", Name: name})
	require.NoError(l.t, err)
	require.NotNil(l.t, meta["guid"], name)
	return meta["guid"].(string)
}

func TestRenameGivesAllNamesOfAChainOneGUID(t *testing.T) {
	l, _ := newKeptElsewhere(t, map[string]string{"a": "1", "x": "2"})
	l.renameOnDisk("a", "b")
	l.fails(exitFailure, "0 of 1 copies", "did rename lab:a lab:b --yes")
	guid := l.guidOf("a")
	require.Equal(t, guid, l.guidOf("b"))
	l.moveOnce()
	l.prints("did rename lab:a lab:b --yes")
	l.renameOnDisk("b", "c")
	l.moveOnce()
	l.prints("free data/c --yes") // its copy is enough
	l.prints("did rename lab:b lab:c --yes")
	require.Equal(t, guid, l.guidOf("c"))

	l.renameOnDisk("x", "y")
	l.prints("did meta lab:y guid=0123456789abcdef0123456789abcdef")
	l.fails(exitFailure, "0 of 1 copies", "did rename lab:x lab:y --yes")
	require.Equal(t, "0123456789abcdef0123456789abcdef", l.guidOf("x"))
}

// newServerThatRewrites returns a laboratory whose files have their only copies on a server that changes each path
// before it looks it up.
func newServerThatRewrites(t *testing.T, files map[string]string, rewrite func(string) string) *laboratory {
	t.Helper()
	l := newLaboratory(t, files)
	l.prints("add data lab:all")
	l.addNAS(func(_ http.ResponseWriter, r *http.Request) bool {
		r.URL.Path, r.URL.RawPath = rewrite(r.URL.Path), ""
		if to := r.Header.Get("Destination"); to != "" {
			r.Header.Set("Destination", rewrite(to))
		}
		return false
	})
	return l
}

func TestRenameOfTheCaseAlone(t *testing.T) {
	files := map[string]string{"day1/a": "1", "b": "2"}
	renames := []string{"did rename lab:day1 lab:Day1 --yes", "did rename lab:b lab:B --yes"}
	begin := func(t *testing.T, rewrite func(string) string) *laboratory {
		t.Helper()
		l := newServerThatRewrites(t, files, rewrite)
		l.renameOnDisk("day1", "Day1")
		l.renameOnDisk("b", "B")
		l.moveOnce()
		return l
	}
	t.Run("ends where the case counts", func(t *testing.T) {
		l := begin(t, strings.Clone)
		for _, words := range renames {
			l.prints(words)
		}
		l.moveOnce()
		require.Equal(t, []string{"B", "Day1/a"}, l.names("lab:all"))
		l.prints("verify lab:all")
	})
	t.Run("names a way out where it does not", func(t *testing.T) {
		l := begin(t, strings.ToLower)
		for _, words := range renames {
			l.fails(exitFailure, "for the same stored file, as if it ignores case", words)
		}
		l.moveOnce()
		l.prints("verify lab:all --rses NAS")

		l.renameOnDisk("Day1", "other")
		l.moveOnce()
		l.prints("did rename lab:day1 lab:other --yes")
		l.moveOnce()
		l.prints("did rename lab:Day1 lab:other --yes")
		l.moveOnce()
		l.renameOnDisk("other", "Day1")
		l.moveOnce()
		l.prints("did rename lab:other lab:Day1 --yes")
		l.moveOnce()
		require.Equal(t, []string{"B", "Day1/a", "b"}, l.names("lab:all"))
		l.prints("verify lab:Day1/a")
	})
}

func TestRenameSeesAFolderThatAServerLinks(t *testing.T) {
	l := newServerThatRewrites(t, map[string]string{"old/a": "1"}, strings.NewReplacer("/lab/new", "/lab/old").Replace)
	l.renameOnDisk("old", "new")
	l.moveOnce()
	l.fails(exitFailure, "or follows a link", followRename)
	l.moveOnce()
	l.prints("verify lab:all --rses NAS")
}

func TestRenameToAFolderOfItsOwnNameNamesAWayOut(t *testing.T) {
	l, _ := newKeptElsewhere(t, map[string]string{"run": "1"})
	require.NoError(t, os.Remove("data/run"))
	l.write("data", map[string]string{"run/a": "1"})
	l.run("add data lab:all")
	l.run(moverOnce)
	l.fails(exitFailure, "is in its way, rename it on the disk to a quite different name", "did rename lab:run lab:run/a --yes")
}
