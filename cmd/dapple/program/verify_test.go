//go:build !windows

package program

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

func TestVerifyNamesWhatIsWrong(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"right": "1", "rotten": "2", "edited": "3", "sub/gone": "4", "pipe": "5", "forged": "\x01\x01\x01"})
	l.prints("add data lab:all")
	require.Contains(t, l.prints("did show lab:right --verification --json"), `"verified_at":null`)
	numbers, _ := l.report(0, "verify lab:right")
	require.Subset(t, numbers, map[string]any{"read": 1.0, "recorded": 1.0})
	require.Contains(t, l.prints("did show lab:right --verification --json"), `"verified":1`)

	l.prints("rse add DISK2 backup")
	l.fails(cli.ExitNotFound, "nothing was verified", "verify lab:all --rses DISK2")
	l.prints("rule add lab:all 2 *")
	l.fails(cli.ExitFindings, "to make the copies: dapple rule wait lab:all", "verify lab:all")
	l.prints("rule wait lab:all")
	require.Equal(t, "read 12 copies of 6 files (16 B), 0 damaged, 0 changed, 0 missing\n", l.prints("verify lab:all"))

	l.write("backup/lab", map[string]string{"rotten": "X", "forged": "\x00\x03\x00"}) // the same Adler-32
	l.writeAt("data/edited", "more", time.Minute)
	require.NoError(t, os.RemoveAll("data/sub"))
	require.NoError(t, os.Remove("data/pipe"))
	require.NoError(t, syscall.Mkfifo("data/pipe", 0o600))
	before := l.disk(l.top)
	want := []string{"changed lab:edited DATA", "damaged lab:forged DISK2", "damaged lab:rotten DISK2", "missing lab:sub/gone DATA", "unreadable lab:pipe DATA"}
	l.becomeJoe()
	for _, login := range []struct {
		name     string
		recorded float64
	}{{"joe", 0}, {"default", 7}, {"default", 7}} {
		l.prints("context use " + login.name)
		numbers, found := l.report(cli.ExitFindings, "verify lab:all")
		require.Equal(t, want, found)
		require.Subset(t, numbers, map[string]any{"files": 6.0, "read": 10.0, "recorded": login.recorded})
	}
	require.Equal(t, before, l.disk(l.top))

	l.prints("replica bad DISK2 lab:rotten --reason rot")
	l.fails(cli.ExitFailure, "3 of 12 copies are not good", "rule wait lab:all") // those in the catalogued folder
	l.prints("verify lab:rotten")

	require.NoError(t, os.Rename("backup", "away"))
	code, out, _ := l.run("verify lab:right")
	require.Equal(t, cli.ExitFindings, code)
	require.Contains(t, out, "away: DISK2: the folder "+l.top+"/backup of DISK2 is missing")
	l.prints("verify lab:right --rses DATA")
	l.prints("rse update DATA --no-read")
	_, found := l.report(cli.ExitFindings, "verify lab:right --rses DATA")
	require.Equal(t, []string{"unreadable lab:right DATA"}, found)

	l.fails(cli.ExitNotFound, "", "verify lab:none")
	for _, words := range []string{"lab", "lab:all --parallel 0", "lab:all --stall 0"} {
		l.fails(cli.ExitUsage, "", "verify "+words)
	}
}

func TestFindingsOfVerifyMakeADatasetIncomplete(t *testing.T) {
	files := map[string]string{"right": "1", "rotten": "2", "edited": "3", "gone": "4", "sub/gone": "5"}
	l := newLaboratory(t, files)
	l.prints("add data lab:all")
	l.prints("verify lab:all")
	l.write("data", map[string]string{"rotten": "X"})
	l.writeAt("data/edited", "more", time.Minute)
	require.NoError(t, os.Remove("data/gone"))
	require.NoError(t, os.RemoveAll("data/sub"))
	l.report(cli.ExitFindings, "verify lab:all")
	require.Contains(t, l.prints("did show lab:all --complete"), "no: 4 of 5 examined files have only suspicious or changed replicas")
	require.Equal(t, "false\n", l.prints("did show lab:gone --complete -o {{.complete}}"))

	l.write("data", files)
	l.prints("verify lab:all")
	require.Equal(t, "true\n", l.prints("did show lab:all --complete -o {{.complete}}"))
}

