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

// readRows returns each row that has a path as "PATH SIZE CHECKSUMS", with its other readings, and the warnings and
// refusals as "LINE: TEXT" and "LINE refused: TEXT".
func readRows(text string) (rows, doubts string, err error) {
	text = strings.NewReplacer("<MD5>", md5, "<SHA>", md5+md5).Replace(text)
	err = new(Naming).ReadRows("in", strings.NewReader(text), Visitor{
		Warn: func(line int, text string) { doubts += fmt.Sprintf("%d: %s\n", line, text) },
		Row: func(r Row) error {
			if r.Refusal != nil {
				doubts += fmt.Sprintf("%d refused: %v\n", r.Line, r.Refusal)
			}
			if r.Path+r.Fallback.Path == "" {
				return nil
			}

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
		{"path,size,checksum_type,checksum\na,5,md5,<MD5>\nb,5,crc32,0cc737eb\n", "a 5 <MD5>;b 5;", `3: the column "checksum" has values`},
		{"path,size,mtime\na,5,2024-03-04\n", "a 5;", ""},
		{"path,size\na,5\nsize,path\n6,b\n", "a 5;b 6;", ""},
		{"path,type,size,algorithm,checksum\na,file,NA,md5,NA\n", "a ?;", `"type"`},
		{"Files of run 1\n\npath,size\na,5\n,\nTotal,5\n(1 row)\n", "a 5;", ""},
		{"a\t5\t<MD5>\npath\tsize\tmd5\nz\t6\t<MD5>\n", "a 5 <MD5>;z 6 <MD5>;", ""},
		{"path,size,\"a\nnote\"\na,5,\"one\ntwo\"\nb,6,\n", "a 5;b 6;", "1: the column"},

		// columns that are not understood
		{"path\tsize\thash\na\t5\t<MD5>\n", "a 5;", `1: the column "hash" is not understood`},
		{"path,size,\na,5,x\n", "a 5;", "2: column 3 has no title"},
		{"path,size,md5,checksum\na,5,<MD5>," + strings.Repeat("1", 32), "a 5 <MD5>;", "2 refused: the column \"checksum\": it contradicts"},
		{"a\t5\t<SHA>\n", "a 5;", "the third column is not a time"},
		{"a\t5\tsha-256:<SHA>\n", "a 5;", "the third column is not a time"},
		{"a|5|0|joe\n", "a 5;", "the fourth column is not"},
		{"a|5|0|0cc737eb|<MD5>\n", "a 5 0cc737eb;", "after the fourth"},

		// unusable cells
		{"path,size,md5\na,1.5 KiB,<MD5>\nb,5,1.2E+45\n", "a ? <MD5>;b 5;", `3 refused: the column "md5"`},
		{"path,size,md5\na,NA,<MD5>\nb,,\n", "a ? <MD5>;b ?;", `2: the column "size" lacks sizes`},
		{"path,size,checksum\na,5,<MD5>00000000\n", "a 5;", `2: the column "checksum" has values`},
		{"path,size,md5\na\nb c\nd,5\n", "d 5;", "4 refused: the row has 2 columns and the header 3"},
		{"path,size,md5\na,b,5,<MD5>\n", "", "2 refused: the row has 4 columns"},
		{"path,size\n\"a,5\nb,6\nc\",7\n", `"a 5;b 6;c" 7;`, "2 refused: the quotation mark"},
		{"path,size\na\xe9,5\n,5\n", "a\xe9 5;", "3: rows without a path"},
		{"a\t5\nb\tunknown\nc\t6\n", "a 5;c 6;", "2 refused: the list has no header"},
		{"a\t5\nTotal\t5\n", "a 5;Total 5;", "2 refused: the line looks like a row of totals"},
		{"v1|a|5\nv1|b|6\n", "v1|a 5;v1|b 6;", "the path contains a |"},

		// listings that need no titles
		{"a|5|0|\nb|c|6|0|\nd|7|0|\n", "a 5;b|c 6;d 7;", ""},
		{"path|size|time|hash\na|5|0|AD:0cc737eb\n", "a 5 0cc737eb;", ""},
		{"key\tsize\ta\tb\na\t5\t0\t0cc737eb\n", "a 5 0cc737eb;", ""},
		{"path\tsize\n\"a\t5\nb\"\t6\n\"c\"\t7\n d\t8\n", `"a 5;b" 6;c 7 or "c";d 8 or  d;`, ""},
		{"a\t5000\t0\t0000a7eb\n", "a 5000 0000a7eb;", ""},
		{"a\t5000\t0\t1000\n", "a 5000 00001000;", "too small"},
		{"path\tsize\ttime\tcrc32\na\t5\t0\t0cc737eb\n", "a 5;", `"crc32" has values`},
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
	} {
		_, _, err := readRows(text)
		require.ErrorContains(t, err, cause, text)
	}

	broken := errors.New("connection reset")
	long := strings.NewReader("path,size\n" + strings.Repeat("a,\"5\n", HeadLength/4))
	err := read(io.MultiReader(long, iotest.ErrReader(broken)), func(Row) {})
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
		_, rows, _ := strings.Cut(text, "\n")
		want, err := files(rows)
		if err != nil {
			return
		}
		if strings.ContainsAny(path, "\r\n\t") {
			return
		}

		found := map[string]bool{}
		require.NoError(t, read(strings.NewReader(text), func(r Row) {
			for _, reading := range append(r.Maybe, r.Path, r.Written) {
				found[strings.TrimSpace(reading)], found[ReadLocation(strings.TrimSpace(reading)).Path] = true, true
			}
		}))
		for _, e := range want {
			require.True(t, found[strings.TrimSpace(e.Path)] || !HasText(e.Path), "%q in %v", e.Path, found)
		}
	})
}
