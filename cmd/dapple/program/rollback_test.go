//go:build !windows

package program

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// rollbackScene is a catalogue with the RSE MAIN, whose trash expires within a second, behind a proxy.
type rollbackScene struct {
	*laboratory
	proxyURL string
	// beforeWrite, if set, sees each write, and reports whether the node gets it.
	beforeWrite atomic.Pointer[func(request string) bool]
}

func newRollbackScene(t *testing.T, options ...func(*node.Config)) *rollbackScene {
	t.Helper()
	testrun.Slow(t)
	s := &rollbackScene{laboratory: newLaboratory(t, nil, options...)}
	target, err := url.Parse(s.urls[0])
	require.NoError(t, err)
	forward := testproxy.To(target)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		isWrite := r.Method != http.MethodGet && !strings.HasSuffix(r.URL.Path, "/list")
		if hook := s.beforeWrite.Load(); hook != nil && isWrite {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(bytes.ReplaceAll(body, []byte(`"seconds":600`), []byte(`"seconds":  2`))))
			if !(*hook)(r.URL.Path + " " + string(body)) {
				http.Error(w, "cut off", http.StatusTeapot)
				return
			}
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	s.logIn([]string{proxy.URL}, "")
	s.proxyURL = proxy.URL
	require.NoError(t, os.Mkdir("main", 0o755))
	s.prints("rse add MAIN --non-deterministic --protocol file://localhost" + s.top + "/main")
	proxied, err := client.New(client.Config{URLs: []string{proxy.URL}})
	require.NoError(t, err)
	defer proxied.Close()
	require.NoError(t, locations.Name(proxied, s.top+"/main"))
	s.prints("rse attribute MAIN trash_days=0.00001")
	return s
}

// putTwice gives files in the dataset lab:all the content "old NAME", and then "new NAME".
func (s *rollbackScene) putTwice(names ...string) {
	s.t.Helper()
	for _, version := range []string{"old ", "new "} {
		for _, name := range names {
			s.write("data", map[string]string{name: version + name})
		}
		s.prints("put data lab:all --rse MAIN --replace")
	}
}

// killAt runs a command, and cuts it off from the catalogue at its first write that contains a text.
func (s *rollbackScene) killAt(text, words string) {
	s.t.Helper()
	var isCut atomic.Bool
	s.beforeWrite.Store(new(func(request string) bool {
		if strings.Contains(request, text) {
			isCut.Store(true)
		}
		return !isCut.Load()
	}))
	defer s.beforeWrite.Store(nil)
	s.run(words)
	require.True(s.t, isCut.Load(), "%s makes no write with %s", words, text)
}

// contents returns the contents of all files on a disk, including its trash.
func (s *rollbackScene) contents(folder string) []string {
	s.t.Helper()
	return slices.Sorted(maps.Values(s.disk(folder)))
}

// outliveTrash runs greedy movers until a file that is deleted now has left the trash of MAIN.
func (s *rollbackScene) outliveTrash() {
	s.t.Helper()
	s.moveOnce("--greedy")
	s.write("canary", map[string]string{"canary": "canary"})
	s.prints("put canary lab:canaries --rse MAIN")
	s.prints("did delete lab:canary --yes")
	require.Eventually(s.t, func() bool {
		s.moveOnce("--greedy")
		return !slices.Contains(s.contents("main"), "canary")
	}, time.Minute, 200*time.Millisecond)
}

// served returns the content that lies at the URL of each replica at MAIN, for the files of a dataset or for one file.
func (s *rollbackScene) served(did string) map[string]string {
	s.t.Helper()
	scope, name, _ := strings.Cut(did, ":")
	query := client.ReplicaQuery{DIDs: []client.DIDName{{Scope: scope, Name: name}}, AllStates: true}
	listed, err := client.Collect(s.rootClient().ListReplicas(s.t.Context(), query))
	require.NoError(s.t, err)

	files := map[string]string{}
	for _, f := range listed {
		for _, pfn := range f.RSEs["MAIN"] {
			content, _ := os.ReadFile(marker.LocalPath(pfn))
			files[f.Name] = string(content)
		}
	}
	return files
}

