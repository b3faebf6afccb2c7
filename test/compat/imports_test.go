package compat

import (
	"cmp"
	"crypto/md5"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// importCase is a list that both programs import into a scope of its own. In its text, $md5 and $sha256 are the
// checksums of the files a and "run/b c" in its folder, which is $dir.
type importCase struct {
	name, text, flags string
	// before is a list that is imported first, or "".
	before string
	// inFolder is set if the RSE is that folder. Otherwise, the import creates a deterministic one.
	inFolder bool
	// differs is the reason why today's result differs from that of the previous release, or "".
	differs string
}

const (
	nowRead     = "the release refused the list, or some of its lines"
	hashdeep    = "%%%% HASHDEEP-1.0\n%%%% size,md5,sha256,filename\n"
	otherSHA256 = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
)

// importCases are the forms that randomImports does not write. After a release, remove the reasons.
var importCases = []importCase{
	{text: "$md5  a\n$md5 *./run/b c\n", inFolder: true},
	{text: "$sha256  a\r\n$sha256  gone\r\n", name: "SHA256SUMS", inFolder: true},
	{text: "$sha256  a\n", inFolder: true},
	{text: "$sha256  a\n", name: "manifest-blake2b.txt", inFolder: true},
	{text: "MD5 (a) = $md5\nSHA256 (run/b c) = $sha256\n", inFolder: true},
	{text: "SHA1 (a) = ${md5}01234567\n", inFolder: true},
	{text: otherSHA256 + "  a\n", name: "SHA256SUMS", inFolder: true},
	{text: "$md5  a\n"},
	{text: "a\n$dir/run/b c\n", inFolder: true},
	{text: `[{"Path": "a", "Size": 5, "IsDir": false, "Hashes": {"md5": "$md5", "sha1": "00"}}]`, inFolder: true},
	{text: "        5 a\n        7 far \n", inFolder: true},
	{text: "file|size|time|checksum\na|5|1767225600|062c0215\n", inFolder: true},
	{text: "file\tsize\na\t5\n", inFolder: true},
	{text: "$md5\t5\t2026-01-01 10:00\n$sha256\t5\n", inFolder: true},
	{text: "a\t5\tsome text\n", inFolder: true},
	{text: `{"name": "a", "bytes": "5", "md5": null, "sha256": "$sha256", "meta": {"url": "x"}}`},
	{text: `{"name": "a", "size": 5, "file": "x", "url": "y"}`, flags: "--meta '*'"},
	{text: `{"name": "a", "size": 5, "url": "y"}`},
	{text: hashdeep + "5,$md5,$sha256,a\n"},
	{text: hashdeep + "5,$md5,$sha256,a\n", flags: "--column filename=path", inFolder: true},
	{text: "name,size,file,url\na,5,x,https://example.org/a\n"},
	{text: "name,size,file,url\na,5,x,https://example.org/a\n", flags: "--meta '*'"},
	{text: "name,size,md5,sha256\na,5,$md5,$sha256\n", flags: "--meta '*'"},
	{text: "path,size,md5,sha256\na,5,$md5,$sha256\n", flags: "--meta sha256", inFolder: true},
	{text: "name,size,checksum,checksum_type\na,5,$md5,MD5\nb,5,3610a686,CRC32\nc,5,$sha256,blake3\nd,5,$md5,\n"},
	{text: "name,size,checksum,algorithm\na,5,$md5,k-means\nb,5,3610a686,crc32\n"},
	{text: "name,size,checksum,hash_type\na,5,$md5,perceptual\n"},
	{text: "name,size\na,5\nTotal,5\n(2 rows)\n"},
	{text: "$sha256  a\n", before: "$md5  a\n", inFolder: true},
	{text: "name,size,md5,sha256\na,5,$md5,$sha256\n", before: "name,size,md5\na,5,$md5\n"},
	{text: "name,size,md5\na,5,$md5\nb,6,$md5\n", before: "name,size\na,5\nb,5\n"},

	{text: "SHA2-256(a)= $sha256\n", inFolder: true},
	{text: "$md5  a \nSHA256 (run/b c) = $sha256 \n", inFolder: true},
	{text: hashdeep + "## \n5,$md5,$sha256,a\n", inFolder: true},
	{text: "file,size\na,5\n"},
	{text: "url,size\nfile://$dir/a,5\n", inFolder: true},
	{text: "name,size,url\nx,5,file://$dir/a\n", inFolder: true},
	{text: `{"name": "a", "size": "5 B"}`},
	{text: "name,size,checksum,content_hash,hash_type\na,5,$md5,01ab,xxh64\n"},
	{text: otherSHA256 + "  a\n", before: "$md5  a\n", inFolder: true},
	{text: "name,size,sha256\na,5,$sha256\n", before: "name,size,md5\na,5,$md5\n"},
	{text: "name,size,md5,sha256\na,5,$md5," + otherSHA256 + "\n", flags: "--meta sha256"},
	{text: otherSHA256 + "  a\n", name: "B2SUMS", inFolder: true},
	{text: "name,size,checksum,checksum_type\na,5," + otherSHA256 + ",SM3\n"},
	{text: "$sha256\t5\ta\n", inFolder: true},
}

// randomImports returns tables with various titles and separators, some of whose cells are missing or odd.
func randomImports(count int) (cases []importCase) {
	random := rand.New(rand.NewPCG(1, 1))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	for range count {
		columns := [][]string{
			{pick("name", "File name", "LFN"), "f#", "run/f#.raw", "./f#", " f# "},
			{pick("size", "Bytes", "file_size"), "5", "5.0", "5 B", "1e3", "1.000"},
			{pick("checksum", "adler32", "MD5", "SHA-256", "crc32", "etag"), "062c0215", "62c0215", "$md5", "md5:$md5", "$sha256", "None"},
			{pick("algorithm", "file", "url", "note", "temp"), "dry", "md5", "12.5", "007", "https://example.org/f#"},
			{pick("dataset", "state", "unit"), "A", "U"},
		}[:3+random.IntN(3)]
		random.Shuffle(len(columns), func(a, b int) { columns[a], columns[b] = columns[b], columns[a] })
		c := importCase{text: pick("", "", "Survey of 2026\n\n", "\ufeff"), flags: pick("", "--meta '*'", "--strict")}
		separator, end := pick(",", ";", "\t", " | "), pick("\n", "\r\n")
		for row := range 8 {
			var cells []string
			for _, column := range columns {
				cell := column[0]
				if row > 0 {
					cell = strings.ReplaceAll(pick(append(column[1:], column[1], "")...), "#", fmt.Sprint(row))
				}
				cells = append(cells, cell)
			}
			if row > 0 && random.IntN(8) == 0 {
				cells = cells[:len(cells)-1]
			}
			c.text += strings.Join(cells, separator) + end
		}
		cases = append(cases, c)
	}
	return cases
}

var dumpedTime = regexp.MustCompile(`"created_at": ?"[^"]*"`)

// importAll imports the cases with one program as node and command. It returns for each case its exit code, and
// the lines of a dump that have its files.
func importAll(t *testing.T, program string, cases []importCase) (results []string) {
	t.Helper()
	p, stop, err := startPlayer(t.Context(), program, t.TempDir())
	require.NoError(t, err)
	defer stop()
	run := func(command string) (int, string) {
		code, out, said, err := p.run(t.Context(), command)
		require.NoError(t, err, command)
		require.Contains(t, []int{0, 1}, code, "%s\n%s", command, said)
		return code, out
	}
	run("DAPPLE_PASSWORD=$password dapple login --user ddmlab")
	for n, c := range cases {
		dir := filepath.Join(p.variables["dir"], fmt.Sprint(n))
		values := map[string]string{"dir": dir, "md5": fmt.Sprintf("%x", md5.Sum([]byte("hello"))), "sha256": fmt.Sprintf("%x", sha256.Sum256([]byte("hello")))}
		expand := func(text string) string { return os.Expand(text, func(name string) string { return values[name] }) }
		name := cmp.Or(c.name, "list")
		require.NoError(t, os.MkdirAll(filepath.Join(dir, "run"), 0o700))
		for file, content := range map[string]string{"a": "hello", "run/b c": "hello", "before": expand(c.before), name: expand(c.text)} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(content), 0o600))
		}
		command := fmt.Sprintf("dapple import --create --scope s%d --rse R%[1]d ", n)
		if c.inFolder {
			run(fmt.Sprintf("dapple rse add R%d --non-deterministic --protocol file://%s", n, dir))
			command += "--path-names "
		}
		if c.before != "" {
			run(command + filepath.Join(dir, "before"))
		}
		if c.flags != "--strict" {
			command += "--no-strict "
		}
		code, _ := run(command + c.flags + " " + filepath.Join(dir, name))
		results = append(results, fmt.Sprintln("exit code", code))
	}
	_, dump := run("dapple dump --meta -")
	dump = dumpedTime.ReplaceAllString(strings.ReplaceAll(dump, p.variables["dir"], "/DIR"), "TIME")
	scope := regexp.MustCompile(`"scope": ?"s(\d+)"`)
	for _, line := range slices.Sorted(strings.Lines(dump)) {
		var n int
		_, err := fmt.Sscan(scope.FindStringSubmatch(line)[1], &n)
		require.NoError(t, err)
		results[n] += line
	}
	require.Greater(t, strings.Count(dump, "\n"), len(cases), "most imports store files")
	return results
}

// Each list gives the exit code and the catalogue that it gave in the previous release, unless a reason says why not.
func TestImportsAsThePreviousRelease(t *testing.T) {
	if !testrun.Long() {
		t.Skip("it builds a release, and needs DAPPLE_LONG")
	}
	t.Parallel()
	release := PreviousProgram(t)
	program, err := today()
	require.NoError(t, err)
	cases := slices.Concat(importCases, randomImports(40))
	before, now := importAll(t, release, cases), importAll(t, program, cases)
	for n, c := range cases {
		switch {
		case c.differs == "" && before[n] != now[n]:
			t.Errorf("%+v\nthe release: %stoday: %s", c, before[n], now[n])
		case c.differs != "" && before[n] == now[n]:
			t.Errorf("%+v\nno longer differs: %s", c, now[n])
		case c.differs == nowRead && !strings.HasPrefix(now[n], "exit code 0\n{"):
			t.Errorf("%+v\nis not imported: %s", c, now[n])
		}
	}
}
