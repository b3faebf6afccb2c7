package importer

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// previewList previews a list with a file name, in which MD5SUM and SHASUM stand for the checksums of "hello". Its
// folder has that content in the files a and "b, c". A file of the outcome is its name with the kinds of its checksums.
func previewList(t *testing.T, name, text string, columns ...string) (o outcome) {
	t.Helper()
	folder, sums := t.TempDir(), hashes("hello")
	for _, name := range []string{"a", "b, c"} {
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte("hello"), 0o600))
	}
	cfg := Config{Scope: "s", RSE: "R", Columns: columns, Create: true, PathNames: true}
	cfg.Refused = func(r Refusal) { o.refused = append(o.refused, r.String()) }
	cfg.Warning = func(text string) { o.warnings = append(o.warnings, text) }
	text = strings.NewReplacer("MD5SUM", sums["md5"], "SHASUM", sums["sha256"]).Replace(text)
	_, err := Preview(t.Context(), cfg, func(f File) {
		require.EqualValues(t, 5, f.Bytes, text)
		o.files = append(o.files, f.Name+map[string]string{sums["md5"]: " md5"}[f.MD5]+map[string]string{sums["sha256"]: " sha256"}[f.SHA256])
	}, Source{Name: filepath.Join(folder, name), Reader: strings.NewReader(text)})
	require.NoError(t, err, text)
	return o
}

func TestOrdinaryListsGiveNoWarning(t *testing.T) {
	t.Parallel()
	const hashdeep = "%%%% HASHDEEP-1.0\n%%%% size,md5,sha1,sha256,filename\n## Invoked from: /srv\n## $ hashdeep -r -l .\n## \n"
	for text, want := range map[string][]string{
		"SHA2-256(a)= SHASUM\nSHA2-256(b, c)= SHASUM\n":                        {"a sha256", "b, c sha256"},
		"SHA256 (a) = SHASUM \r\nMD5(b, c)= MD5SUM\t\n":                        {"a sha256", "b, c md5"},
		"MD5SUM  a \r\nMD5SUM  b, c\r\n":                                       {"a md5", "b, c md5"},
		"MD5SUM  a \nMD5SUM  b, c\n":                                           {"a md5", "b, c md5"},
		"# made with sha256sum\nSHASUM  a\n":                                   {"a sha256"},
		"a \nb, c \n":                                                          {"a", "b, c"},
		"        5 x \n        5 y \n":                                         {"x", "y"},
		hashdeep + "5,MD5SUM,00,SHASUM,./a\n5,MD5SUM,00,SHASUM,b, c \n":        {"a md5 sha256", "b, c md5 sha256"},
		strings.ReplaceAll(hashdeep+"5,MD5SUM,00,SHASUM,a\n", "\n", "\r\n"):    {"a md5 sha256"},
		"file,bytes,sha256\na,5,SHASUM\n":                                      {"a sha256"},
		"file,name,size\nx,a,5\n":                                              {"a"},
		"file|size|time|checksum\na|5|0|MD5SUM\n":                              {"a md5"},
		`[{"file": "a", "size": "5 B", "sha256": "SHASUM"}]`:                   {"a sha256"},
		`{"name": "a", "bytes": " 5 bytes", "checksum": "sha256:SHASUM"}`:      {"a sha256"},
		"name,size,checksum,checksum_type\na,5,SHASUM,SHA-256\nb,5,MD5SUM,\n":  {"a sha256", "b md5"},
		"name,size,checksum,ChecksumType,algorithm\na,5,SHASUM,FULL,SHA256\n":  {"a sha256"},
		"name,size,checksum,content_hash,hash_type\na,5,MD5SUM,01ab,xxh3\n":    {"a md5"},
		"name,size,checksum,algorithm\na,5,MD5SUM,crc32\nb,5,MD5SUM,k-means\n": {"a md5", "b md5"},
		"name,size,checksum,hash_type\na,5,MD5SUM,perceptual\n":                {"a md5"},
		"MD5SUM\t5\t2026-01-01T10:00:00Z\n0cc737eb\t5\tMon Jan 5 10:00 CET\n":  {hashes("hello")["md5"], "0cc737eb"},
	} {
		require.Equal(t, outcome{files: want}, previewList(t, "list.txt", text), text)
	}
}

// A space that does not end its line belongs to the path, although the folder has a file without it.
func TestSpaceBeforeTheEndOfALine(t *testing.T) {
	t.Parallel()
	require.Equal(t, outcome{files: []string{"a "}}, previewList(t, "list.json", `[{"Path": "a ", "Size": 5, "IsDir": false}]`))
}

func TestChecksumsOfOtherAlgorithms(t *testing.T) {
	t.Parallel()
	const twice = "SHASUM  a\nSHASUM  b, c\n"
	for _, c := range []struct{ name, text, column, files, said string }{
		{"sums.txt", twice, "", "a sha256;b, c sha256", "does not name its algorithm.*2 items"},
		{"t.csv", "name,size,checksum\na,5,SHASUM\nb,5,SHASUM\n", "", "a sha256;b sha256", "does not name its algorithm.*2 items"},
		{"t.json", `{"name":"a","size":5,"checksum":"SHASUM"}`, "", "a sha256", "does not name its algorithm"},
		{"B2SUMS", twice, "", "a;b, c", "are not imported"},
		{"data.b3", twice, "", "a;b, c", "are not imported"},
		{"manifest-sha3256.txt", twice, "", "a;b, c", "are not imported"},
		{"SHA256SUMS", "SHA3-256(a)= SHASUM\nSHA2-512/256(b, c)= SHASUM\n", "", "a;b, c", "are not imported"},
		{"t.csv", "name,size,checksum,checksum_type\na,5,SHASUM,SM3\n", "", "", `the type of the checksum is "SM3"`},
		{"t.csv", "name,size,hash,hash_alg\na,5,MD5SUM,murmur3\n", "hash=checksum", "", "name its algorithm"},
		{"t.json", `{"name":"a","size":5,"checksum":"MD5SUM","checksum_type":"etag"}`, "checksum_type=", "", "name its algorithm"},
		{"t.csv", "name,size,checksum,checksum_type\na,5,MD5SUM,file\n", "checksum=md5", "a md5", "^$"},
		{"t.csv", "name,size,checksum,algorithm\na,5,SHASUM,BLAKE3\n", "", "", "the checksum is a BLAKE3"},
		{"t.tsv", "SHASUM\t5\trun/a\nMD5SUM\t5\t2026-01-01/b.raw\n0cc737eb\t5\t12 May.txt\n", "", "", "(?s)(the path is only a checksum.*){3}"},
	} {
		got := previewList(t, c.name, c.text, strings.Fields(c.column)...)
		require.Equal(t, c.files, strings.Join(got.files, ";"), c)
		require.Regexp(t, c.said, got.said(), c)
		require.LessOrEqual(t, len(got.warnings), 1, c)
	}
}

// psql writes such a line below a table, but a list of paths has no footer.
func TestFileNamedLikeAFooter(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "(3 rows)"), nil, 0o600))
	require.Equal(t, outcome{files: []string{"(3 rows) 0 map[]"}}, importFile(t, "(3 rows)\n", Config{Folder: folder, PathNames: true}))
}
