package listing

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// readRows returns each row as "PATH SIZE CHECKSUMS", with its other readings, and the doubts as "LINE: TEXT".
func readRows(text string) (rows, doubts string, err error) {
	text = strings.NewReplacer("<MD5>", md5, "<SHA>", md5+md5).Replace(text)
	err = ReadRows("in", strings.NewReader(text), Visitor{
		Doubt: func(line int, text string) { doubts += fmt.Sprintf("%d: %s\n", line, text) },
		Row: func(r Row) error {
			size := "?"
			if r.Sized {
				size = fmt.Sprint(r.Bytes)
			}
			rows += strings.TrimRight(fmt.Sprintf("%s %s %s", r.Path, size, r.Adler32+r.MD5+r.SHA256), " ")
			if r.Written != "" {
				rows += " or " + r.Written
			}
			if r.Fallback.Path != "" {
				rows += " else " + r.Fallback.Path
			}
			rows += ";"
			return nil
		},
	})
	return strings.NewReplacer(md5+md5, "<SHA>", md5, "<MD5>").Replace(rows), doubts, err
}

func TestRowsOfListings(t *testing.T) {
	for _, c := range []struct{ text, rows, doubt string }{
		// titles
		{"path\tbytes\tsha256\na\t5\t<SHA>\n", "a 5 <SHA>;", ""},
		{"MD5 Sum;File Name;Size (bytes)\r\n<MD5>;a;5.0\r\n", "a 5 <MD5>;", ""},
		{"md5\tpath\n<MD5>\ta\n", "a ? <MD5>;", ""},
		{`"","path","size","adler32"` + "\n" + `"1","a,""b""","5","0x0cc737eb"`, `a,"b" 5 0cc737eb;`, ""},
		{"#path,size,checksum\na,5,sha256:<SHA>\n", "a 5 <SHA>;", ""},
		{"name,size,path\na,5,d/a\nb,5,\n", "d/a 5 else a; 5 else b;", ""},
		{"url,size\nhttps://h/d/a%20b?sig=1,5\nroot://h//d/%20,5\n", "/d/a b 5 or /d/a%20b?sig=1;//d/%20 5;", ""},
		{"path,size,checksum_type,checksum\na,5,md5,<MD5>\nb,5,crc32,0cc737eb\n", "a 5 <MD5>;b 5;", `3: the column "checksum" has cells`},
		{"path,size,mtime\na,5,2024-03-04\n", "a 5;", ""},
		{"path,size\na,5\nsize,path\n6,b\n", "a 5;b 6;", ""},
		{"path,type,size,algorithm,checksum\na,file,NA,md5,NA\n", "a ?;", `"type"`},
		{"Files of run 1\n\npath,size\na,5\n,\nTotal,5\n(1 row)\n", " ? or Files of run 1;a 5; ? or Total; ? or (1 row);", ""},
		{"a\t5\t<MD5>\npath\tsize\tmd5\nz\t6\t<MD5>\n", "a 5 <MD5>;z 6 <MD5>;", ""},
		{"path,size,\"a\nnote\"\na,5,\"one\ntwo\"\nb,6,\n", "a 5;b 6;", "1: the column"},

		// columns that are not understood
		{"path\tsize\thash\na\t5\t<MD5>\n", "a 5;", `1: the column "hash" is not understood`},
		{"path,size,creator\na,5,joe\n", "a 5;", `2: the column "creator" has cells that are not times`},
		{"path,size,\na,5,x\n", "a 5;", "2: column 3 has no title"},
		{"path,size,md5,checksum\na,5,<MD5>," + strings.Repeat("1", 32), "a 5 <MD5>;", "contradicts"},
		{"a\t5\t<SHA>\n", "a 5;", "the third column is not a time"},
		{"a\t5\tsha-256:<SHA>\n", "a 5;", "the third column is not a time"},
		{"a|5|0|joe\n", "a 5;", "the fourth column is not"},
		{"a|5|0|0cc737eb|<MD5>\n", "a 5 0cc737eb;", "after the fourth"},

		// unusable cells
		{"path,size,md5\na,1.5 KiB,<MD5>\nb,5,1.2E+45\nc,,\n", "a ? <MD5>;b 5;c ?;", `2: the column "size" has cells`},
		{"path,size,md5\na\nb c\nd,5\n", " ? or a; ? or b c;d 5;", "only one cell"},
		{"path,size,md5\na,b,5,<MD5>\n", "a,b 5 <MD5> or a;", "separator"},
		{"size,path\n5,a,b\n", "a ? or a,b;", "more cells"},
		{"path,size\n\"a,5\nb,6\nc\",7\n", `a 5 or "a;b 6;c" 7;`, "not closed"},
		{"path,size\na\xe9,5\n,5\n", "a\xe9 5;", "3: rows without a path"},
		{"a|5|0|\nb|NA|1767225600|0cc737eb\nc|6|0|\n", "a 5;b ? 0cc737eb;c 6;", "second column"},
		{"a\t5\nb\tunknown\nc\t6\n", "a 5;b ?;c 6;", "second column"},
		{"a\t#DIV/0!\t0\nb\t5\t0\nc\t6\t0\n", "a ?;b 5;c 6;", "second column"},
		{"Our files\t\nb\t5\nc\t6\n", " ? or Our files;b 5;c 6;", "second column"},

		// listings that need no titles
		{"path|size|time|hash\na|b|5|0|AD:0cc737eb\n", "a|b 5 0cc737eb or a;", "separator"},
		{"key\tsize\ta\tb\na\t5\t0\t0cc737eb\n", "a 5 0cc737eb;", "only if they look like checksums"},
		{"path\tsize\na\t5\t1767225600\t0cc737eb\n", "a 5 0cc737eb;", ""},
		{"# path\tlength\ttime\tchecksum\n# today\n#1\t5\t0\tadler:1\nb\t6\n", " ? or # today;#1 5 00000001;b 6;", "read as the size"},
		{"path\tsize\n\"a\t5\nb\"\t6\n\"c\"\t7\n d\t8\n", `"a 5;b" 6;c 7 or "c";d 8 or  d;`, ""},
		{"a\t5000\t0\t0000a7eb\n", "a 5000 0000a7eb;", ""},
		{"a\t5000\t0\t1000\n", "a 5000 00001000;", "too small"},
		{"path\tsize\ttime\tcrc32\na\t5\t0\t0cc737eb\n", "a 5;", `"crc32" has cells`},
		{"# name, size\na,1\t5\n", "a,1 5;", ""},
		{"a\nname,size\nb\n", "a ?;name,size ?;b ?;", ""},
		{"bucket,name,size\n\"b\",\"a+b\",\"5\"\n", "a b 5;", ""},
		{`{"Path":"a","Size":5}`, "a 5;", ""},
	} {
		rows, doubts, err := readRows(c.text)
		require.NoError(t, err, c.text)
		assert.Equal(t, c.rows, rows, c.text)
		assert.Contains(t, doubts, c.doubt, c.text)
		assert.Equal(t, c.doubt == "", doubts == "", "%s\n%s", c.text, doubts)
	}
}

