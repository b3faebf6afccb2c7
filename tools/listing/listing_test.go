package listing

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

// file has the main fields of an Entry.
type file struct {
	Path, Adler32, MD5, SHA256                    string
	Bytes                                         uint64
	Sized, Unusable, CalledSHA256, PathIsChecksum bool
}

func read(from io.Reader, visit func(Row)) error {
	return new(Naming).ReadRows("in", from, Visitor{Warn: func(int, string) {}, Row: func(r Row) error {
		visit(r)
		return nil
	}})
}

func files(text string) (all []file, err error) {
	err = read(strings.NewReader(text), func(r Row) {
		if !r.IsDir {
			all = append(all, file{r.Path, r.Adler32, r.MD5, r.SHA256, r.Bytes, r.Sized, r.Unusable, r.CalledSHA256, r.PathIsChecksum})
		}
	})
	return all, err
}

const md5 = "d41d8cd98f00b204e9800998ecf8427e"

func TestForms(t *testing.T) {
	for want, texts := range map[file][]string{
		{Path: "/d/a b"}: {"/d/a b\n  \n/d/\n", "root://se:1094/d/a b", "srm://se/srm/managerv2?SFN=/d/a b", "path=davs://se/d/a b"},
		{Path: "d/a b"}:  {"s3://bucket/d/a b", `"bucket","d/a+b"`, `{"Path":"d/a b","Size":-1}`},
		{Path: "/d/a b", Bytes: 7, Sized: true, Adler32: "0cc737eb"}: {
			"path|size|time|checksum\n/d/a b|7|1767225600|CC737EB\r\n", "# today\n/d/a b\t7\t2026-01-01\tadler32:0cc737eb\n",
			"path=/d/a b size=7 ctime=1767225600.0 checksum=0cc737eb\npath=/d/ ndir=0", `path="/d/a b" size=7 checksumtype=adler checksum=0cc737eb`,
			`<?xml version="1.0" encoding="UTF-16"?><dump><entry-set><entry name="/d/a b"><size>7</size><checksum>AD:0cc737eb</checksum></entry></entry-set></dump>`,
			`<dump><entry name="/d/a b" size="7"><checksum name="sha1">00</checksum><checksum name="adler32">0cc737eb</checksum></entry></dump>`,
		},
		{Path: "/d/a b", Bytes: 7, Sized: true}: {
			"dr-x 2026-01-01 00:00:00        4096 /d\n-r-- 2026-01-01 00:00:00           7 /d/a b\n", "-rw-r--r-- joe users   7 2026-01-01 00:00:00 /d/a b", "/d/a b|7|0|None",
		},
		{Path: "d/a b", Bytes: 7, Sized: true}: {
			"                           PRE d/\n2026-01-01 00:00:00          7 d/a b\n\nTotal Objects: 1\n   Total Size: 7\n", "        7 d/a b",
			"        7 2026-01-01 00:00:00.000000000 d/a b", `"bucket","d%2Fa%20b","7","2026-01-01T00:00:00.000Z"`, "bucket;d/a+b;7;2026-01-01T00:00:00.000Z",
			`"b","d/a+b","v2","true","false","7"` + "\n" + `"b","d/a+b","v1","false","false","6"` + "\n" + `"b","gone","v3","true","true",""`,
		},
		{Path: "a ", MD5: md5}:         {md5 + "  a \n", strings.ToUpper(md5) + " *a \r\n", "MD5 (a ) = " + md5},
		{Path: "a\\\n", MD5: md5}:      {`\` + md5 + `  a\\\n`},
		{Path: "a", Unusable: true}:    {md5 + md5[:8] + "  a", "SHA3-256(a)= " + md5 + md5, "2026-01-01 00:00:00    1.5 KiB a", `"b","a","1,000"`},
		{Path: "a", SHA256: md5 + md5}: {md5 + md5 + "  a", md5 + md5 + "\ta", `{"Path":"a","Hashes":{"sha256":"` + md5 + md5 + `"}}`},
		{Path: "a", SHA256: md5 + md5, CalledSHA256: true}: {
			"SHA256 (a) = " + md5 + md5, "SHA2-256(a)= " + md5 + md5 + " ",
		},
		{Path: "a,b", Bytes: 7, Sized: true, MD5: md5}:           {"%%%% HASHDEEP-1.0\n%%%% size,md5,tiger,filename\n## \n7," + md5 + ",00,a,b\n"},
		{Path: md5, Bytes: 7, Sized: true, PathIsChecksum: true}: {md5 + "\t7\ta"},
		{Path: "é"}:                   {"<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?><dump><entry name=\"\xe9\"/></dump>"},
		{Path: "2024 report.txt"}:     {"2024 report.txt"},
		{Path: "[draft] {notes}.txt"}: {"[draft] {notes}.txt"},
		{Path: "d/a", Bytes: 7, Sized: true, MD5: md5}: {
			`[` + "\n" + `{"Path":"d","Size":-1,"IsDir":true},` + "\n" + `{"Path":"d/a","Name":"a","Size":7,"IsDir":false,"Hashes":{"sha1":"00","md5":"` + md5 + `"}}]`,
		},
	} {
		for _, text := range texts {
			got, err := files(text)
			require.NoError(t, err, text)
			require.Equal(t, []file{want}, got, text)
		}
	}
}

func TestOneOddNameMakesNoForm(t *testing.T) {
	got, err := files("a|1\nb\n")
	require.NoError(t, err)
	require.Equal(t, []file{{Path: "a|1"}, {Path: "b"}}, got)
}

// An incomplete listing is an error, or its last files would look lost.
func TestBrokenListings(t *testing.T) {
	for text, cause := range map[string]string{
		"a|1\nb|2\nc":                             `in:3: "c" is not a line of path|size|time|checksum`,
		`[{"Path":"a"}`:                           "breaks off",
		`[{"Path":"a"},{"Pa`:                      "object 2: the list breaks off",
		`[{"Path":"a"}][]`:                        "more after the array",
		`<dump><entry name="a"/>`:                 "not a complete listing",
		`<dump><entry name="a"><siz`:              "not a complete listing",
		`<dump><entry/></dump>`:                   "no name",
		`<?xml version="1.0" encoding="KOI8-R"?>`: "UTF-8",
	} {
		_, err := files(text)
		require.ErrorContains(t, err, cause, text)
	}
	broken := errors.New("connection reset")
	require.ErrorIs(t, read(io.MultiReader(strings.NewReader("a\n"), iotest.ErrReader(broken)), nil), broken)
}

func TestMalformedJSONDoesNotBreakOff(t *testing.T) {
	for _, text := range []string{
		`[{"path": "a.dat", "size": 5, "md5": NaN}, {"path": "b.dat", "size": 5}]`, `[{"path": "a", "size": Infinity}]`,
		`[{"path": "a"},]`, `[{"path": "a",}]`, `[{"path": "a"} {"path": "b"}]`, `{"path": "a"},` + "\n" + `{"path": "b"}`,
	} {
		_, err := files(text)
		require.ErrorContains(t, err, "not valid JSON", text)
		require.NotContains(t, err.Error(), "breaks off", text)
	}
}

func TestNamesThatBeginLikeAComment(t *testing.T) {
	for _, text := range []string{"# today\n#1 a.csv\t7\nb\t7\n", "#1 a.csv|7\nb|7\n"} {
		all, err := files(text)
		require.NoError(t, err)
		require.Equal(t, []file{{Path: "#1 a.csv", Bytes: 7, Sized: true}, {Path: "b", Bytes: 7, Sized: true}}, all)
	}
}

func TestOpenTagsAreBounded(t *testing.T) {
	for _, begin := range []string{"<dump>", `<dump><entry name="f">`} {
		err := read(strings.NewReader(begin+strings.Repeat("<a>", 1<<19)), func(Row) {})
		require.ErrorContains(t, err, "nested tags")
	}
}
