package program

import (
	"encoding/json"
	"fmt"
	"hash/adler32"
	"hash/crc32"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/dump"
)

// listSite is a cluster with the RSEs STORE and MIRROR, and the scope lab, whose names are paths.
type listSite struct {
	*testing.T
	do func(code int, args ...string) (stdout, stderr string)
}

const (
	atStore  = "https://store.example.org/data/"
	atMirror = "https://mirror.example.net/data/"
)

func newListSite(t *testing.T) listSite {
	t.Helper()
	s := listSite{t, asRoot(t)}
	s.do(0, "scope", "add", "lab", "--path-names")
	s.do(0, "rse", "add", "STORE", "--non-deterministic", "--protocol", "https://store.example.org:443/data")
	s.do(0, "rse", "add", "MIRROR", "--non-deterministic", "--protocol", "https://mirror.example.net:443/data")
	return s
}

// importAt imports a list into the scope lab, and returns the messages.
func (s listSite) importAt(code int, rse, text string, flags ...string) string {
	s.Helper()
	_, said := s.do(code, append([]string{"import", "--scope", "lab", "--rse", rse, writeFile(s.T, text)}, flags...)...)
	return said
}

// replicas returns the replicas at an RSE as "NAME at PATH: SIZE".
func (s listSite) replicas(rse string) (all []string) {
	s.Helper()
	dumped, _ := s.do(0, "dump", "--rse", rse, "-")
	for line := range strings.Lines(dumped) {
		r, err := dump.ParseReplica(strings.TrimSuffix(line, "\n"))
		require.NoError(s, err)
		all = append(all, fmt.Sprintf("%s at %s: %d", r.Name, strings.TrimPrefix(r.Path, "/"), r.Bytes))
	}
	slices.Sort(all)
	return all
}

// checkAt compares a listing with the replicas at an RSE.
func (s listSite) checkAt(code int, rse, text string, flags ...string) checkResult {
	s.Helper()
	return s.checkAgainst(code, rse, s.writeDump(rse), text, flags...)
}

// writeDump returns the name of a file with the replicas at an RSE.
func (s listSite) writeDump(rse string) string {
	s.Helper()
	dumped, _ := s.do(0, "dump", "--rse", rse, "-")
	return writeFile(s.T, dumped)
}

// checkAgainst compares a listing with the replica dump in a file.
func (s listSite) checkAgainst(code int, rse, name, text string, flags ...string) (result checkResult) {
	s.Helper()
	stdout, _ := s.do(code, append([]string{
		"check", "--rse", rse, "--json", "--output", filepath.Join(s.TempDir(), "out"), "--before-dump", name, "--after-dump", name,
		"--storage-dump", writeFile(s.T, text),
	}, flags...)...)
	require.NoError(s, json.Unmarshal([]byte(stdout), &result), text)
	return result
}

// formsOfURL has one line of each kind of list, for a URL with 5 bytes.
var formsOfURL = []string{
	"%s\t5\n", "%s|5\n", "path=%s size=5\n", "        5 %s\n", "url,size\n%s,5\n", "path;size\n%s;5\n", "file\tsize\n%s\t5\n", "name,size\n%s,5\n",
	`{"url": "%s", "size": 5}`, `[{"path": "%s", "bytes": 5}]`,
}

func TestImportReadsAURLAlikeInEveryForm(t *testing.T) {
	t.Parallel()
	s := newListSite(t)

	for _, form := range formsOfURL {
		s.importAt(0, "STORE", fmt.Sprintf(form, atStore+"day%201.csv"))
		s.importAt(0, "STORE", fmt.Sprintf(form, "https://STORE.example.org/data/lake.csv?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Signature=0123abcd"))

		for url, cause := range map[string]string{
			atStore + "c.csv?versionId=7": "selects a version", atStore + "download?id=17": "has a query", atMirror + "river.csv": "in the folder of MIRROR",
			"https://Mirror.Example.NET:443/data/river.csv": "in the folder of MIRROR", "https://other.example/data/river.csv": "is not a server of STORE",
		} {
			assert.Contains(t, s.importAt(exitFailure, "STORE", fmt.Sprintf(form, url)), cause, form)
		}
		s.importAt(exitFailure, "STORE", fmt.Sprintf(form, atMirror+"river.csv"), "--no-strict")

		require.Equal(t, []string{"day 1.csv at day 1.csv: 5", "lake.csv at lake.csv: 5"}, s.replicas("STORE"), form)
	}
}

