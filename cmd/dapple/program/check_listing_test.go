package program

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// asRoot starts a cluster, and returns what runs a command there and checks its exit code.
func asRoot(t *testing.T) func(code int, args ...string) (stdout, stderr string) {
	t.Helper()
	cluster := testcluster.Start(t, 1)
	login := []string{"--url", cluster.URLs()[0], "--user", testcluster.User, "--password-file", writeFile(t, testcluster.Password)}
	return func(code int, args ...string) (string, string) {
		t.Helper()
		var stdout, stderr bytes.Buffer
		require.Equal(t, code, run(t.Context(), append(args, login...), &stdout, &stderr), "%q\n%s%s", args, &stdout, &stderr)
		return stdout.String(), stderr.String()
	}
}

func TestCheckReadsListingsOfSites(t *testing.T) {
	t.Parallel()
	const md5 = "d41d8cd98f00b204e9800998ecf8427e"
	do, output := asRoot(t), filepath.Join(t.TempDir(), "out")
	do(0, "rse", "add", "R", "--non-deterministic", "--protocol", "root://se.example:1094//disk/rucio")
	sha256 := strings.Repeat("ab", 32)
	do(0, "import", "--create", writeFile(t,
		"did,size,adler32,md5,sha256,rse,path\nmc:f1,1000,0cc737eb,"+md5+","+sha256+",R,mc/aa/f1\nmc:lost,1000,,,,R,mc/aa/lost\n"))
	var result checkResult
	dumped := filepath.Join(t.TempDir(), "dump")
	stdout, _ := do(0, "dump", "--rse", "R", "-")
	require.NoError(t, os.WriteFile(dumped, []byte(strings.ReplaceAll(stdout, "\n", "\t2026-02-01 00:00:00\t\n")), 0o600))
	check := func(code int, listing string, more ...string) string {
		t.Helper()
		stdout, stderr := do(code, append([]string{
			"check", "--rse", "R", "--json", "--output", output, "--before-dump", dumped, "--after-dump", dumped,
			"--storage-dump", writeFile(t, listing),
		}, more...)...)
		if result = (checkResult{}); stdout != "" {
			require.NoError(t, json.Unmarshal([]byte(stdout), &result))
		}
		return stderr
	}
	for _, form := range [][3]string{
		{"", "/disk/rucio/PATH|1000|1767225600|0cc737eb\n", ""},
		{"", "path=/disk/rucio/PATH size=1000 ctime=1767225600.0 checksum=0cc737eb\n", ""},
		{"rucio\n", "rucio/PATH\n", "other/file\n"},
		{"", "/disk/rucio/PATH \n", ""},
		{"", `"bucket","rucio/PATH","1000","2026-01-01T00:00:00.000Z"` + "\n", ""},
		{`<?xml version="1.0"?><dump><entry-set>`, `<entry name="/disk/rucio/PATH"><size>1000</size></entry>`, "</entry-set></dump>"},
		{"", "root://se.example//disk/rucio/PATH\n", ""},
		{"/disk/rucio/mc\n/disk/rucio/mc/aa\n", "/disk/rucio/PATH\n", ""},
		{"dr-x 2026-01-01 00:00:00  4096 /disk/rucio/empty\n", "-r-- 2026-01-01 00:00:00  1000 /disk/rucio/PATH\n", ""},
		{"", md5 + "  ./PATH\n", ""},
		{"[", `{"Path":"PATH","Size":1000,"IsDir":false},`, `{"Path":"empty","Size":-1,"IsDir":true}]`},
	} {
		listing := form[0] + strings.Replace(form[1], "PATH", "mc/aa/f1", 1) + strings.Replace(form[1], "PATH", "mc/aa/dark", 1) + form[2]
		require.Regexp(t, "^listed files compared: .*\n$", check(0, listing, "--no-fail-on-findings"), listing)
		for ending, want := range map[string]string{".lost": "mc\tlost\tmc/aa/lost\n", ".dark": "mc/aa/dark\n"} {
			got, err := os.ReadFile(output + ending)
			require.NoError(t, err)
			require.Equal(t, want, string(got), listing)
		}
	}

	check(cli.ExitFindings, "mc/aa/f1|1000|0|0cc737ec\nmc/aa/lost|999|0|\n")
	require.Equal(t, []string{
		"differs: mc:f1: its Adler-32 is 0cc737ec in the listing and 0cc737eb in the catalogue",
		"differs: mc:lost: its size is 999 in the listing and 1000 in the catalogue",
	}, result.Warnings)
	check(cli.ExitFindings, strings.Repeat("0", 32)+"  mc/aa/f1\n"+md5+"  mc/aa/lost\n")
	require.Equal(t, [2]int64{1, 1}, [2]int64{result.Differing, result.Uncompared})
	require.Contains(t, result.Warnings[1], "of 1 listed files were not used")
	check(0, sha256+"  mc/aa/f1\n"+sha256+"  mc/aa/lost\n")
	require.Equal(t, [2]int64{0, 1}, [2]int64{result.Differing, result.Uncompared})
	check(cli.ExitFindings, strings.Repeat("cd", 32)+"  mc/aa/f1\n")
	require.Contains(t, result.Warnings[0], "differs: mc:f1: its SHA-256 is cdcd")

	for listing, line := range map[string]string{"7 bytes in mc/aa/f1\n": `"7 bytes in mc/aa/f1"`, "/elsewhere/mc/aa/f1\n": `"/elsewhere/mc/aa/f1"`} {
		said := check(exitFailure, listing, "--storage", "file://"+t.TempDir(), "--quarantine-dark", "--max-dark", "100")
		require.Contains(t, said, "the listing has:   "+line)
		require.Contains(t, said, `the catalogue has: "mc/aa/f1", below /disk/rucio/`)
	}
}
