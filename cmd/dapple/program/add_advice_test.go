//go:build !windows

package program

import (
	"crypto/md5"
	"crypto/sha256"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestAddWarnsOfFilesThatItMayNeverAdd(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	l.prints("add data lab:all")
	l.writeAt("data/young", "2", 0)
	_, _, said := l.run("add data lab:all --min-age 1h")
	require.Empty(t, said, "a later run adds the young file")

	l.write("data", map[string]string{"old": "3", "older": "4"})
	l.fails(0, "warning: Dapple has no copy of 2 skipped files, such as old, which is old, but its change time", "add data lab:all --min-age 1h")
}

func TestAddSuggestsRenames(t *testing.T) {
	l := newLaboratory(t, map[string]string{
		"day2/sub/a": "1", "day2/b": "5", "s1/settings": "6", "s2/settings": "6", "s2/result": "7", "twice": "8",
		"day3/moved": "2", "day3/stays": "3", "typo": "4", "deleted": "3", "empty": "",
	})
	l.prints("add data lab:all")
	require.NoError(t, os.Mkdir("data/day4", 0o755))
	for from, to := range map[string]string{"day2": "tuesday", "day3/moved": "day4/moved", "typo": "it's right", "empty": "void", "s1": "t1", "s2": "t2", "twice": "one"} {
		require.NoError(t, os.Rename("data/"+from, "data/"+to))
	}
	require.NoError(t, os.Remove("data/deleted"))
	l.write("data", map[string]string{"other": "8"})
	code, _, said := l.run("add data lab:all")
	require.Equal(t, cli.ExitFindings, code)
	var advice []string
	for line := range strings.Lines(said) {
		if _, names, found := strings.Cut(line, "dapple did rename "); found {
			advice = append(advice, strings.TrimSpace(names))
		}
	}
	require.Equal(t, []string{"lab:day2 lab:tuesday", "lab:day3/moved lab:day4/moved", "lab:s2 lab:t2", `lab:typo 'lab:it'\''s right'`}, advice)
	require.NotContains(t, said, "--accept")
}

func (l *laboratory) rootClient() *client.Client {
	l.t.Helper()
	root, err := client.New(client.Config{URLs: l.urls, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(l.t, err)
	l.t.Cleanup(root.Close)
	return root
}

func TestAddRegistersTheSHA256(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "old"})
	requireContent := func(content string) {
		t.Helper()
		file, err := l.rootClient().GetDID(t.Context(), client.DIDName{Scope: "lab", Name: "a"})
		require.NoError(t, err)
		require.Equal(t, fmt.Sprintf("%x", md5.Sum([]byte(content))), *file.MD5)
		require.Equal(t, fmt.Sprintf("%x", sha256.Sum256([]byte(content))), file.SHA256)
		numbers, _ := l.report(0, "add data lab:all")
		require.Zero(t, numbers["read"])
	}
	l.prints("add data lab:all")
	requireContent("old")
	l.writeAt("data/a", "edited", time.Minute)
	l.prints("add data lab:all --accept --yes a")
	requireContent("edited")
	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 1 DISK2 --wait")
	l.expect("free data --yes", 0, "freed 1 file ")
}

func TestAddComparesAFileThatHasOnlyASHA256(t *testing.T) {
	l := newLaboratory(t, map[string]string{"first": "0"})
	l.prints("add data lab:all")
	l.write("data", map[string]string{"right": "1", "wrong": "2"})
	for _, name := range []string{"right", "wrong"} {
		file := client.NewFile{Scope: "lab", Name: name, Bytes: 1, SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte("1"))), PFN: "file://localhost" + l.top + "/data/" + name}
		require.NoError(t, l.rootClient().AddReplicas(t.Context(), "DATA", []client.NewFile{file}))
	}
	l.expect("add data lab:all", cli.ExitFindings, "changed: wrong: its checksum differs")
	require.Equal(t, []string{"first", "right"}, l.names("lab:all"))
}
