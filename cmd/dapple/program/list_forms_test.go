package program

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/csv"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"hash/adler32"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	xlsx "github.com/dapple-catalogue/dapple/test/kit/testworkbook"
)

// listedFile is a file as a list describes it. place is its path or its URL.
type listedFile struct{ place, size, adler32, md5, sha256, name string }

// listForm is a documented form of a list.
type listForm struct {
	name string
	// fields names the fields of a listedFile that the form has besides the place.
	fields string
	// only is "import" or "check" if the other command does not read the form, or "paths" if it has no URLs.
	only  string
	write func(files []listedFile) string
}

// asLines returns the writer of a form with one line per file. %[1]s to %[6]s are the fields of a listedFile.
func asLines(head, line, tail string, quote func(string) string) func([]listedFile) string {
	return func(files []listedFile) string {
		text := head
		for _, f := range files {
			text += fmt.Sprintf(line+"\n", quote(f.place), f.size, f.adler32, f.md5, f.sha256, f.name)
		}
		return text + tail
	}
}

func asJSON(text string) string {
	quoted, _ := json.Marshal(text) // a string cannot fail
	return string(quoted)
}

func asXML(text string) string {
	var escaped strings.Builder
	_ = xml.EscapeText(&escaped, []byte(text)) // a strings.Builder does not fail
	return escaped.String()
}

func asIs(text string) string { return text }

func asRows(titles string, files []listedFile) [][]string {
	rows := [][]string{strings.Fields(titles)}
	for _, f := range files {
		rows = append(rows, []string{f.size, f.place, f.adler32, f.md5, f.sha256})
	}
	return rows
}

func asTable(titles string, separator rune) func([]listedFile) string {
	return func(files []listedFile) string {
		var text strings.Builder
		out := csv.NewWriter(&text)
		out.Comma = separator
		_ = out.WriteAll(asRows(titles, files)) // a strings.Builder does not fail
		return text.String()
	}
}

func listForms(t *testing.T) []listForm {
	t.Helper()
	const all, date = "size adler32 md5 sha256", "2026-01-01 00:00:00"
	plain := func(line string) func([]listedFile) string { return asLines("", line, "", asIs) }
	asArray := func(files []listedFile) string {
		objects := asLines("", `{"Path": %[1]s, "Name": "x", "Size": %[2]s, "IsDir": false, "Hashes": {"md5": "%[4]s"}},`, "", asJSON)(files)
		return "[\n" + strings.TrimSuffix(objects, ",\n") + "\n]\n"
	}
	asWorkbook := func(files []listedFile) string {
		return string(xlsx.Book{Sheets: []string{xlsx.Rows(asRows("size path adler32 md5 sha256", files)...)}}.Bytes(t))
	}

	return []listForm{
		{"commas", all, "", asTable("size path adler32 md5 sha256", ',')},
		{"semicolons", all, "", asTable("Bytes File checksum md5sum SHA-256", ';')},
		{"tabs", all, "", asTable("filesize URL checksum MD5 sha256", '\t')},
		{"bars", all, "", asTable("size path adler32 checksum sha256", '|')},
		{"workbook", all, "import", asWorkbook},
		{"JSON lines", all, "", asLines("", `{"path": %[1]s, "bytes": %[2]s, "adler32": "%[3]s", "md5": "%[4]s", "sha256": "%[5]s"}`, "", asJSON)},
		{"JSON objects", "size adler32", "", asLines("", "{\n\"url\": %[1]s,\n\"size\": %[2]s,\n\"checksum\": \"%[3]s\"\n}", "", asJSON)},
		{"replica dump", "size adler32", "import", asLines("", "{RSE}\t{scope}\t%[6]s\t%[3]s\t%[2]s\t\t%[1]s\t\tA", "", asIs)},
		{"bare", "", "", plain("%[1]s")},
		{"untitled bars", "size adler32", "", plain("%[1]s|%[2]s|1767225600|%[3]s")},
		{"untitled tabs", "size md5", "", plain("%[1]s\t%[2]s\t" + date + "\t%[4]s")},
		{"md5sum", "md5", "", plain("%[4]s  %[1]s")},
		{"BagIt", "sha256", "", plain("%[5]s %[1]s")},
		{"sha256sum --tag", "sha256", "", plain("SHA256 (%[1]s) = %[5]s")},
		{"openssl", "md5", "", plain("MD5(%[1]s)= %[4]s")},
		{"hashdeep", "size md5 sha256", "", asLines("%%%% HASHDEEP-1.0\n%%%% size,md5,sha256,filename\n", "%[2]s,%[4]s,%[5]s,%[1]s", "", asIs)},
		{"rclone lsjson", "size md5", "", asArray},
		{"rclone ls", "size", "", plain("%9[2]s %[1]s")},
		{"rclone lsl", "size", "", plain("%9[2]s " + date + ".000000000 %[1]s")},
		{"eos find", "size adler32", "", plain("path=%[1]s size=%[2]s checksum=%[3]s")},
		{"xrdfs", "size", "", plain("-r-- " + date + " %[2]s %[1]s")},
		{"aws s3 ls", "size", "", plain(date + " %10[2]s %[1]s")},
		{"inventory", "size", "paths", asLines("", `"bucket","%[1]s","%[2]s","2026-01-01T00:00:00.000Z"`, "", url.QueryEscape)},
		{"SynCat", "size adler32", "check", asLines("<dump>\n", `<entry name="%[1]s"><size>%[2]s</size><checksum>AD:%[3]s</checksum></entry>`, "</dump>\n", asXML)},
	}
}