func TestURLOfAnotherRSEIsNoCopy(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	s.importAt(0, "STORE", "path,size\nlake.csv,5\nriver.csv,5\n")
	list := atMirror + "lake.csv\n" + atStore + "river.csv\n"

	assert.Contains(t, s.importAt(exitFailure, "MIRROR", list), ":2: ")
	assert.Equal(t, []string{"lake.csv at lake.csv: 5"}, s.replicas("MIRROR"))

	result := s.checkAt(cli.ExitFindings, "STORE", list)
	assert.Equal(t, [3]int64{1, 0, 0}, result.findings())
	assert.Contains(t, result.Warnings[0], ":1: URLs in the folder of MIRROR are no copies at STORE")

	s.do(0, "rse", "add", "HASHED", "--protocol", "https://hashed.example.org:443/data")
	s.importAt(exitFailure, "HASHED", "name,size,url\nlake.csv,5,"+atStore+"lake.csv\n")
	assert.Empty(t, s.replicas("HASHED"))
}

func TestImportRefusesDoubtfulRowsUnlessAsked(t *testing.T) {
	t.Parallel()
	s := newListSite(t)

	for text, cause := range map[string]string{
		"path,size,temp\nshort,37\n":                              "has 2 columns and the header 3",
		"path,size,note\nlong,1,000,\n":                           "has 4 columns and the header 3",
		"path,size,adler32\ncrc,5,3610a686\n":                     "cannot be the Adler-32",
		"name,size,url\nquery,5," + atStore + "download?id=17\n":  "has a query",
		"path,size\nraw\\windows.csv,5\n":                         "if it separates folders, write /",
		"\nswapped.csv|1767225600|5\n":                            "the third column is not a time",
		"url,size\nhttps://other.example/data/other-host.csv,5\n": "is not a server of STORE",
	} {
		before := s.replicas("STORE")
		assert.Regexp(t, ":2: .*"+cause+".*--no-strict", s.importAt(exitFailure, "STORE", text))
		assert.Equal(t, before, s.replicas("STORE"), text)

		assert.Contains(t, s.importAt(0, "STORE", text, "--no-strict"), cause)
		assert.Len(t, s.replicas("STORE"), len(before)+1, text)
	}
}

func TestCheckFindsFilesInEachSpelling(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	s.importAt(0, "STORE", "path,size\nraw/day 1.csv,5\nraw/lake.csv,5\ntop.txt,5\n")
	md5 := strings.Repeat("ab", 16)

	for _, paths := range [][3]string{
		{atStore + "raw/day%201.csv", atStore + "raw/lake.csv", atStore + "top.txt"},
		{"file:///data/raw/day%201.csv", "file:/data/raw/lake.csv", "file://localhost/data/top.txt"},
		{`raw\day 1.csv`, `.\raw\lake.csv`, "top.txt"},
		{`D:\data\raw\day 1.csv`, `/data/raw\lake.csv`, `D:\data\top.txt`},
	} {
		for header, line := range map[string]string{
			"": "%s\n", "\n": md5 + "  %s\n", "# sizes\n": "%s\t5\n", `"path","bytes"` + "\n": `"%s","5"` + "\n", "pfn;size\n": "%s;5\n", " ": `{"url": %q}`,
		} {
			text := header + fmt.Sprintf(strings.Repeat(line, len(paths)), paths[0], paths[1], paths[2])
			assert.EqualValues(t, 3, s.checkAt(0, "STORE", text).Listed, text)
		}
	}

	altered := s.checkAt(cli.ExitFindings, "STORE", "path,size\nraw\\day 1.csv,6\nraw\\pond.csv,5\ntop.txt,5\n")
	assert.Equal(t, [3]int64{1, 1, 1}, altered.findings())
}

func TestPathsThatAreRegisteredWithEscapesKeepThem(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	literal := atStore + "a%20b\t5\n" + atStore + "q?x=1\t5\n" + atStore + "e#1\t5\n"
	s.importAt(0, "STORE", "pfn\tsize\n"+literal)
	want := []string{"a%20b at a%20b: 5", "e#1 at e#1: 5", "q?x=1 at q?x=1: 5"}
	require.Equal(t, want, s.replicas("STORE"))

	for _, header := range []string{"", "url\tsize\n", "pfn\tsize\n"} {
		s.importAt(0, "STORE", header+literal)
		assert.Equal(t, want, s.replicas("STORE"), header)
		assert.Empty(t, s.checkAt(0, "STORE", header+literal).Warnings, header)
	}
}

