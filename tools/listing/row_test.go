package listing

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestKeysOfObjectsAreTitles(t *testing.T) {
	for _, c := range []struct{ text, rows, doubt string }{
		{`[{"path":"a","bytes":5,"sha256":"<SHA>"}, {"sha256":"<SHA>","path":"b"}]`, "a 5 <SHA>;b ? <SHA>;", ""},
		{`{"File Name":"a","size_in_bytes":"5","MD5sum":"<MD5>"}` + "\n" + `{"file":"b","Bytes":6.0}`, "a 5 <MD5>;b 6;", ""},
		{`{"Path":"a","Size":"5 B","Checksum":"adler32:cc737eb"}`, "a 5 0cc737eb;", ""},
		{`{"url":"https://h/d/a%20b","name":"a b","size":5}`, "/d/a b 5 or /d/a%20b else a b;", ""},
		{`{"pfn":null,"path":"a","size":null,"md5":null,"mtime":1767225600.5}`, "a ?;", ""},
		{`{"p\u0061th" : " a\",:{[\\" , "size" : 5}`, ` a",:{[\ 5;`, ""},
		{`{"path":"total","size":5}`, "total 5;", ""},
		{`{"name":2024,"size":5}`, "2024 5;", ""},

		// values that are not compared
		{"[\n{\"path\":\"a\"},\n{\n\"path\":\"b\",\n\"hash\":\"<MD5>\"\n}\n]", "a ?;b ?;", `3: the key "hash" is not understood`},
		{`{"path":"a","sums":{"md5":"<MD5>","size":[1,2]},"size":5}`, "a 5;", `the key "sums" is not understood`},
		{`{"path":"a","checksum":"0cc737eb","checksum_type":"crc32"}`, "a ?;", `the key "checksum" has values that are not`},
		{`{"path":"a","hashes":["<MD5>"]}`, "a ?;", `the key "hashes" is not understood`},

		// values that refuse the object
		{`{"path":"a","checksum":{"md5":"<MD5>"}}`, "a ?;", `1 refused: the key "checksum"`},
		{`{"path":"a","size":"1.5 KiB"}`, "a ?;", `1 refused: the key "size"`},
		{`{"path":"a","size":5,"size":6}`, "a 5;", "contradicts an earlier one"},
		{`{"path":"a","md5":"<MD5>","hashes":{"md5":"` + strings.Repeat("1", 32) + `"}}`, "a ? <MD5>;", "contradicts"},

		// rclone's objects, and those that resemble them
		{`{"Path":"https://h/a","Name":"a","Size":5,"IsDir":false,"New":1,"Hashes":{"md5":"<MD5>"}}`, "/a 5 <MD5>;", ""},
		{`{"Path":"a","Size":-1,"MimeType":"text/csv","ModTime":""}`, "a ?;", ""},
		{`{"path":"a","size":5,"isdir":false,"hashes":{"sha1":"00","MD5":"<MD5>"}}`, "a 5 <MD5>;", ""},
		{`{"Path":"a","Size":5,"IsDir":false,"SHA256":"<SHA>"}`, "a 5 <SHA>;", ""},
	} {
		rows, doubts, err := readRows(c.text)
		if assert.NoError(t, err, c.text) {
			assert.Equal(t, c.rows, rows, c.text)
			assert.Contains(t, doubts, c.doubt, c.text)
			assert.Equal(t, c.doubt == "", doubts == "", "%s\n%s", c.text, doubts)
		}
	}
}

func TestObjectsOfFolders(t *testing.T) {
	var folders []bool
	text := `{"path":"d","isDir":true} {"Path":"d","IsDir":true} {"name":"d/"} {"path":"f","isDir":false}`
	require.NoError(t, read(strings.NewReader(text), func(r Row) { folders = append(folders, r.IsDir) }))
	require.Equal(t, []bool{true, true, true, false}, folders)
}

// An object without a path is an error, or its files would look lost.
func TestObjectsWithoutPath(t *testing.T) {
	for _, object := range []string{`{"files":[{"path":"a"}]}`, `{"path":"","size":5}`, `{"path":["a"]}`, `{"path":null}`, `{}`, `["path","a"]`, `5`} {
		_, _, err := readRows(`[{"path":"a"},` + object + "]")
		assert.ErrorContains(t, err, "in, object 2: "+object+" has no path")
	}
}

func TestBlankLinesAreEmptyLines(t *testing.T) {
	for _, text := range []string{
		"a\nb\n", "a|5|0|0cc737eb\nb|6|0|\n", "a\t5\t0\nb\tNA\t0\nc\t6\t0\n", "<MD5>  a\n<MD5>  b\n", "path=a size=5\npath=b size=6\n",
		"        5 a\n        6 b\n", "2026-01-01 00:00:00 5 a\n", "-r-- 2026-01-01 00:00:00 5 /a\n", "\"b\",\"a\",\"5\"\n",
		"%%%% HASHDEEP-1.0\n%%%% size,md5,filename\n5,<MD5>,a\n", "path,size\na,5\nb,6\n", "path\tsize\na\t5\n", "size|path\n5|a\n",
		"[\n{\"Path\":\"a\"}\n]\n", "<?xml version=\"1.0\"?>\n<dump>\n<entry name=\"a\"/>\n</dump>\n",
	} {
		lines := strings.SplitAfter(text, "\n")
		withLine := func(at int, line string) string {
			return strings.Join(slices.Insert(slices.Clone(lines), at, strings.Repeat(line, 5)), "")
		}

		for at := range lines {
			wantRows, wantDoubts, err := readRows(withLine(at, "\n"))
			require.NoError(t, err, text)

			for _, blank := range []string{"   \n", "\t\n", " \t \t \t\r\n", strings.Repeat(" ", 40) + "\n"} {
				rows, doubts, err := readRows(withLine(at, blank))
				assert.NoError(t, err, "%q", withLine(at, blank))
				assert.Equal(t, wantRows+wantDoubts, rows+doubts, "%q", withLine(at, blank))
			}
		}
	}
}

func TestHostsOfRows(t *testing.T) {
	for text, want := range map[string]string{
		"https://joe:secret@Store.example:443/a": "store.example",
		"davs://store.example:2880/a":            "store.example:2880",
		"root://[::1]:1094//a":                   "::1",
		"s3://bucket/a":                          "bucket",
		`"bucket","a","5"`:                       "bucket",
		"pfn,path,size\n,https://h/a,5\n":        "h",
		"file:///a":                              "",
		"saved/https://h/a":                      "",
	} {
		var hosts []string
		require.NoError(t, read(strings.NewReader(text), func(r Row) { hosts = append(hosts, r.Origin) }))
		assert.Equal(t, []string{want}, hosts, text)
	}
}