// writeAwkwardFiles fills a folder with files whose names have the characters that mean something in some form.
func writeAwkwardFiles(t *testing.T, random *rand.Rand, folder string) (files []listedFile) {
	t.Helper()
	pieces := []string{" ", "é", "日", "+", "%", "%20", "%25", "#", "?", "&", ",", ";", "(", ")", "'", `"`, "=", ":", "*", `\`, "<", "x/x"}
	paths := []string{"raw/day 1.csv", "raw/day%201.csv", "raw/a|b.csv", "top.txt"}
	for n, piece := range pieces {
		paths = append(paths, fmt.Sprint("run/f", n, piece, pieces[random.IntN(len(pieces))], pieces[random.IntN(len(pieces))], ".dat"))
	}
	random.Shuffle(len(paths), func(a, b int) { paths[a], paths[b] = paths[b], paths[a] })

	for n, path := range paths {
		content := []byte(strings.Repeat(path, 20+n))
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(folder, path)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(folder, path), content, 0o600))
		files = append(files, listedFile{
			path, fmt.Sprint(len(content)), fmt.Sprintf("%08x", adler32.Checksum(content)), fmt.Sprintf("%x", md5.Sum(content)), fmt.Sprintf("%x", sha256.Sum256(content)), path,
		})
	}
	return files
}

func (f *listedFile) field(name string) *string {
	return map[string]*string{"place": &f.place, "size": &f.size, "adler32": &f.adler32, "md5": &f.md5, "sha256": &f.sha256}[name]
}

// One list gives the same catalogue in every form, as paths and as URLs, and a check finds exactly what was altered.
func TestEveryFormOfAListMeansTheSame(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s, folder, random := listSite{t, asRoot(t)}, t.TempDir(), rand.New(rand.NewPCG(157, 1))
	files := writeAwkwardFiles(t, random, folder)

	var want []string
	for _, f := range files {
		want = append(want, fmt.Sprintf("%s at %[1]s: %s", f.place, f.size))
	}
	slices.Sort(want)

	count := 0
	for _, form := range listForms(t) {
		for _, asURLs := range []bool{false, true} {
			if asURLs && form.only == "paths" {
				continue
			}

			count++
			rse, listed := fmt.Sprint("R", count), slices.Clone(files)
			s.do(0, "rse", "add", rse, "--non-deterministic", "--protocol", fmt.Sprintf("https://h%d.example:443/disk", count))
			for n := 0; asURLs && n < len(listed); n++ {
				host := fmt.Sprintf([]string{"https://h%d.example", "HTTPS://H%d.Example:443"}[random.IntN(2)], count)
				listed[n].place = host + escapeAtRandom(random, "/disk/"+listed[n].place) + []string{"", "?X-Amz-Signature=0"}[random.IntN(2)]
			}

			text := strings.NewReplacer("{RSE}", rse, "{scope}", strings.ToLower(rse)).Replace(form.write(listed))
			imported := text
			if form.only == "check" {
				imported = asTable("size path adler32 md5 sha256", ',')(listed)
			}
			s.do(0, "import", "--create", "--path-names", "--scope", strings.ToLower(rse), "--rse", rse, "--folder", folder, writeFile(t, imported))
			require.Equal(t, want, s.replicas(rse), "%s\n%s", form.name, text)

			// The list of all fields agrees with what the form has stored.
			dumped := s.writeDump(rse)
			stored := s.checkAgainst(0, rse, dumped, asTable("size path adler32 md5 sha256", ',')(files))
			assert.EqualValues(t, len(files), stored.Listed, form.name)
			if form.only != "import" {
				s.checkForm(rse, dumped, form, listed, random)
			}
		}
	}
}

// checkForm checks a list as it is, and with one altered value of each field.
func (s listSite) checkForm(rse, dumped string, form listForm, listed []listedFile, random *rand.Rand) {
	s.Helper()
	unchanged := s.checkAgainst(0, rse, dumped, form.write(listed))
	assert.Empty(s, unchanged.Warnings, form.name)
	assert.EqualValues(s, len(listed), unchanged.Listed, form.name)

	for field := range strings.FieldsSeq("place " + form.fields) {
		altered, want := slices.Clone(listed), [3]int64{0, 0, 1}
		value := altered[random.IntN(len(altered))].field(field)
		switch {
		case field == "place":
			path, _, _ := strings.Cut(*value, "?X-Amz")
			*value, want = path+".old", [3]int64{1, 1, 0}
		case strings.HasSuffix(*value, "1"):
			*value = (*value)[:len(*value)-1] + "2"
		default:
			*value = (*value)[:len(*value)-1] + "1"
		}

		result := s.checkAgainst(cli.ExitFindings, rse, dumped, form.write(altered))
		assert.Equal(s, want, result.findings(), "%s with the %s %s", form.name, field, *value)
	}
}
