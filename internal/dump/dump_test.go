package dump

import (
	"encoding/base64"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/stretchr/testify/require"
)

var example = Replica{
	RSE: "ONE", Scope: "data", Name: "dir/a b", Checksum: "0cc737eb", Bytes: 7, Created: "2026-01-01 10:00:00", Path: "data/0a/1b/dir/a b",
	Updated: "2026-01-02 10:00:00", State: "A",
}

func TestReplicaLine(t *testing.T) {
	line := string(example.Append(nil))
	require.Equal(t, "ONE\tdata\tdir/a b\t0cc737eb\t7\t2026-01-01 10:00:00\tdata/0a/1b/dir/a b\t2026-01-02 10:00:00\tA\n", line)
	got, err := ParseReplica(strings.TrimSuffix(line, "\n"))
	require.NoError(t, err)
	require.Equal(t, example, got)
	old, err := ParseReplica(strings.TrimSuffix(line, "\tA\n"))
	require.NoError(t, err)
	require.Empty(t, old.State)
	longer, err := ParseReplica(strings.TrimSuffix(line, "\n") + "\t2026-02-01 00:00:00\t")
	require.NoError(t, err)
	require.Equal(t, example, longer)
	for _, wrong := range []string{"", "a\tb", strings.Replace(line, "\t7\t", "\t-7\t", 1), line + "\tmore"} {
		_, err := ParseReplica(wrong)
		require.ErrorContains(t, err, "not a line of a replica dump", "%q", wrong)
	}
	require.Equal(t, example.Created, FormatTime(time.Date(2026, 1, 1, 12, 0, 0, 0, time.FixedZone("", 7200))))
}

// files returns the names in a folder.
func files(t *testing.T, folder string) (names []string) {
	t.Helper()
	entries, err := os.ReadDir(folder)
	require.NoError(t, err)
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names
}

func readFile(t *testing.T, name string) string {
	t.Helper()
	f, err := Open(name)
	require.NoError(t, err)
	defer f.Close()
	text, err := io.ReadAll(f)
	require.NoError(t, err)
	return string(text)
}

// A file is compressed by its ending, and appears when it is complete.
func TestFiles(t *testing.T) {
	folder, text := t.TempDir(), strings.Repeat("line\n", 100_000)
	for _, name := range []string{"a", "a.gz", "a.zst"} {
		name = filepath.Join(folder, name)
		f, err := Create(name)
		require.NoError(t, err)
		_, err = io.WriteString(f, text)
		require.NoError(t, err)
		require.NoFileExists(t, name)
		require.NoError(t, f.Close())
		require.Equal(t, text, readFile(t, name))
		info, err := os.Stat(name)
		require.NoError(t, err)
		require.Equal(t, name == filepath.Join(folder, "a"), info.Size() == int64(len(text)))

		f, err = Create(name)
		require.NoError(t, err)
		f.Discard()
		require.Equal(t, text, readFile(t, name), "the older file stays")
	}
	require.Equal(t, []string{"a", "a.gz", "a.zst"}, files(t, folder))
	require.NoError(t, os.WriteFile(filepath.Join(folder, "text.gz"), []byte("text"), 0o600))
	for _, name := range []string{"none", "text.gz"} {
		_, err := Open(filepath.Join(folder, name))
		require.Error(t, err)
	}
	_, err := Create(filepath.Join(folder, "no/such"))
	require.Error(t, err)
	_, err = Create(folder)
	require.ErrorContains(t, err, "not a regular file")
}

// The content of a file counts, not only its name: a byte order mark would be a part of the first line.
func TestFilesByOtherNames(t *testing.T) {
	folder := t.TempDir()
	for _, ending := range []string{"", endingGzip, endingZstd} {
		for _, want := range []string{"", "a", "line\nline\n"} {
			packed := filepath.Join(folder, "a"+ending)
			require.NoError(t, Save(strings.NewReader("\ufeff"+want), packed))
			plain := filepath.Join(folder, "plain")
			require.NoError(t, os.Rename(packed, plain))
			require.Equal(t, want, readFile(t, plain), ending)
		}
	}
	for text, want := range map[string]string{
		"\xff\xfea\x00\n\x00": "a\n", "\xfe\xff\x00a\x00\n": "a\n", // UTF-16
		"a\rb\r": "a\nb\n", "a\r\nb\r\n": "a\r\nb\r\n", "a\rb\n": "a\rb\n",
	} {
		name := filepath.Join(folder, "other")
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
		require.Equal(t, want, readFile(t, name), "%q", text)
	}
	name := filepath.Join(folder, "table.xlsx")
	require.NoError(t, os.WriteFile(name, []byte("PK\x03\x04"), 0o600))
	f, err := Open(name)
	require.NoError(t, err)
	defer f.Close()
	for range 2 {
		_, err = io.ReadAll(f)
		require.ErrorContains(t, err, "save the table as CSV")
	}
}