func (s *rollbackScene) requireServes(files map[string]string) {
	s.t.Helper()
	require.Equal(s.t, files, s.served("lab:all"))
	s.prints("verify lab:all")
}

func TestRestoreUndoesAKilledRollback(t *testing.T) {
	testrun.OnlyLong(t)
	for name, c := range map[string]struct {
		killedAt, selection string
		moversRun           bool
	}{
		"withdrawn, and movers are greedy": {"/replicas/tombstone", "lab:f lab:g", true},
		"marked, by pattern":               {"/deletions/lease", "lab:*", false},
		"marked, and moved by movers":      {"/deletions/lease", "lab:f lab:g", true},
		"in the trash, by pattern":         {"/trash/restore", "lab:*", true},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRollbackScene(t)
			s.prints("rse attribute MAIN greedyDeletion=true")
			s.putTwice("f", "g")
			s.killAt(c.killedAt, "trash restore --replace lab:*")
			if c.moversRun {
				s.outliveTrash()
			}
			require.Subset(t, s.contents("main"), []string{"new f", "new g"})

			rows := s.prints("trash restore --wait " + c.selection)
			require.NotContains(t, rows, "trash restore", "a restored file needs no advice")
			s.outliveTrash()
			s.requireServes(map[string]string{"f": "new f", "g": "new g"})
			require.Equal(t, []string{"new f", "new g"}, s.contents("main"))
			s.checkInvariants()
		})
	}
}

// The killed command has leased the deletions, and has made a trash entry or not.
func TestRestoreUndoesARollbackWithoutAMover(t *testing.T) {
	testrun.OnlyLong(t)
	for _, killedAt := range []string{"/trash/add", "/trash/report", "/deletions/report"} {
		s := newRollbackScene(t)
		s.putTwice("f")
		s.killAt(killedAt, "trash restore --replace lab:f")
		require.Eventually(t, func() bool {
			code, _, _ := s.run("trash restore --wait lab:f")
			return code == 0
		}, time.Minute, 200*time.Millisecond, killedAt)
		s.outliveTrash()
		s.requireServes(map[string]string{"f": "new f"})
	}
}

func TestHeldEntryNamesTheWayBack(t *testing.T) {
	s := newRollbackScene(t)
	s.putTwice("a file")
	s.killAt("/trash/restore", "trash restore --replace lab:*")
	s.outliveTrash()

	_, advice, found := strings.Cut(s.prints("trash list -o {{.reason}}"), "run dapple ")
	require.True(t, found)
	s.paste(advice)
	s.requireServes(map[string]string{"a file": "new a file"})
}

func TestHeldEntryNamesTheWayBackIfItsNameIsTaken(t *testing.T) {
	const put, remove = "put data lab:all --rse MAIN --replace", "did delete lab:f --yes"
	for name, c := range map[string]struct {
		content      string
		steps        []string
		needsRemoval bool
		// holdsOther is set if the way back withdraws the other file, whose hold no namesake ends.
		holdsOther bool
	}{
		"by another file":        {"another file", []string{put}, false, true},
		"by a file in the trash": {"another file", []string{put, remove, "mover --once --named-folders"}, false, false},
		"by an equal file":       {"new f", []string{put}, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newRollbackScene(t)
			s.prints("rse attribute MAIN trash_days=7")
			s.putTwice("f")
			s.killAt("/trash/restore", "trash restore --replace lab:f")
			s.write("data", map[string]string{"f": c.content})
			for _, step := range c.steps {
				s.prints(step)
			}

			before, after, found := strings.Cut(s.prints("trash list -o {{.reason}}"), "run dapple ")
			require.True(t, found)
			require.Equal(t, c.needsRemoval, strings.Contains(before, "delete what has the name"))
			if c.needsRemoval {
				s.prints(remove)
				s.moveOnce()
			}

			advice, _, _ := strings.Cut(after, "\n")
			s.paste(advice)
			s.requireServes(map[string]string{"f": "new f"})
			require.Equal(t, c.holdsOther, strings.Contains(s.prints("trash list -o {{.reason}}"), "withdrawn"))
		})
	}
}

