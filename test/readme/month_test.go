package readme

import (
	"cmp"
	"crypto/md5"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const monthGuide = "docs/use/when-files-change.md"

// mostCommands is the number of commands that a lab may need in its first month.
const mostCommands = 33

// files are the contents of a folder by path.
type files map[string]string

// with returns the files after some changes. An empty content removes a file.
func (f files) with(changes files) files {
	all := maps.Clone(f)
	maps.Copy(all, changes)
	maps.DeleteFunc(all, func(_, content string) bool { return content == "" })
	return all
}

// inTrash matches the folder of one entry of a trash.
var inTrash = regexp.MustCompile(`^\.dapple-trash/[^/]+/`)

// readFolder returns the files below a folder, and those in its trash, without the scope lab in their paths.
func readFolder(t *testing.T, folder string) (stored, trashed files) {
	t.Helper()
	stored, trashed = files{}, files{}
	require.NoError(t, filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if os.IsNotExist(err) || err == nil && (entry.IsDir() || strings.HasSuffix(path, "/.dapple-trash/marker")) {
			return nil
		}
		content, unread := os.ReadFile(path)
		name, into := strings.TrimPrefix(path, folder+"/"), stored
		if inTrash.MatchString(name) {
			name, into = inTrash.ReplaceAllString(name, ""), trashed
		}
		into[strings.TrimPrefix(name, "lab/")] += string(content)
		return cmp.Or(err, unread)
	}))
	return stored, trashed
}