// Rucio's auditor also reads bzip2. Programs that pack on several processors write one stream after the other.
func TestBzip2(t *testing.T) {
	const (
		one = "QlpoOTFBWSZTWVWXKt8AAALRgAAQAACkAAQAIAAwzQDBpVQDi7kinChIKsuVb4A="
		two = "QlpoMTFBWSZTWSd8dQwAAALRgAAQAAC0AAQAIAAwwAhhpIAXC7kinChIE746hgA="
	)
	var packed []byte
	for _, text := range []string{one, two, "QlpoORdyRThQkAAAAAA="} {
		stream, err := base64.StdEncoding.DecodeString(text)
		require.NoError(t, err)
		packed = append(packed, stream...)
	}
	name := filepath.Join(t.TempDir(), "listing")
	for content, want := range map[string]string{
		string(packed): "data/a\ndata/b\n", string(packed[len(packed)-14:]): "", "BZh91AY is a name\n": "BZh91AY is a name\n",
	} {
		require.NoError(t, os.WriteFile(name, []byte(content), 0o600))
		require.Equal(t, want, readFile(t, name))
	}
	require.NoError(t, os.WriteFile(name, packed[:20], 0o600))
	f, err := Open(name)
	require.NoError(t, err)
	defer f.Close()
	_, err = io.ReadAll(f)
	require.Error(t, err)
}

// An empty text has a frame; a file without one was cut off.
func TestEmptyFiles(t *testing.T) {
	for _, ending := range []string{endingGzip, endingZstd} {
		name := filepath.Join(t.TempDir(), "a"+ending)
		require.NoError(t, Save(strings.NewReader(""), name))
		require.Empty(t, readFile(t, name))
		for _, size := range []int64{3, 1, 0} {
			require.NoError(t, os.Truncate(name, size))
			_, err := Open(name)
			require.ErrorContains(t, err, name+": cannot unpack", "%d bytes", size)
		}
	}
}

// Each RSE gets its lines; a dump that breaks off leaves nothing.
func TestSplit(t *testing.T) {
	folder := t.TempDir()
	one, two := example, example
	two.RSE = "TWO"
	a, b := string(one.Append(nil)), string(two.Append(nil))
	broken := io.MultiReader(strings.NewReader(a), &brokenReader{})
	require.ErrorIs(t, Split(broken, filepath.Join(folder, "{rse}.tsv"), []string{"EMPTY"}), io.ErrUnexpectedEOF)
	require.Empty(t, files(t, folder))
	require.NoError(t, Split(strings.NewReader(a+b+a), filepath.Join(folder, "{rse}.tsv.gz"), []string{"EMPTY", "ONE"}))
	require.Equal(t, []string{"EMPTY.tsv.gz", "ONE.tsv.gz", "TWO.tsv.gz"}, files(t, folder))
	require.Equal(t, a+a, readFile(t, filepath.Join(folder, "ONE.tsv.gz")))
	require.Equal(t, b, readFile(t, filepath.Join(folder, "TWO.tsv.gz")))
	require.Empty(t, readFile(t, filepath.Join(folder, "EMPTY.tsv.gz")))
	require.Error(t, Split(strings.NewReader(a), filepath.Join(folder, "no/{rse}"), []string{"ONE"}))
	require.ErrorIs(t, Save(&brokenReader{}, filepath.Join(folder, "saved")), io.ErrUnexpectedEOF)
	require.NoFileExists(t, filepath.Join(folder, "saved"))
}

// A Parquet file has the same replicas.
func TestParquet(t *testing.T) {
	name, text := filepath.Join(t.TempDir(), "a.parquet"), string(example.Append(nil))
	const replicas = parquetRows + 3
	require.NoError(t, Save(strings.NewReader(strings.Repeat(text, replicas)), name))
	rows, err := parquet.ReadFile[parquetRow](name)
	require.NoError(t, err)
	require.Len(t, rows, replicas)
	last := rows[replicas-1]
	require.Equal(t, example.Updated, FormatTime(last.Updated))
	require.Equal(t, example.Created, FormatTime(last.Created))
	last.Created, last.Updated = time.Time{}, time.Time{}
	require.Equal(t, parquetRow{RSE: "ONE", Scope: "data", Name: "dir/a b", Checksum: "0cc737eb", Size: 7, Path: "data/0a/1b/dir/a b", State: "A"}, last)
	for _, wrong := range []string{"{}\n", text + "ONE", strings.ReplaceAll(text, "2026-01-01", "soon"), strings.ReplaceAll(text, "2026-01-02", "soon")} {
		require.Error(t, Save(strings.NewReader(wrong), name), wrong)
	}
}

type brokenReader struct{}

func (*brokenReader) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }
