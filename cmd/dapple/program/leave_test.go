//go:build !windows

package program

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestLeavingWithFilesTimesAndChecksums(t *testing.T) {
	files := labFiles()
	files["-"] = "dash"
	l := newLaboratory(t, files)
	measured := time.Date(2019, 3, 1, 10, 15, 0, 0, time.UTC)
	require.NoError(t, os.Chtimes("data/.hidden", time.Time{}, measured))
	l.prints("add data lab:all")
	l.prints("get lab:all copy")
	info, err := os.Stat("copy/.hidden")
	require.NoError(t, err)
	require.Equal(t, measured, info.ModTime().UTC())
	require.Equal(t, os.FileMode(0o600), info.Mode(), "a private file stays private")

	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 1 DISK2")
	require.Contains(t, l.prints("mover --once --named-folders"), fmt.Sprint(len(files), " copied"))
	l.prints("rse add DISK3 third")
	l.prints("put data/.hidden put:all --rse DISK3")
	for _, copied := range []string{"backup/lab/.hidden", "third/put/.hidden"} {
		info, err = os.Stat(copied)
		require.NoError(t, err)
		require.Equal(t, measured, info.ModTime().UTC(), copied)
		require.Equal(t, os.FileMode(0o600), info.Mode(), copied)
	}

	list := l.printsArgs("did", "files", "lab:all", "--md5sum")
	require.Equal(t, len(files), strings.Count(list, "\n"))
	require.NoError(t, os.WriteFile("MD5SUMS", []byte(list), 0o600))
	l.fails(exitUsage, "--md5sum", "did files lab:all --md5sum --json")
	l.prints("rse add TAPE")
	l.prints("replica add TAPE lab:unsummed 1")
	l.prints("did attach lab:all lab:unsummed")
	l.fails(exitFailure, "no MD5 for 1 of the files, first lab:unsummed", "did files lab:all --md5sum")

	if _, err := exec.LookPath("md5sum"); err != nil {
		t.Skip("md5sum is not installed")
	}
	check := func() error {
		md5sum := exec.CommandContext(t.Context(), "md5sum", "-c", "--strict", "../MD5SUMS")
		md5sum.Dir = "copy"
		return md5sum.Run()
	}
	require.NoError(t, check())
	l.write("copy", map[string]string{"-": "dosh"})
	require.Error(t, check())
}

func TestDumpWithMetadataCanBeImported(t *testing.T) {
	testrun.Slow(t)
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	var table strings.Builder
	table.WriteString("did,size,rse,created_at,n\n")
	for n := range metadataBatch + 1 {
		fmt.Fprintf(&table, "s:f%d,1,DISK,2019-03-01,%[1]d\n", n)
	}
	u.prints("import --create --meta n " + writeFile(t, table.String()))
	u.prints("did meta s:f7 id=12345678901234567 ok=false project=p lifetime=1y --yes")
	u.prints("did add s:set s:f0 s:f1 s:f99")
	u.prints("did meta s:set batch=12345678901234567 lifetime=1y --yes")
	require.NotContains(t, u.prints("dump -"), "meta")
	u.fails(exitUsage, "leave out --rse", "dump - --meta --rse DISK")
	dumped := u.printsArgs("dump", "-", "--meta")
	require.Contains(t, dumped, `,"created_at":"2019-03-01T00:00:00Z","meta":{"id":12345678901234567,"n":7,"ok":false,"project":"p"}}`+"\n")
	require.Equal(t, metadataBatch+1, strings.Count(dumped, `"n":`))
	require.Equal(t, 1, strings.Count(dumped, `"datasets":[{"scope":"s","name":"set","meta":{"batch":12345678901234567}}]`), "only the first line of a dataset")

	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.fails(exitFailure, "lifetime is a built-in key", "import --create "+writeFile(t, strings.Replace(strings.SplitN(dumped, "\n", 2)[0], "batch", "lifetime", 1)))
	u.prints("import --create " + writeFile(t, dumped))
	require.ElementsMatch(t, strings.Split(dumped, "\n"), strings.Split(u.printsArgs("dump", "-", "--meta"), "\n"))
}

func TestListForMD5SumFailsIfAFileIsLost(t *testing.T) {
	testrun.OnlyLong(t)
	l := newLaboratory(t, map[string]string{"good": "1", "lost": "2"})
	l.prints("add data lab:all")
	l.prints("cluster setting lost-grace=0s")
	l.prints("replica bad DATA lab:lost --reason gone")
	require.Eventually(t, func() bool { return len(l.names("lab:all")) == 1 }, time.Minute, 50*time.Millisecond)
	l.fails(exitFailure, "lab:lost is lost", "did files lab:all --md5sum")
	require.Equal(t, l.prints("did files lab:good --md5sum"), l.prints("did files lab:all --md5sum --ignore-lost"))
	l.fails(exitFailure, "lab:lost", "get lab copy --where bytes=1")
	l.prints("get lab rest --where bytes=1 --ignore-lost")
	require.Equal(t, map[string]string{"good": "1"}, l.disk("rest"))
}