// serveWebDAV serves a folder to the user and password of the guide, and returns its URL.
func serveWebDAV(t *testing.T, folder string) string {
	t.Helper()
	dav := &webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if user, password, _ := r.BasicAuth(); user != "lab" || password != "PASSWORD" {
			w.Header().Set("WWW-Authenticate", `Basic realm="lab"`)
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		dav.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func seq(n int) (text string) {
	for i := range n {
		text += fmt.Sprintln(i + 1)
	}
	return text
}

// disks are the folders of the lab after a section of the guide.
type disks struct {
	section                                  string
	data, backup, backupTrash, nas, nasTrash files
}

func disksOfTheMonth() []disks {
	none, temporary := files{}, files{"lock.tmp": seq(3)}
	first := files{"day1/a.csv": seq(100), "day2/b.csv": seq(200), "notes.txt": seq(3), "draft.txt": seq(3)}
	edited, trashOfEdit := first.with(files{"notes.txt": seq(3) + "one more line\n"}), files{"notes.txt": seq(3)}
	renamed, trashOfRename := edited.with(files{"day2/b.csv": "", "tuesday/b.csv": seq(200)}), trashOfEdit.with(files{"day2/b.csv": seq(200)})
	last, lastTrash := renamed.with(files{"draft.txt": ""}), trashOfRename.with(files{"draft.txt": seq(3)})
	bothNames := edited.with(renamed) // until the next mover deletes at the server
	freed := last.with(files{"day1/a.csv": ""}).with(temporary)
	return []disks{
		{"Catalogue the folder", first.with(temporary), none, none, none, none},
		{"Keep a copy on a second disk", first.with(temporary), first, none, none, none},
		{"Keep a copy on a WebDAV server", first.with(temporary), first, none, first, none},
		{"Let a colleague download", first.with(temporary), first, none, first, none},
		{"Find files by metadata", first.with(temporary), first, none, first, none},
		{"A file is edited", edited.with(temporary), edited, trashOfEdit, edited, trashOfEdit},
		{"A folder is renamed", renamed.with(temporary), renamed, trashOfRename, bothNames, trashOfEdit},
		{"A file is deleted on purpose", last.with(temporary), last, lastTrash, bothNames, trashOfEdit},
		{"A disk dies", last.with(temporary), last, none, bothNames, trashOfEdit},
		{"Free the instrument's disk", freed, last, none, bothNames, trashOfEdit},
		{"Check every night", freed, last, none, last, lastTrash},
		{"Back up the catalogue", freed, last, none, last, lastTrash},
		{"Leave with everything", freed, last, none, last, lastTrash},
	}
}

// countCommands counts each call of dapple, and each other line that the user must type. It leaves out the lines that
// play the part of the lab, and the wait for the server.
func countCommands(lines []line) (n int) {
	for _, l := range lines {
		if calls := strings.Count(l.command, "dapple "); calls > 0 {
			n += calls
		} else if !strings.Contains(l.command, " # ") && !strings.HasPrefix(l.command, "until ") {
			n++
		}
	}
	return n
}

var script = regexp.MustCompile("(?s)```sh\n(#!.*?)```")

// TestTheMonth plays the guide after the quick start, and compares the disks after each section.
func TestTheMonth(t *testing.T) {
	testrun.Slow(t)
	program := sharedProgram(t)
	page, err := os.ReadFile(filepath.Join("../..", monthGuide))
	require.NoError(t, err)
	nas, kept, want := t.TempDir(), t.TempDir(), disksOfTheMonth()
	lines := upTo(t, "dapple login", sessions(t, quickStart))
	commands := countCommands(lines)
	sections := strings.Split(string(page), "\n## ")[1:]
	require.Len(t, sections, len(want))
	for i, section := range sections {
		require.True(t, strings.HasPrefix(section, want[i].section+"\n"), want[i].section)
		own := parseSessions(section)
		commands += countCommands(own)
		if nightly := script.FindStringSubmatch(section); nightly != nil { // it counts as one command
			require.NotContains(t, nightly[1], "--accept")
			own, commands = append(own, line{command: "cat > nightly <<'END'\n" + nightly[1] + "END"}, line{runByCron, "exit 0\n"}), commands+1
		}
		keep := fmt.Sprintf("mkdir %[1]s/%[2]d; cp -a %[3]s %[1]s/%[2]d/nas; find . -maxdepth 1 -name '[a-z]*' ! -name catalogue -exec cp -a {} %[1]s/%[2]d ';'", kept, i, nas)
		lines = slices.Concat(lines, own, []line{{command: keep}})
	}
	t.Log(commands, "commands")
	require.LessOrEqual(t, commands, mostCommands)
	lines = append(lines,
		line{"dapple cluster verify catalogue.backup > /dev/null 2>&1; echo $?", "0\n"},
		line{"dapple did files lab:all --md5sum | (cd backup/lab; md5sum -c --quiet); echo $?", "0\n"},
		// The mover also warns of the free space, if the last report is older than a minute.
		line{
			"mv backup shelf; " + runByCron + " | grep -v 'free space is not reported.* rse=DISK2' | cut -c 1-24; mv shelf backup",
			"dapple: the storage is a\ndapple: no damage was fo\nexit 1\n",
		},
		line{"ln -s ../mice data/linked; " + runByCron + " | cut -c 1-21; rm data/linked", "Dapple has no copy of\ndapple: 1 skipped fil\nexit 1\n"},
		line{"rm backup/lab/notes.txt; " + runByCron + " | cat - nightly.log | grep -c '^missing: lab:notes.txt at DISK2\\|^exit 1'", "2\n"},
		line{"dapple trash restore --replace lab:notes.txt --rse NAS > said 2>&1; dapple get lab:notes.txt old --rses NAS > said; cat old/notes.txt data/notes.txt", seq(3) + seq(3)},
		line{"{ " + undoOfDeletion(t, string(page)) + "; } > said 2>&1; dapple get lab:all all > said; cat all/draft.txt", seq(3)},
		line{"dapple did delete lab:all; while dapple did show lab:all > said 2>&1; do sleep 0.1; done; " + runByCron + " | tail -n 2", "no original of lab:day1/a.csv ...\nnot deleted: ... with an original or a permanent replica: ...\nlab:all has no rule\nexit 1\n"})

	for i, printed := range play(t, program, []string{"", serveWebDAV(t, nas)}, lines) {
		checkPrinted(t, lines[i], printed)
	}
	for i, after := range want {
		got := disks{section: after.section}
		got.data, _ = readFolder(t, fmt.Sprintf("%s/%d/data", kept, i))
		got.backup, got.backupTrash = readFolder(t, fmt.Sprintf("%s/%d/backup", kept, i))
		got.nas, got.nasTrash = readFolder(t, fmt.Sprintf("%s/%d/nas", kept, i))
		assert.Equal(t, after, got)
	}
	checkResultsOfTheMonth(t, fmt.Sprintf("%s/%d", kept, len(want)-1), want[1].backup)
}

// undoOfDeletion returns the commands with which the guide undoes the deletion of a file, as one line for the shell.
func undoOfDeletion(t *testing.T, page string) string {
	t.Helper()
	found := regexp.MustCompile("To undo `dapple did delete`, run `(.*?)`, `(.*?)` and `(.*?)`").FindStringSubmatch(page)
	require.NotNil(t, found)
	return strings.Join(found[1:], "; ")
}

// runByCron runs the nightly script in another folder, without a saved login's variables.
const runByCron = `(top=$PWD; cd /; env -i PATH="$PATH" HOME="$top" XDG_CONFIG_HOME="$XDG_CONFIG_HOME" sh "$top/nightly"; echo "exit $?")`

// checkResultsOfTheMonth checks the downloads, and the dump. first are the files of the first day.
func checkResultsOfTheMonth(t *testing.T, folder string, first files) {
	t.Helper()
	janes, _ := readFolder(t, folder+"/janes")
	assert.Equal(t, first, janes)
	mice, _ := readFolder(t, folder+"/mice")
	assert.Equal(t, files{"day1/a.csv": seq(100), "notes.txt": seq(3)}, mice)
	dump, err := os.ReadFile(folder + "/catalogue.ndjson")
	require.NoError(t, err)
	assert.Equal(t, 3, strings.Count(string(dump), "\n"))
	assert.Regexp(t, fmt.Sprintf(`"notes.txt".*"%x".*"name":"all".*"organism":"mouse"`, md5.Sum([]byte(seq(3)+"one more line\n"))), string(dump))
}