func TestCheckNeverLosesTheFileOfARefusedRow(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	s.importAt(0, "STORE", "path,size\nfirst,5\n\"a,b\",5\nlast,5\n")

	for _, text := range []string{
		"path,size\nfirst,5\na,b,5\nlast,5\n",
		"size,path\n5,first\n5,a,b\n5,last\n",
		"id;path;size\n1;first;5\na,b;5\n3;last;5\n",
		"path;size\nfirst;5\na,b;five\nlast;5\n",
		"path;size\nfirst;5\n\"a,b;5\nlast;5\n",
		"path;size\nfirst;5\na,b\nlast;5\n",
		"url;size\n" + atStore + "first;5\n" + atStore + "a%2Cb?id=17;5\n" + atStore + "last;5\n",
		"\nfirst\t5\na,b\tNA\nlast\t5\n",
		"\nfirst|5|0\na,b|NA|1767225600\nlast|5|0\n",
		`[{"path": "first"}, {"path": "last"}, {"path": "a,b", "size": 5, "bytes": 6}]`,
	} {
		result := s.checkAt(exitFailure, "STORE", text)
		assert.Zero(t, result.findings(), text)
		assert.EqualValues(t, 1, result.Refused, text)
		assert.Regexp(t, `refused: \S+(:| object )3: `, strings.Join(result.Warnings, "\n"), text)

		assert.Zero(t, s.checkAt(0, "STORE", text, "--no-strict", "--no-fail-on-findings").Lost, text)
	}
}

func TestCheckTakesTheMeaningsOfColumns(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	s.importAt(0, "STORE", "path,size\na b,5\nc,5\n")

	for text, flags := range map[string]string{
		"relative_path,length\na b,5\nc,6\n":                                                    "--column relative_path=path --column length=size",
		"uri,size\n" + atStore + "a%20b,5\n" + atStore + "c,6\n":                                "--column uri=url",
		"name,size,url\na b,5," + atMirror + "1\nc,6," + atMirror + "2\n":                       "--column url=",
		`{"key": "a b", "size": 5, "url": "` + atStore + `"}` + "\n" + `{"key":"c", "size": 6}`: "--column key=path",
	} {
		result := s.checkAt(cli.ExitFindings, "STORE", text, strings.Fields(flags)...)
		assert.Equal(t, [3]int64{0, 0, 1}, result.findings(), text)
	}

	for flag, code := range map[string]int{"uri=url": exitFailure, "size=length": exitUsage} {
		_, said := s.do(code, "check", "--rse", "STORE", "--output", filepath.Join(t.TempDir(), "out"), "--listed-at", "2026-01-01T00:00:00Z",
			"--storage-dump", writeFile(t, "path,size\nc,5\n"), "--column", flag)
		assert.Contains(t, said, "--column")
	}
}

func TestCheckTakesNoCRC32ForAnAdler32(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	manifest := func(key string, sumOf func(n int, content []byte) uint32) (text string) {
		for n := range 5 {
			text += fmt.Sprintf(`{"path": "f%d", "size": 1000, %q: "%08x"}`+"\n", n, key, sumOf(n, slices.Repeat([]byte{byte(n + 1)}, 1000)))
		}
		return text
	}
	adler := func(_ int, content []byte) uint32 { return adler32.Checksum(content) }
	crc := func(_ int, content []byte) uint32 { return crc32.ChecksumIEEE(content) }
	s.importAt(0, "STORE", manifest("adler32", adler))

	// A set of damaged files looks the same, so the check must not pass.
	undecided := s.checkAt(exitFailure, "STORE", manifest("checksum", crc))
	assert.Zero(t, undecided.findings())
	assert.EqualValues(t, 5, undecided.Refused)
	assert.Contains(t, strings.Join(undecided.Warnings, "\n"), "5 checksums of 8 digits differ")
	s.checkAt(0, "STORE", manifest("checksum", crc), "--no-strict")
	s.checkAt(0, "STORE", manifest("checksum", crc), "--column", "checksum=")

	assert.EqualValues(t, 5, s.checkAt(cli.ExitFindings, "STORE", manifest("adler32", crc)).Differing)
	assert.EqualValues(t, 5, s.checkAt(cli.ExitFindings, "STORE", manifest("checksum", crc), "--column", "checksum=adler32").Differing)

	for damaged := range 5 {
		text := manifest("checksum", func(n int, content []byte) uint32 {
			if n == damaged {
				content[0]++
			}
			return adler(n, content)
		})
		assert.EqualValues(t, 1, s.checkAt(cli.ExitFindings, "STORE", text).Differing, text)
	}
}