// An incomplete table is an error, or its other files would look lost.
func TestBrokenTables(t *testing.T) {
	for text, cause := range map[string]string{
		"path,size\na,5\nb": "in:3: the listing breaks off",
		"path\tsize\na\t5\nfind: 'd': Permission denied": "may be incomplete",
		"md5,path\n<MD5>,a\n<MD5>,\n":                    `in:3: the row has a checksum, but the column "path" is empty`,
		"Datei\tLänge\na\t5\nb\t6\n":                     "in:1:",
	} {
		_, _, err := readRows(text)
		require.ErrorContains(t, err, cause, text)
	}

	broken := errors.New("connection reset")
	long := strings.NewReader("path,size\n" + strings.Repeat("a,\"5\n", headLength/4))
	err := ReadRows("in", io.MultiReader(long, iotest.ErrReader(broken)), Visitor{Row: func(Row) error { return nil }, Doubt: func(int, string) {}})
	require.ErrorIs(t, err, broken)
}

// FuzzHeader checks that a header with the usual titles hides none of the files that a listing has without it.
func FuzzHeader(f *testing.F) {
	for _, path := range []string{"a", " a", `"a"`, `"a`, "a|b", "#a", "total", "name", "http://h/a%20b"} {
		f.Add(path, true)
		f.Add(path, false)
	}
	f.Fuzz(func(t *testing.T, path string, hasBars bool) {
		text := "path\tsize\ttime\tchecksum\nx\t1\t0\t\n" + path + "\t5\t0\t0cc737eb\ny\t1\t0\t\n"
		if hasBars {
			text = strings.ReplaceAll(text, "\t", "|")
		}
		want, err := files(text)
		if err != nil {
			return
		}
		if strings.ContainsAny(path, "\r\n\t") {
			return
		}

		found := map[string]bool{}
		require.NoError(t, ReadRows("in", strings.NewReader(text), Visitor{Doubt: func(int, string) {}, Row: func(r Row) error {
			found[strings.TrimSpace(r.Path)], found[strings.TrimSpace(r.Written)] = true, true
			return nil
		}}))
		for _, e := range want {
			require.True(t, found[strings.TrimSpace(e.Path)] || !HasText(e.Path), "%q in %v", e.Path, found)
		}
	})
}