func TestVerifyReadsServers(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, labFiles())
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	objects := s3mem.New()
	require.NoError(t, objects.CreateBucket("bucket"))
	store := httptest.NewServer(gofakes3.New(objects).Server())
	defer store.Close()
	nas := teststorage.Start(t, teststorage.Apache())
	l.prints("add data lab:all")
	l.prints("rse add NAS " + nas.URL + "/dav")
	l.prints("rse add STORE " + strings.Replace(store.URL, "http", "s3", 1) + "/bucket")
	l.prints("rule add lab:all 3 *")
	l.prints("mover --once --folder data")
	numbers, _ := l.report(0, "verify lab:all")
	require.Subset(t, numbers, map[string]any{"read": 24.0, "recorded": 24.0})

	nas.Put("/dav/lab/.hidden", "DOT")
	_, err := objects.DeleteObject("bucket", "lab/100% a%20b")
	require.NoError(t, err)
	_, found := l.report(cli.ExitFindings, "verify lab:all")
	require.Equal(t, []string{"damaged lab:.hidden NAS", "missing lab:100% a%20b STORE"}, found)
	numbers, _ = l.report(cli.ExitFindings, "verify lab:all --storage-hosts other.invalid")
	require.Subset(t, numbers, map[string]any{"read": 8.0, "unreadable": 16.0})
}

// Another host may have other files at the same path.
func TestVerifyRecordsOnlyInNamedFolders(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1", "b": "2"})
	l.prints("rse add OLD --non-deterministic --protocol file://localhost" + l.top + "/data")
	l.prints("import --create --dataset lab:all " + writeFile(t, "scope,name,size,rse,path\nlab,a,1,OLD,a\nlab,b,2,OLD,b\n"))
	_, out, said := l.run("verify lab:all")
	require.Contains(t, out, "damaged: lab:b at OLD")
	require.Contains(t, said, "--folder "+l.top+"/data")
	require.Contains(t, said, "2 files had no checksum")
	require.Empty(t, l.prints("replica list-bad --state SUSPICIOUS"))
	l.prints("verify lab:a --folder data")
	require.Equal(t, "c4ca4238a0b923820dcc509a6f75849b\n", l.prints("did show lab:a -o {{.md5}}"))
}

func TestFilesWithoutACopyAreMissed(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"good": "1", "lost": "2", "packed": "3", "archive.zip": "4"})
	l.prints("add data lab:all")
	l.prints("rse update DATA --delete")
	l.prints("did attach lab:archive.zip lab:packed")
	l.prints("replica delete DATA lab:packed")
	numbers, found := l.report(cli.ExitFindings, "verify lab:all")
	require.Equal(t, []string{"unreadable lab:packed"}, found)
	require.Subset(t, numbers, map[string]any{"files": 4.0, "read": 3.0})

	l.prints("did detach lab:all lab:packed")
	l.prints("did add lab:other lab:good")
	l.prints("did add lab:top lab:all --type container")
	l.prints("rule add lab:top 1 DATA --wait")
	l.prints("cluster setting lost-grace=0s")
	l.prints("replica bad DATA lab:lost --reason gone")
	require.Eventually(t, func() bool { return len(l.names("lab:all")) == 2 }, time.Minute, 50*time.Millisecond)
	l.fails(cli.ExitFindings, "lab:lost is lost", "verify lab:top")
	l.fails(cli.ExitFailure, "lab:lost is lost", "rule wait lab:top")
	require.Contains(t, l.prints("did show lab:all --complete"), "no: 1 of 3 files has no available replica")
	l.fails(cli.ExitFailure, "lab:lost is lost", "get lab:all copy")
	require.Equal(t, map[string]string{"good": "1", "archive.zip": "4"}, l.disk("copy"))
	l.fails(cli.ExitFindings, "lab:lost is lost", "verify lab:all")
	for _, words := range []string{"get lab:all copy --ignore-lost", "verify lab:all --ignore-lost", "get lab:other copy", "verify lab:other", "get lab:good copy", "verify lab:good"} {
		l.prints(words)
	}
	l.prints("replica state DATA lab:lost AVAILABLE")
	l.prints("verify lab:all")
}

