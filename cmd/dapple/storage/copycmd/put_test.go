package copycmd

import (
	"crypto/md5"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestPutAndGetAtEachKindOfStorage(t *testing.T) {
	testrun.Slow(t)
	l := newLab(t)
	all := tree{"empty": "", "a b/Größe+1 #2?.csv": "odd", "100%20": "percent", "deep/er/large": noise(300_000)}
	source, folders := all.write(t, t.TempDir()), t.TempDir()
	require.NoError(t, os.Symlink("empty", source+"/link"))
	for _, folder := range []string{"/disk", "/place", "/free"} {
		require.NoError(t, os.Mkdir(folders+folder, 0o755))
	}
	store := s3mem.New()
	require.NoError(t, store.CreateBucket("bucket"))
	s3 := httptest.NewServer(gofakes3.New(store).Server())
	defer s3.Close()
	l.addRSE("S3", "s3"+strings.TrimPrefix(s3.URL, "http")+"/bucket")
	l.addRSE("DISK", "file://localhost"+folders+"/disk")
	l.addRSEWith("PLACE", "file://localhost"+folders+"/place", client.RSESettings{Deterministic: new(false), PathAlgorithm: client.PathsByName})
	l.addRSEWith("FREE", "file://localhost"+folders+"/free", client.RSESettings{Deterministic: new(false)})
	for rse, disk := range map[string]string{
		"WEB": l.addDAV("WEB").disk + "/lab", "DISK": folders + "/disk/lab", "PLACE": folders + "/place", "FREE": folders + "/free/lab", "S3": "",
	} {
		put := []string{"put", source, "lab:set" + rse, "--rse", rse, "--prefix", rse, "--folder", folders}
		out := l.dapple(0, put...)
		require.Contains(t, out, "uploaded 4 files (300 kB) to "+rse)
		require.Contains(t, out, "link: symbolic link")
		if disk != "" {
			all.requireOnDisk(t, disk+"/"+rse)
		}
		require.Contains(t, l.dapple(0, put...), "uploaded 0 files (0 B) to "+rse+", 4 already there")
		target := t.TempDir()
		l.dapple(0, "get", "lab:set"+rse, target)
		all.requireOnDisk(t, target+"/"+rse)
	}
}

func TestPutNeverOverwrites(t *testing.T) {
	l := newLab(t)
	server := l.addDAV("WEB")
	l.stock("WEB", server.disk, "lab", tree{"registered": "aca"})
	l.register("WEB", client.NewFile{Scope: "lab", Name: "unproven", Bytes: 3})
	stored := tree{"registered": "aca", "dark": "aca", "beginning": "ne", "same": "new"}
	stored.write(t, server.disk+"/lab")
	source := tree{"registered": "bab", "dark": "bab", "beginning": "new", "same": "new", "unproven": "new", "all": "new", "twice": "first"}.write(t, t.TempDir())
	second := tree{"twice": "second"}.write(t, t.TempDir())
	out := l.dapple(cli.ExitConflict, "put", source, second+"/twice", "lab:all")
	for _, want := range []string{
		"lab:registered: the catalogue has this name with other content: choose other names with --prefix", "dapple replica delete", "lab:twice: the catalogue has",
		"lab:dark: the storage has another file", "lab:beginning: the storage has another file", "without a checksum", "already exists as a DATASET",
	} {
		require.Contains(t, out, want)
	}
	stored["twice"] = "first"
	stored.requireOnDisk(t, server.disk+"/lab")
	require.Equal(t, map[string]string{"same@WEB": "AVAILABLE"}, l.states(named("same"), named("dark"), named("beginning")))

	// Another program takes the name during the upload.
	server.answer(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut {
			_ = os.WriteFile(server.disk+"/lab/raced", []byte("theirs"), 0o644)
		}
		return false
	})
	l.dapple(cli.ExitConflict, "put", tree{"raced": "ours"}.write(t, t.TempDir()), "lab:all")
	stored["raced"] = "theirs"
	stored.requireOnDisk(t, server.disk+"/lab")
	require.Empty(t, l.states(named("raced")))

	require.NoError(t, l.SetOpen(t.Context(), named("all"), false))
	require.Contains(t, l.dapple(cli.ExitConflict, "put", second, "lab:all"), "is closed")
}

func TestAFailedPutLeavesNoAvailableReplica(t *testing.T) {
	l := newLab(t)
	server, source := l.addDAV("WEB"), tree{"file": "content"}.write(t, t.TempDir())
	onPut := func(h hook) hook {
		return func(w http.ResponseWriter, r *http.Request) bool { return r.Method == http.MethodPut && h(w, r) }
	}
	server.answer(onPut(func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusInsufficientStorage)
		return true
	}))
	require.Contains(t, l.dapple(cli.ExitFailure, "put", source, "lab:all"), "507")
	require.Empty(t, l.states(named("file")))

	server.answer(func(_ http.ResponseWriter, r *http.Request) bool { // after the file was read for its checksums
		if r.Method == "PROPFIND" {
			_ = os.WriteFile(source+"/file", []byte("CONTENT"), 0o644)
		}
		return false
	})
	require.Contains(t, l.dapple(cli.ExitFailure, "put", source, "lab:all"), "has changed during the upload")
	require.Empty(t, l.states(named("file")))

	server.answer(onPut(func(_ http.ResponseWriter, r *http.Request) bool { // a full XRootD keeps a short file
		r.Body = io.NopCloser(io.LimitReader(r.Body, 3))
		return false
	}))
	require.Contains(t, l.dapple(cli.ExitFailure, "put", source, "lab:all"), "damaged at the destination")
	require.Empty(t, l.states(named("file"), named("all")))

	server.answer(silent)
	out := l.dapple(cli.ExitFailure, "put", tree{"1": "", "2": "", "3": "", "4": ""}.write(t, t.TempDir()), "lab:all", "--stall", "50ms")
	require.Contains(t, out, "WEB is given up")
	require.Contains(t, out, "silent or too slow")
}

func TestPutByAnOrdinaryAccount(t *testing.T) {
	testrun.Slow(t)
	l := newLab(t)
	ctx := t.Context()
	l.addDAV("A")
	server := l.addDAV("B")
	require.NoError(t, l.AddAccount(ctx, "joe", "USER", "joe@example.org"))
	require.NoError(t, l.AddIdentity(ctx, "joe", client.Identity{Identity: "joe", Type: "USERPASS", Email: "joe@example.org"}, testcluster.Password))
	require.NoError(t, l.AddPathScope(ctx, "joe", "joe"))
	require.NoError(t, l.SetAccountLimit(ctx, "joe", "B", 10))
	l.user = "joe"
	small := tree{"small": "123456"}
	require.Contains(t, l.dapple(0, "put", small.write(t, t.TempDir()), "joe:set"), "to B")
	require.Equal(t, []string{"joe:set at B"}, l.rulesKeeping(client.DIDName{Scope: "joe", Name: "small"}))

	require.Contains(t, l.dapple(cli.ExitDenied, "put", tree{"more": "123456"}.write(t, t.TempDir()), "joe:set"), "enough quota at B")
	l.dapple(cli.ExitDenied, "put", tree{"x": "1"}.write(t, t.TempDir()), "lab:set")
	tree{"joe/small": "123456"}.requireOnDisk(t, server.disk)
}

func (l *lab) rulesKeeping(file client.DIDName) (all []string) {
	l.t.Helper()
	for rule, err := range l.RulesKeeping(l.t.Context(), file) {
		require.NoError(l.t, err)
		if rule.ExpiresAt == nil {
			all = append(all, rule.Scope+":"+rule.Name+" at "+rule.RSEExpression)
		}
	}
	return all
}

func TestPutChoosesAnRSEAndKeepsItsFiles(t *testing.T) {
	l := newLab(t)
	ctx, disk := t.Context(), t.TempDir()
	put := func(code int, name, dataset string, flags ...string) string {
		t.Helper()
		return l.dapple(code, append([]string{"put", tree{name: name}.write(t, t.TempDir()), dataset}, flags...)...)
	}
	require.Contains(t, put(cli.ExitFailure, "1", "lab:all"), "dapple rse add")
	l.addRSE("A", "file://localhost"+disk)
	l.addRSE("AA", "root://localhost:1/data")
	out := put(cli.ExitFailure, "1", "lab:all")
	require.Contains(t, out, "add --folder "+disk)
	require.Contains(t, out, "AA: it has no protocol")
	require.Contains(t, l.dapple(cli.ExitFailure, "put", disk, "lab:all", "--rse", "A", "--folder", disk), "use dapple add")
	tree{}.requireOnDisk(t, disk)

	b, c := l.addDAV("B"), l.addDAV("C")
	l.stock("C", c.disk, "lab", tree{"old": "old"})
	require.Contains(t, put(0, "1", "lab:all", "--rse", "B"), "to B")
	require.Equal(t, []string{"lab:1 at B"}, l.rulesKeeping(named("1")), "a rule on the dataset would copy its other file")
	require.Equal(t, map[string]string{"old@C": "AVAILABLE", "1@B": "AVAILABLE"}, l.states(named("all")))

	require.NoError(t, l.AddDID(ctx, named("ruled"), "DATASET"))
	_, err := l.AddRules(ctx, []client.DIDName{named("ruled")}, client.NewRule{Copies: 1, RSEExpression: "C"})
	require.NoError(t, err)
	require.Contains(t, put(0, "2", "lab:ruled"), "to C")
	require.Equal(t, []string{"lab:ruled at C"}, l.rulesKeeping(named("2")))

	require.NoError(t, l.AddDID(ctx, named("brief"), "DATASET"))
	_, err = l.AddRules(ctx, []client.DIDName{named("brief")}, client.NewRule{Copies: 1, RSEExpression: "B", Lifetime: time.Hour})
	require.NoError(t, err)
	put(0, "3", "lab:brief", "--rse", "B")
	require.Len(t, l.rulesKeeping(named("3")), 1)

	// A rule that wants a second copy in a named folder gets it at once.
	require.NoError(t, l.AddDID(ctx, named("double"), "DATASET"))
	_, err = l.AddRules(ctx, []client.DIDName{named("double")}, client.NewRule{Copies: 2, RSEExpression: "A|B"})
	require.NoError(t, err)
	put(0, "4", "lab:double", "--rse", "B", "--folder", disk)
	tree{"lab/4": "4"}.requireOnDisk(t, disk)
	require.FileExists(t, b.disk+"/lab/4")

	require.NoError(t, l.DeleteAccountLimit(ctx, "root", "C"))
	put(0, "5", "lab:unlimited", "--rse", "C")
	require.Equal(t, map[string]string{"5@C": "AVAILABLE"}, l.states(named("unlimited")))
}

func TestPutNamesAFurtherCopyThatFails(t *testing.T) {
	l := newLab(t)
	disk := tree{"lab": "a file in the way of the folder"}.write(t, t.TempDir())
	l.addRSE("A", "file://localhost"+disk)
	l.addDAV("B")
	require.NoError(t, l.AddDID(t.Context(), named("all"), "DATASET"))
	ids, err := l.AddRules(t.Context(), []client.DIDName{named("all")}, client.NewRule{Copies: 2, RSEExpression: "A|B"})
	require.NoError(t, err)
	var out, problems strings.Builder
	args := l.args("put", tree{"new": "new"}.write(t, t.TempDir()), "lab:all", "--rse", "B", "--folder", disk)
	require.Zero(t, run(t.Context(), args, &out, &problems), problems.String())
	t.Log(problems.String(), out.String())
	require.Equal(t, "uploaded 1 file (3 B) to B, 0 already there, 0 failed\n", out.String())
	require.Contains(t, problems.String(), "1 of 2 copies are missing, because the copy of lab:new to A has failed: ")
	require.Contains(t, problems.String(), "\n  dapple rule wait "+ids[0]+" --folder ")
}

// An unfinished replica does not make a shorter file of that name an unfinished upload.
func TestPutKeepsAShorterFile(t *testing.T) {
	l := newLab(t)
	disk, server := t.TempDir(), l.addDAV("SHARED")
	l.addRSE("DISK", "file://localhost"+disk)
	require.NoError(t, l.SetRSEAttribute(t.Context(), "SHARED", "in_place", true))
	ours, theirs := tree{"log": "one two", "empty": "content"}, tree{"lab/log": "one", "lab/empty": ""}
	source := ours.write(t, t.TempDir())
	for rse, folder := range map[string]string{"DISK": disk, "SHARED": server.disk} {
		for name, content := range ours {
			require.NoError(t, l.AddReplicas(t.Context(), rse, []client.NewFile{
				{Scope: "lab", Name: name, Bytes: uint64(len(content)), MD5: fmt.Sprintf("%x", md5.Sum([]byte(content))), State: "C"},
			}))
		}
		theirs.write(t, folder)
		require.Contains(t, l.dapple(cli.ExitConflict, "put", source, "lab:all", "--rse", rse, "--folder", disk), "the storage has another file")
		theirs.requireOnDisk(t, folder)
	}
}

func TestPutRefusesAnEmptyMountPoint(t *testing.T) {
	l := newLab(t)
	point, source := t.TempDir(), tree{"new": "new"}.write(t, t.TempDir())
	l.addRSE("DISK", "file://localhost"+point)
	l.stock("DISK", t.TempDir(), "lab", tree{"old": "old"})
	require.Contains(t, l.dapple(cli.ExitFailure, "put", source, "lab:all", "--folder", point, "--rse", "DISK"), "mount its disk")
	require.Contains(t, l.dapple(cli.ExitFailure, "put", source, "lab:all", "--folder", point), "mount its disk")
	l.addDAV("WEB")
	out := l.dapple(0, "put", source, "lab:all", "--folder", point)
	require.Contains(t, out, "mount its disk")
	require.Contains(t, out, "to WEB")
	tree{}.requireOnDisk(t, point)
}