func TestPFNInANestedRSEIsNoCopyAtTheOuterOne(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	s.do(0, "rse", "add", "INNER", "--non-deterministic", "--protocol", "https://store.example.org:443/data/inner")
	const pfn = "https://store.example.org:443/data/inner/a"

	for _, text := range []string{"name,size,pfn\na,5," + pfn + "\n", `{"name": "a", "size": 5, "pfn": "` + pfn + `"}`} {
		assert.Contains(t, s.importAt(exitFailure, "STORE", text, "--no-strict"), "in the folder of INNER")
		assert.Empty(t, s.replicas("STORE"))
		s.importAt(0, "INNER", text)
	}

	// A catalogue may have had the replica before it got the inner RSE.
	dumped := `{"name": "b", "bytes": 5, "replicas": [{"rse": "STORE", "pfn": "https://store.example.org:443/data/inner/b"}]}`
	assert.Regexp(t, "in the folder of INNER.*--no-strict", s.importAt(exitFailure, "STORE", dumped))
	s.importAt(0, "STORE", dumped, "--no-strict")
	assert.Equal(t, []string{"b at inner/b: 5"}, s.replicas("STORE"))
}

func TestImportReadsAURLInAReplicaDump(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	const line = "STORE\tlab\tday\t\t5\t\t%sday%%201.csv\t\tA\n"

	assert.Contains(t, s.importAt(exitFailure, "STORE", fmt.Sprintf(line, atMirror)), "in the folder of MIRROR")
	s.importAt(0, "STORE", fmt.Sprintf(line, atStore))
	assert.Equal(t, []string{"day at day 1.csv: 5"}, s.replicas("STORE"))
}

// The dumps of 0.12.0 have a value as its client sent it.
func TestImportKeepsAMetadataValueWithARepeatedKey(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	const meta = `"meta": {"run": {"x": 1, "x": 2}, "list": [{"y": 1, "y": 2}]}`

	s.importAt(0, "STORE", `{"path": "a", "bytes": 5, `+meta+`, "datasets": [{"scope": "lab", "name": "set", `+meta+`}]}`)
	dumped, _ := s.do(0, "dump", "--meta", "-")
	assert.Contains(t, dumped, `"run":{"x":2}`)

	for _, rest := range []string{`"meta": {"k": {}, "k": 2}`, meta + `, "replicas": [{"rse": "STORE", "rse": "MIRROR"}]`} {
		assert.Contains(t, s.importAt(exitFailure, "STORE", `{"name": "b", "bytes": 5, `+rest+`}`), "has two values")
	}
}

func TestCheckComparesTheSizesBesideChecksumsOfObjectStores(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	s.importAt(0, "STORE", "path,size\na,5\nb,5\n")

	for _, title := range []string{"md5", "checksum"} {
		result := s.checkAt(cli.ExitFindings, "STORE", "path,size,"+title+"\na,5,"+strings.Repeat("ab", 16)+"-2\nb,6,q6urq6urq6urq6urq6urqw==\n")
		assert.Equal(t, [3]int64{0, 0, 1}, result.findings(), title)
		assert.Zero(t, result.Refused, title)
	}
}

func TestKeysOfABucketBeginAboveTheFolderOfItsRSE(t *testing.T) {
	t.Parallel()
	s := newListSite(t)
	s.do(0, "rse", "add", "BUCKET", "--non-deterministic", "--protocol", "s3://s3.example.org:443/bucket/rucio")

	for _, list := range []string{
		"2026-01-01 00:00:00 5 rucio/raw/a.csv\n", "2026-01-01 00:00:00 5 Bytes rucio/raw/a.csv\n", `"bucket","rucio/raw/a.csv","5","2026-01-01T00:00:00.000Z"` + "\n",
	} {
		s.importAt(0, "BUCKET", list)
		require.Equal(t, []string{"raw/a.csv at raw/a.csv: 5"}, s.replicas("BUCKET"), list)
		s.checkAt(0, "BUCKET", list)
	}

	result := s.checkAt(cli.ExitFindings, "BUCKET", "2026-01-01 00:00:00 99 Bytes rucio/raw/a.csv\n")
	assert.Equal(t, [3]int64{0, 0, 1}, result.findings())
}

func TestImportRefusesATotalOfWcAndADrive(t *testing.T) {
	t.Parallel()
	s := newListSite(t)

	assert.Contains(t, s.importAt(exitFailure, "STORE", "        2 small\n209715200 big\n209715202 total\n"), "row of totals")
	assert.Contains(t, s.importAt(exitFailure, "STORE", "path,size\nC:/data/d.txt,13\n"), "drive")
	assert.Equal(t, []string{"big at big: 209715200", "small at small: 2"}, s.replicas("STORE"))
}