// A dataset does not remember the files that it has lost below feature level 11, even after the upgrade.
func TestLostFileOfAnOldDatasetIsMissed(t *testing.T) {
	testrun.Slow(t)
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.FeatureLevel, cfg.ServeOldLevels = new(uint64(kv.Level10)), true })
	l := newLaboratoryAt(t, cluster.URLs(), map[string]string{"good": "1"})
	l.prints("cluster setting lost-grace=0s")
	root, lost := l.rootClient(), []client.DIDName{{Scope: "lab", Name: "lost"}}
	for _, write := range []struct {
		path string
		body map[string]any
	}{
		{"accounts/root/scopes/lab", nil},
		{"rses/GONE", map[string]any{}},
		{"replicas", map[string]any{"rse": "GONE", "files": []client.NewFile{{Scope: "lab", Name: "lost", Bytes: 1, Adler32: "00330033"}}}},
		{"dids/lab/all", map[string]any{"type": "DATASET"}},
		{"dids/lab/all/dids", map[string]any{"dids": lost}},
		{"replicas/bad/dids", map[string]any{"rse": "GONE", "dids": lost, "reason": "gone", "expires_at": nil}},
	} {
		require.NoError(t, root.Call(t.Context(), http.MethodPost, strings.Split(write.path, "/"), write.body, nil), write.path)
	}
	require.Eventually(t, func() bool {
		files, err := client.Collect(root.ListFiles(t.Context(), client.DIDName{Scope: "lab", Name: "all"}))
		return err == nil && len(files) == 0
	}, time.Minute, 50*time.Millisecond)

	cluster.StopNode(0)
	cluster.Configure(0, func(cfg *node.Config) { cfg.FeatureLevel = nil })
	cluster.StartNode(0)
	require.Eventually(t, func() bool { return apicheck.RequireLevel(t.Context(), root) == nil }, time.Minute, 50*time.Millisecond)

	l.prints("add data lab:all")
	l.fails(cli.ExitFindings, "lab:lost is lost", "verify lab:all")
	l.fails(cli.ExitFailure, "lab:lost is lost", "get lab:all copy")
	l.prints("get lab:all copy --ignore-lost")
}

func TestWaitCopiesNoEditThatKeepsTheAdler32(t *testing.T) {
	l := newLaboratory(t, map[string]string{"file": "aca"})
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.write("data", map[string]string{"file": "bab"})
	l.fails(cli.ExitFailure, "its checksum is", "rule add lab:all 2 * --wait")
	require.Empty(t, l.disk("backup"))
}

func TestVerifyChoosesAProtocolThatItSpeaks(t *testing.T) {
	l := newLaboratory(t, map[string]string{"lab/a": "1"})
	l.prints("rse add GRID --non-deterministic --protocol root://localhost:1" + l.top + "/data")
	l.prints("import --create --dataset lab:all " + writeFile(t, "scope,name,size,rse,path\nlab,a,1,GRID,lab/a\n"))
	code, out, _ := l.run("verify lab:all")
	require.Equal(t, cli.ExitFindings, code)
	require.Contains(t, out, "unreadable: lab:a at GRID: it has no address that this command may use")
	l.prints("rse set-protocol GRID file://localhost" + l.top + "/data")
	require.Contains(t, l.prints("verify lab:all"), "read 1 copy")
}

func TestVerifyNamesAFileWithoutAGoodCopy(t *testing.T) {
	l := newLaboratory(t, map[string]string{"good": "1", "lost": "2"})
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 2 *")
	l.prints("replica bad DATA lab:lost --reason rot")
	for _, words := range []string{"lab:lost", "lab:all", "lab:all --ignore-lost", "lab:all --rses DISK2"} {
		code, out, said := l.run("verify " + words)
		require.Equal(t, cli.ExitFindings, code, words)
		require.Contains(t, out, "missing: lab:lost at DISK2: the file has no good copy", words)
		require.NotContains(t, out, "not copied: lab:lost", words)
		require.Contains(t, said, "upload your original", words)
		require.Equal(t, words != "lab:lost", strings.Contains(out, "not copied: lab:good at DISK2"), words)
	}
}
