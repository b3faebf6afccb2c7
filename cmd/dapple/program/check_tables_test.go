package program

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/tools/storage/storagecheck"
)

// tableSite is a cluster into which tables are imported, each at an RSE and in a scope of its own.
type tableSite struct {
	*testing.T
	do    func(code int, args ...string) (stdout, stderr string)
	count int
	dump  string
}

func (s *tableSite) rse() string { return fmt.Sprint("R", s.count) }

func (s *tableSite) importTable(text string) {
	s.Helper()
	s.count++
	s.do(0, "rse", "add", s.rse(), "--non-deterministic", "--protocol", fmt.Sprintf("https://h%d.example:443/disk", s.count))
	s.do(0, "import", "--create", "--path-names", "--scope", fmt.Sprint("s", s.count), "--rse", s.rse(), writeFile(s.T, text))
	dumped, _ := s.do(0, "dump", "--rse", s.rse(), "-")
	s.dump = writeFile(s.T, dumped)
}

// check compares a listing with the latest import.
func (s *tableSite) check(code int, text string, flags ...string) (result checkResult) {
	s.Helper()
	stdout, _ := s.do(code, append([]string{
		"check", "--rse", s.rse(), "--json", "--fail-on-findings", "--output", filepath.Join(s.TempDir(), "out"),
		"--before-dump", s.dump, "--after-dump", s.dump, "--storage-dump", writeFile(s.T, text),
	}, flags...)...)
	require.NoError(s, json.Unmarshal([]byte(stdout), &result))
	return result
}

// checkResult is what these tests read of dapple check --json.
type checkResult struct {
	storagecheck.Summary
	Warnings []string
}

func (r *checkResult) findings() [3]int64 { return [3]int64{r.Lost, r.Dark, r.Differing} }

func TestCheckComparesAManifest(t *testing.T) {
	t.Parallel()
	s := &tableSite{T: t, do: asRoot(t)}
	then, now := strings.Repeat("d9", 32), strings.Repeat("07", 32)
	manifest := "path\tbytes\tsha256\nraw/first.csv\t5\t" + strings.Repeat("a7", 32) + "\nraw/other.csv\t5\t" + then + "\n"
	s.importTable(manifest)

	require.Empty(t, s.check(0, manifest).Warnings)
	require.Equal(t, []string{"differs: s1:raw/other.csv: its SHA-256 is " + now + " in the listing and " + then + " in the catalogue"},
		s.check(cli.ExitFindings, strings.Replace(manifest, then, now, 1)).Warnings)

	for row, code := range map[string]int{"\tNA\t" + then: 0, "\t5\t1.2E+45": 0, "\t\t": 0, "\tfive\t" + then: exitFailure, "": exitFailure} {
		result := s.check(code, strings.Replace(manifest, "\t5\t"+then, row, 1))
		require.Zero(t, result.findings(), row)
		require.NotEmpty(t, result.Warnings, row)
	}

	_, rows, _ := strings.Cut(manifest, "\n")
	require.Contains(t, strings.Join(s.check(0, rows, "--no-strict").Warnings, "\n"), "the third column is not a time")
	require.Contains(t, strings.Join(s.check(0, "path\tbytes\tblake\n"+rows).Warnings, "\n"), `the column "blake" is not understood`)
}

func TestCheckChoosesAmongReadingsOfPaths(t *testing.T) {
	t.Parallel()
	s := &tableSite{T: t, do: asRoot(t)}
	s.importTable("path,size\n\" a\",1\n\"\"\"b\"\"\",1\n./total,1\nc%20d,1\ne,1\n")

	rows := " a\t1\n\"b\"\t1\ntotal\t1\nhttps://h1.example/disk/c%20d\t1\ne\t1\n"
	require.EqualValues(t, 5, s.check(0, "path\tsize\n"+rows).Listed)
	require.EqualValues(t, 5, s.check(0, "name\tsize\turl\n"+strings.ReplaceAll(rows, "\n", "\thttps://mirror/1\n")).Listed)
	s.check(0, "name,size,url\n\" a\",1,\n\"\"\"b\"\"\",1,\n./total,1,https://h/\nc%20d,1,https://h/1\ne,1,https://h/disk/e\n")

	moved := s.check(cli.ExitFindings, "name,size,path\ntotal,1,./total\ne,1,moved/e\n")
	require.Equal(t, [3]int64{4, 1, 0}, moved.findings())
}

