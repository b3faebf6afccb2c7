package program

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// shortSums expands the checksums in the listings of these tests. The catalogue's md5 sorts between <low> and <high>.
var shortSums = strings.NewReplacer(
	"<md5>", strings.Repeat("a9", 16), "<low>", strings.Repeat("16", 16), "<high>", strings.Repeat("fe", 16),
	"<sha>", strings.Repeat("a7", 32), "<othersha>", strings.Repeat("37", 32))

// newComparedSite has the file a with all checksums, and b with only an MD5.
func newComparedSite(t *testing.T) *tableSite {
	t.Helper()
	s := &tableSite{T: t, do: asRoot(t)}
	s.importTable(shortSums.Replace("path,size,adler32,md5,sha256\na,1200,0cc737eb,<md5>,<sha>\nb,3400,,<md5>,\n"))
	return s
}

// checkAsText compares a listing with the latest import, without --json.
func (s *tableSite) checkAsText(code int, text string, flags ...string) (stdout, stderr string) {
	s.Helper()
	arguments := []string{
		"check", "--rse", s.rse(), "--no-fail-on-findings", "--output", filepath.Join(s.TempDir(), "out"),
		"--before-dump", s.dump, "--after-dump", s.dump, "--storage-dump", writeFile(s.T, shortSums.Replace(text)),
	}
	return s.do(code, append(arguments, flags...)...)
}

func TestCheckCountsWhatItCompares(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)

	for text, want := range map[string][3]int{
		"a\nb\n":                                   {0, 0, 2},
		"a\nb\ndir\ndir/dark\n":                    {0, 0, 3},
		"a\t1200\nb\t3400\n":                       {0, 2, 0},
		"<md5>  a\n<md5>  b\n":                     {2, 0, 0},
		"<md5>  a\n<md5>  a\n<md5>  dark\n":        {1, 0, 1},
		"<sha>  a\n<sha>  b\n":                     {1, 0, 1},
		"path,size,sha256\na,1,<sha>\nb,1,<sha>":   {1, 1, 0},
		"path,size,hash\na,1200,<md5>\nb,NA,<md5>": {0, 1, 1},
		"a\n.dapple-trash/x/a\n/elsewhere/a\n":     {0, 0, 1},

		"path,size,sha256\na,1200,<sha>\nb,3400,<sha>\n":                 {1, 1, 0},
		`"bucket","a","1200","2026-01-01T00:00:00.000Z","<md5>"`:         {0, 1, 0},
		`<dump><entry name="a" size="1200" md5="<md5>"/></dump>`:         {0, 1, 0},
		`{"path":"a","bytes":1200,"sums":{"md5":"<md5>"}}`:               {0, 1, 0},
		`{"Path":"a","Size":1200,"IsDir":false,"Hashes":{"sha1":"00"}}`:  {0, 1, 0},
		`{"Path":"a","Size":-1,"IsDir":false,"Hashes":{"md5":"<high>"}}`: {1, 0, 0},
	} {
		stdout, stderr := s.checkAsText(0, text)
		assert.Contains(t, stderr, fmt.Sprintf("listed files compared: %d by checksum, %d by size only, %d by name only\n", want[0], want[1], want[2]), text)
		assert.NotContains(t, stdout, "compared", text)
	}
}

func TestCheckComparesAJSONManifest(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)
	const b = `{"path":"b","bytes":3400}`

	same := s.check(0, shortSums.Replace(`[{"path":"a","bytes":1200,"sha256":"<sha>"},`+b+"]"))
	assert.Empty(t, same.Warnings)

	for _, a := range []string{
		`{"path":"a","bytes":17}`, `{"path":"a","bytes":1200,"sha256":"<othersha>"}`, `{"PATH":"a","File Size":"1200","MD5":"<low>"}`,
		`{"pfn":"https://cdn.example/old/a","path":"a","size":17}`,
	} {
		result := s.check(cli.ExitFindings, shortSums.Replace(a+"\n"+b))
		assert.Equal(t, [3]int64{0, 0, 1}, result.findings(), a)
	}
}

func TestCheckComparesEveryRowOfAPath(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)
	const right = "a,1200,<md5>,\n"

	for _, rows := range [][]string{
		{right, "a,1200,<low>,\n"},
		{right, "a,1200,<high>,\n"},
		{right, "./a,1,<md5>,\n"},
		{right, "a,,,<othersha>\n"},
		{right, "a,1200,<low>,\n", "a,1200,<high>,\n"},
		{right, right, "a,1200,<low>,\n"},
		{"a,1,,\n", "a,2,,\n", "a,3,,\n"},
	} {
		for range 2 {
			text := "path,size,md5,sha256\nb,3400,,\n" + strings.Join(rows, "")
			result := s.check(cli.ExitFindings, shortSums.Replace(text))
			assert.Equal(t, [3]int64{0, 0, 1}, result.findings(), text)
			slices.Reverse(rows)
		}
	}

	assert.Empty(t, s.check(0, shortSums.Replace("path,size,md5,sha256\nb,3400,,\n"+right+right+"a,1200,,<sha>\n")).Warnings)
}

func TestCheckWarnsOfOtherEncodings(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)

	for _, text := range []string{"a\nr\xe9sum\xe9\n", "path,size\nr\xe9,1\na,1200\n", "{\"path\":\"a\"}\n{\"Path\":\"\xe9\",\"IsDir\":false}"} {
		stdout, stderr := s.checkAsText(exitFailure, text)
		assert.Regexp(t, `[: ]2: the listing is not in UTF-8`, stderr, text)
		assert.NotContains(t, stdout, "lost", text)
		assert.Contains(t, s.check(cli.ExitFindings, text, "--no-strict").Warnings[0], ":2: the listing is not in UTF-8", text)
	}

	var wide []byte
	for _, unit := range utf16.Encode([]rune("\ufeffa\nrésumé\n")) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	for _, text := range []string{
		string(wide), "\ufeffa\nrésumé\n", "<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?><dump><entry name=\"a\"/><entry name=\"\xe9\"/></dump>",
	} {
		_, stderr := s.checkAsText(0, text)
		assert.NotContains(t, stderr, "warning", text)
	}
}

func TestCheckSkipsBlankLinesOfDumps(t *testing.T) {
	t.Parallel()
	s := newComparedSite(t)
	dumped, _ := s.do(0, "dump", "--rse", s.rse(), "-")

	for _, blank := range []string{"  \n", "\t\n", " \t \r\n"} {
		s.dump = writeFile(t, blank+strings.ReplaceAll(dumped, "\n", "\n"+blank))
		require.EqualValues(t, 2, s.check(0, "a\nb\n").Replicas)
	}
}