func TestNewFileLeavesTheHoldOnItsName(t *testing.T) {
	s := newRollbackScene(t)
	s.putTwice("f")
	s.killAt("/trash/restore", "trash restore --replace lab:f")

	s.write("data", map[string]string{"f": "another file"})
	s.prints("put data lab:all --rse MAIN")
	s.prints("did delete lab:f --yes")
	s.prints("trash restore --wait lab:f")
	s.outliveTrash()
	require.Equal(t, []string{"another file", "new f", "old f"}, s.contents("main"))

	s.prints("trash restore --replace lab:f")
	s.outliveTrash()
	require.Equal(t, map[string]string{"f": "new f"}, s.served("lab:f"))
	require.Equal(t, []string{"another file", "new f"}, s.contents("main"), "a namesake ends no hold")

	s.prints("trash empty lab:f --yes")
	s.moveOnce()
	require.Equal(t, []string{"new f"}, s.contents("main"))
}

// The file has an original in a catalogued folder, so its record stays while its copy is in the trash.
func TestRestoreUndoesTheRollbackOfAnAcceptedEdit(t *testing.T) {
	s := newRollbackScene(t)
	s.write("data", map[string]string{"f": "old"})
	s.prints("add data lab:all")
	s.prints("rse add DISK backup")
	s.prints("rse attribute DISK trash_days=0.00001")
	s.prints("rule add lab:all 1 DISK --wait")
	s.writeAt("data/f", "edit", time.Minute)
	s.prints("add data lab:all --accept --yes")
	s.prints("rule wait lab:all")

	s.killAt("/trash/restore", "trash restore --replace lab:f")
	s.outliveTrash()
	require.Contains(t, s.contents("backup"), "edit")

	s.prints("trash restore --wait lab:f")
	s.prints("rule wait lab:all")
	s.outliveTrash()
	require.Equal(t, map[string]string{"lab/f": "edit"}, s.disk("backup"))
	require.Equal(t, map[string]string{"f": "edit"}, s.disk("data"))
	s.checkInvariants()
}

func TestOtherAccountLeavesAFileWithdrawn(t *testing.T) {
	s := newRollbackScene(t)
	s.putTwice("f")
	s.killAt("/replicas/tombstone", "trash restore --replace lab:f")
	s.becomeJoe()
	s.fails(cli.ExitNotFound, "the trash has no entry", "trash restore lab:f")
	require.Contains(t, s.prints("did meta lab:f"), "WITHDRAWN")
}

// The permission operate does not let an account end a withdrawal, so such a file must not stop its other restores.
func TestOperatorRestoresBesideAWithdrawnFile(t *testing.T) {
	s := newRollbackScene(t)
	s.prints("rse attribute MAIN trash_days=7")
	s.putTwice("deleted", "withdrawn")
	s.prints("did delete lab:deleted --yes")
	s.killAt("/replicas/tombstone", "trash restore --replace lab:withdrawn")
	s.prints("cluster setting permission/operate=anyone permission/delete_replicas=anyone")

	s.becomeJoe()
	require.Contains(t, s.prints("trash restore lab:*"), "lab:deleted")
	require.Contains(t, s.prints("did meta lab:withdrawn"), "WITHDRAWN")
}