// respeltTable writes the same files in one of the ways in which people have them.
type respeltTable struct {
	titles    []string
	rows      [][]string
	order     []int
	separator rune
	quotesAll bool
	preamble  string
	lineBreak string
}

// The first column with checksums in a respeltTable.
const firstChecksum = 2

func newRespeltTable(random *rand.Rand, host string) *respeltTable {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	table := &respeltTable{
		titles:    []string{pick("path", "Path", "file", "url"), pick("size", "Bytes", "file_size", "Size in bytes")},
		separator: rune(pick(",", ";", "\t", "|")[0]), quotesAll: random.IntN(4) == 0,
		preamble: pick("", "", "\ufeff", "Files of run 1\n\n", "# exported\n"), lineBreak: pick("\n", "\r\n"),
	}
	digits := map[string]int{"adler32": 8, "MD5 sum": 32, "md5": 32, "SHA-256": 64, "sha256sum": 64, "Checksum": []int{8, 32, 64}[random.IntN(3)]}
	table.titles = append(table.titles, strings.Split(pick("adler32", "MD5 sum", "SHA-256", "Checksum", "md5,sha256sum", "adler32,md5,SHA-256"), ",")...)
	table.order = random.Perm(len(table.titles))

	for n, path := range []string{"raw/a.csv", "raw/day 1.csv", "raw/a,b;c|d.csv", "raw/é.csv"} {
		if table.titles[0] == "url" {
			path = host + strings.ReplaceAll(path, " ", "%20")
		}
		row := []string{path, fmt.Sprintf(pick("%d", "%d.0", "%d B"), 1000+n)}
		for _, title := range table.titles[firstChecksum:] {
			row = append(row, strings.Repeat(fmt.Sprintf(pick("%08x", "%08X"), 0xa0000000|random.Uint32()), digits[title]/8))
		}
		table.rows = append(table.rows, row)
	}
	return table
}

func (r *respeltTable) String() string {
	var text strings.Builder
	out := csv.NewWriter(&text)
	out.Comma = r.separator
	for _, row := range append([][]string{r.titles}, r.rows...) {
		cells := make([]string, len(row))
		for n, column := range r.order {
			cells[n] = row[column]
		}
		if r.quotesAll {
			fmt.Fprintf(&text, "\"%s\"\n", strings.Join(cells, `"`+string(r.separator)+`"`))
			continue
		}
		_ = out.Write(cells) // a strings.Builder does not fail
		out.Flush()
	}
	return strings.ReplaceAll(r.preamble+text.String(), "\n", r.lineBreak)
}

func TestImportAndCheckReadTheSameTables(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s := &tableSite{T: t, do: asRoot(t)}
	random := rand.New(rand.NewPCG(1, 2))
	for range 30 {
		table := newRespeltTable(random, fmt.Sprintf("https://h%d.example:443/disk/", s.count+1))
		t.Log(table)
		s.importTable(table.String())

		unchanged := s.check(0, table.String())
		require.Empty(t, unchanged.Warnings)
		require.EqualValues(t, len(table.rows), unchanged.Listed)

		for column := firstChecksum; column < len(table.titles); column++ {
			n := random.IntN(len(table.rows))
			right := slices.Clone(table.rows[n])
			table.rows[n][column] = "1" + right[column][1:]
			altered := s.check(cli.ExitFindings, table.String())
			require.Equal(t, [3]int64{0, 0, 1}, altered.findings())
			require.Contains(t, altered.Warnings[0], strings.ToLower(table.rows[n][column]))
			table.rows[n] = right
		}
	}
}
