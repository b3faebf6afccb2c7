//go:build !windows

package program

import (
	"crypto/md5"
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// clientOfRoot returns a client of the laboratory's server.
func (l *laboratory) clientOfRoot() *client.Client {
	l.t.Helper()
	api, err := client.New(client.Config{URLs: l.urls, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(l.t, err)
	l.t.Cleanup(api.Close)
	return api
}

func TestPutStoresASHA256(t *testing.T) {
	files := map[string]string{"f": "content"}
	l := newLaboratory(t, files)
	for _, words := range []string{
		"rse add A a", "rse add B b", "rse add C c", "put data lab:all --rse A", "put data lab:all --rse B", "rule add lab:all 1 C",
		"mover --once --folder a --folder c", "verify lab:all", "get lab:all copy",
	} {
		l.prints(words)
	}
	require.Equal(t, files, l.disk("c/lab"))
	require.Equal(t, files, l.disk("copy"))
	listed, err := client.Collect(l.clientOfRoot().ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "lab", Name: "f"}}}))
	require.NoError(t, err)
	require.Equal(t, fmt.Sprintf("%x", sha256.Sum256([]byte("content"))), listed[0].SHA256)
}

func TestCommandsCompareTheSHA256OfAFileWithNoOtherChecksum(t *testing.T) {
	files := map[string]string{"f": "content"}
	l := newLaboratory(t, files)
	for _, words := range []string{"rse add A a", "rse add B b", "scope add lab --path-names"} {
		l.prints(words)
	}
	file := client.NewFile{Scope: "lab", Name: "f", Bytes: 7, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte("content")))}
	require.NoError(t, l.clientOfRoot().AddReplicas(t.Context(), "A", []client.NewFile{file}))

	l.write("a/lab", map[string]string{"f": "CONTENT"})
	l.fails(cli.ExitFailure, "its SHA-256 is", "get lab:f copy")
	l.expect("verify lab:f", cli.ExitFindings, "1 damaged")
	l.expect("put a/lab lab:all --rse B", cli.ExitConflict, "other content")

	l.write("a/lab", files)
	l.prints("get lab:f copy")
	require.Equal(t, files, l.disk("copy"))
	l.prints("put data lab:all --rse B")
	code, _, said := l.run("verify lab:f")
	require.Zero(t, code, said)
	require.NotContains(t, said, "no checksum")
}

func TestWrongSHA256IsFoundAndDropped(t *testing.T) {
	files := map[string]string{"f": "content", "g": "content"}
	l := newLaboratory(t, files)
	for _, words := range []string{"rse add A a", "rse add B b", "scope add lab --path-names"} {
		l.prints(words)
	}
	wrong, right := fmt.Sprintf("%x", sha256.Sum256([]byte("earlier"))), fmt.Sprintf("%x", md5.Sum([]byte("content")))
	for _, rse := range []string{"A", "B"} {
		l.prints("replica add " + rse + " lab:f 7 --sha256 " + wrong + " --md5 " + right)
		l.prints("replica add " + rse + " lab:g 7 --sha256 " + wrong)
	}
	advice := func(words string) string {
		code, _, said := l.run("verify " + words)
		require.Equal(t, cli.ExitFindings, code, said)
		return said
	}
	const drop = "did meta lab:f --delete checksum.sha256"
	l.write("a/lab", files)
	l.write("b/lab", map[string]string{"f": "CONTENT", "g": "content"})
	require.NotContains(t, advice("lab:f"), "--delete", "one copy does not match the MD5")
	l.write("b/lab", files)
	require.NotContains(t, advice("lab:f --rses A"), "--delete", "one copy was not read")
	require.NotContains(t, advice("lab:g"), "--delete", "the file has no MD5")
	require.Contains(t, advice("lab:f"), "dapple "+drop+"\n")
	require.NotContains(t, advice("lab:f"), "replica bad")

	l.fails(cli.ExitNotFound, "--delete checksum.sha256", "did meta lab:f --delete sha256")
	l.fails(cli.ExitConflict, "only checksum", "did meta lab:g --delete checksum.sha256")
	l.prints(drop)
	l.fails(cli.ExitNotFound, "has no SHA-256", drop)
	l.prints("verify lab:f")
	l.prints("get lab:f copy")
	require.Equal(t, map[string]string{"f": "content"}, l.disk("copy"))
}