func TestRepeatedRollbackFinishes(t *testing.T) {
	s := newRollbackScene(t)
	s.putTwice("f")
	s.prints("did add lab:later lab:f")
	s.killAt("/trash/restore", "trash restore --replace lab:f")

	s.prints("trash restore --replace lab:f")
	s.outliveTrash()
	s.requireServes(map[string]string{"f": "old f"})
	require.Equal(t, []string{"f"}, s.names("lab:later"))
	require.Equal(t, []string{"new f", "old f"}, s.contents("main"), "a rollback deletes no content")
}

func TestRefusedFileDoesNotStopTheUndo(t *testing.T) {
	s := newRollbackScene(t)
	s.putTwice("a", "b", "c")
	s.killAt("/deletions/lease", "trash restore --replace lab:*")
	s.prints("replica state MAIN lab:b BEING_DELETED")
	require.NoError(t, os.Remove("main/"+s.pathWith("main", "new b")))

	s.fails(cli.ExitConflict, "stays withdrawn", "trash restore lab:*")
	s.outliveTrash()
	s.requireServes(map[string]string{"a": "new a", "c": "new c"})
}

// interruptAt runs a command, and calls meanwhile and cancels the command's context at its nth write. It reports whether
// the command has made that write.
func (s *rollbackScene) interruptAt(n int64, words string, meanwhile func()) bool {
	ctx, cancel := context.WithCancel(s.t.Context())
	defer cancel()
	var writes atomic.Int64
	s.beforeWrite.Store(new(func(string) bool {
		if writes.Add(1) == n {
			meanwhile()
			cancel()
		}
		return true
	}))
	defer s.beforeWrite.Store(nil)
	run(ctx, strings.Fields(words), io.Discard, io.Discard)
	return writes.Load() >= n
}

func TestCtrlCLeavesNoFileWithdrawn(t *testing.T) {
	s := newRollbackScene(t)
	s.putTwice("f")
	for n := int64(1); s.interruptAt(n, "trash restore --replace lab:f", func() {}); n++ {
		require.NotContains(t, s.prints("did meta lab:f"), "WITHDRAWN", n)
		require.Equal(t, []string{"new f", "old f"}, s.contents("main"), n)
		s.requireServes(map[string]string{"f": s.served("lab:all")["f"]})
	}
	s.outliveTrash()
	require.Len(t, s.served("lab:all"), 1)
}

func TestRefusedFileDoesNotStopTheOthersAfterCtrlC(t *testing.T) {
	s := newRollbackScene(t)
	s.putTwice("a", "b", "c")
	root := s.rootClient()
	s.interruptAt(2, "trash restore --replace lab:*", func() {
		assert.NoError(t, root.DeleteReplicas(t.Context(), "MAIN", []client.DIDName{{Scope: "lab", Name: "b"}}))
	})
	s.outliveTrash()
	require.NotContains(t, s.prints("did meta lab:a")+s.prints("did meta lab:c"), "WITHDRAWN")
	require.Subset(t, s.served("lab:all"), map[string]string{"a": "new a", "c": "new c"})
}

func TestRollbackRefusesAFileWithoutACopy(t *testing.T) {
	s := newRollbackScene(t)
	s.putTwice("f")
	s.prints("replica bad MAIN lab:f --reason unreadable")
	s.outliveTrash()

	var writes atomic.Int64
	s.beforeWrite.Store(new(func(string) bool { return writes.Add(1) < 3 }))
	code, _, problem := s.run("trash restore --replace lab:f")
	s.beforeWrite.Store(nil)

	s.prints("replica state MAIN lab:f AVAILABLE")
	s.outliveTrash()
	require.Equal(t, map[string]string{"f": "new f"}, s.served("lab:all"))
	require.Equal(t, cli.ExitConflict, code)
	require.Contains(t, problem, "no available copy")
	require.Zero(t, writes.Load())
}

func TestRollbackKeepsAnApplicationsOriginal(t *testing.T) {
	s := newRollbackScene(t)
	require.NoError(t, os.WriteFile("password", []byte("a long enough password"), 0o600))
	s.prints("account add-application team MAIN --folder team --quota 1MB --new-password-file password")
	asTeam := " --url " + s.proxyURL + " --account team --user team --password-file password"
	for _, version := range []string{"old", "new"} {
		s.write("data", map[string]string{"f": version, "beside": "beside"})
		s.prints("put data team:all --rse MAIN --replace" + asTeam)
	}

	s.prints("trash restore --replace team:f")
	s.prints("rule wait team:all")
	rule := strings.TrimSpace(s.prints("rule list --did team:all -o {{.id}}"))
	s.prints("rule update --lifetime 1s " + rule)
	require.Eventually(t, func() bool { return strings.TrimSpace(s.prints("rule list --did team:all -o {{.id}}")) == "" }, time.Minute, 50*time.Millisecond)
	s.prints("rse attribute MAIN greedyDeletion=true")
	s.outliveTrash()
	require.Equal(t, map[string]string{"f": "old", "beside": "beside"}, s.served("team:all"))
	s.checkInvariants()
}

func TestRollbackPrefersOtherContent(t *testing.T) {
	s := newRollbackScene(t)
	s.prints("rse attribute MAIN trash_days=7")
	s.prints("rse add B b")
	s.putTwice("f")
	rule := strings.Fields(s.prints("rule add lab:f 1 B --wait"))[0]
	s.deleteUnlocked("rule update --lifetime 1s "+rule, "B")
	s.moveOnce("--greedy")
	require.Empty(t, s.stored("b"))

	s.expect("trash restore --replace lab:f --rse B", 0, "warning: lab:f keeps its present content")
	require.Equal(t, map[string]string{"f": "new f"}, s.stored("b/lab"))
	s.prints("replica state B lab:f BEING_DELETED")
	s.moveOnce()
	require.Empty(t, s.stored("b"))

	s.prints("trash restore --replace lab:f")
	s.requireServes(map[string]string{"f": "old f"})
}

func TestRollbackOfAFileWithOnlyASHA256(t *testing.T) {
	s := newRollbackScene(t)
	s.prints("scope add lab")
	for _, content := range []string{"old", "new"} {
		s.write("main/lab", map[string]string{"f": content})
		file := client.NewFile{Scope: "lab", Name: "f", Bytes: 3, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content)))}
		file.PFN = "file://localhost" + s.top + "/main/lab/f"
		require.NoError(t, s.rootClient().AddReplicas(t.Context(), "MAIN", []client.NewFile{file}))
		if content == "old" {
			s.prints("did delete lab:f --yes")
		}
	}
	s.prints("trash restore --replace lab:f")
	require.Equal(t, map[string]string{"f": "old"}, s.served("lab:f"))
	s.outliveTrash()
	require.Equal(t, []string{"new", "old"}, s.contents("main"), "the trash holds the namesake")
}

func TestRollbackUsesTheFolderOfItsFlag(t *testing.T) {
	s := newRollbackScene(t)
	s.putTwice("f")
	s.logIn(s.urls, "") // no folder is named for this URL
	s.fails(cli.ExitConflict, "you have not named the folder", "trash restore --replace lab:f")
	s.fails(cli.ExitUsage, "--folder goes with --wait", "trash restore lab:f --folder main")
	s.prints("trash restore --replace lab:f --folder main")
	require.Equal(t, map[string]string{"f": "old f"}, s.served("lab:all"))
}

func TestRollbackOfAnOriginalUsesTheFoldersOfItsFlags(t *testing.T) {
	testrun.Slow(t)
	l, _ := newKeptElsewhere(t, map[string]string{"f": "old"})
	l.writeAt("data/f", "edited", time.Minute)
	l.prints("add data lab:all --accept --yes")
	l.prints("rule wait lab:all")
	require.NoError(t, os.Remove(l.home+"/dapple/folders"))

	l.prints("trash restore --replace lab:f --folder data --folder backup")
	require.Equal(t, "old", l.disk("data")["f"])
	require.Equal(t, "old", l.disk("backup")["lab/f"])
}
