package storage

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/require"
)

// places returns one of each kind, both empty.
func places(t *testing.T) map[string]Place {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", "user")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	store := s3mem.New()
	require.NoError(t, store.CreateBucket("bucket"))
	server := httptest.NewServer(gofakes3.New(store).Server())
	t.Cleanup(server.Close)
	all := map[string]Place{}
	for name, location := range map[string]string{
		"folder": t.TempDir(), "bucket": "s3://bucket", "prefix": "s3://bucket/pre/fix/",
	} {
		place, err := Open(location, S3{Endpoint: server.URL, Region: "eu", part: 5 << 20})
		require.NoError(t, err)
		all[name] = place
	}
	return all
}

func text(s string) func(io.Writer) error {
	return func(w io.Writer) error { _, err := io.WriteString(w, s); return err }
}

func read(t *testing.T, p Place, name string) string {
	t.Helper()
	file, err := p.Open(t.Context(), name)
	require.NoError(t, err)
	defer file.Close()
	b, err := io.ReadAll(file)
	require.NoError(t, err)
	return string(b)
}

// Backups do not go to the node's own disk if the share of their folder is gone.
func TestMissingFolderIsNotMade(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "a")
	require.ErrorContains(t, backupFolder(missing).Put(t.Context(), "x", text("")), missing+" does not exist")
	require.NoDirExists(t, missing)
}

func TestPlaces(t *testing.T) {
	for kind, p := range places(t) {
		t.Run(kind, func(t *testing.T) {
			ctx := t.Context()
			names, err := p.List(ctx)
			require.NoError(t, err)
			require.Empty(t, names)
			long := strings.Repeat("0123456789abcdef", 400<<10) // more than one part
			require.NoError(t, p.Put(ctx, "a.backup", text(long)))
			require.True(t, read(t, p, "a.backup") == long)

			broken := errors.New("broken")
			half := func(w io.Writer) error { return errors.Join(text(long)(w), broken) }
			require.ErrorIs(t, p.Put(ctx, "a.backup", half), broken)
			require.ErrorIs(t, p.Put(ctx, "b.backup", half), broken)
			// A connection that breaks off ends with an error that libraries take for a normal end.
			for _, end := range []error{io.ErrUnexpectedEOF, io.EOF} {
				early := func(w io.Writer) error { _, _ = io.WriteString(w, "half"); return end }
				require.ErrorIs(t, p.Put(ctx, "a.backup", early), end)
			}
			require.True(t, read(t, p, "a.backup") == long, "what was there stays")
			names, err = p.List(ctx)
			require.NoError(t, err)
			require.Equal(t, []string{"a.backup"}, names)

			require.NoError(t, p.Put(ctx, "a.backup", text("short")))
			require.Equal(t, "short", read(t, p, "a.backup"))
			place, name := Split(p.Locate("a.backup"))
			require.Equal(t, "a.backup", name)
			require.Equal(t, strings.TrimSuffix(p.Locate(""), "/"), strings.TrimSuffix(place, "/"))
			require.NoError(t, p.Delete(ctx, "a.backup"))
			missing, err := p.Open(ctx, "a.backup")
			require.ErrorIs(t, err, fs.ErrNotExist)
			require.Nil(t, missing, "the caller would not close it")

			ended, cancel := context.WithCancel(ctx)
			cancel()
			require.ErrorIs(t, p.Put(ended, "a.backup", text("x")), context.Canceled)
		})
	}
}

// An error names the object and the store.
func TestBucketErrors(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "user")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	server := httptest.NewServer(gofakes3.New(s3mem.New()).Server())
	defer server.Close()
	p, err := Open("s3://none/x", S3{Endpoint: server.URL, Region: "eu"})
	require.NoError(t, err)
	require.ErrorContains(t, p.Put(t.Context(), "a.backup", text("x")), "s3://none/x/a.backup at "+server.URL)
	_, err = p.List(t.Context())
	require.ErrorContains(t, err, "s3://none/x/ at "+server.URL)
	_, err = Open("s3:///x", S3{})
	require.ErrorContains(t, err, "names no bucket")
	_, err = Open("s3://b", S3{Endpoint: "s3.example.org"})
	require.ErrorContains(t, err, "s3-endpoint")
}

func TestSplit(t *testing.T) {
	dir := t.TempDir()
	for location, want := range map[string][2]string{
		dir:                 {dir, ""},
		dir + "/new/":       {dir + "/new/", ""},
		dir + "/f":          {dir, "f"},
		"f":                 {".", "f"},
		"s3://b/p":          {"s3://b/p", ""},
		"s3://b/p/x.backup": {"s3://b/p", "x.backup"},
		"s3://b/x.backup":   {"s3://b", "x.backup"},
		"s3://b.backup":     {"s3://b.backup", ""},
	} {
		place, name := Split(location)
		require.Equal(t, want, [2]string{place, name}, location)
	}
}

// Temporary files of killed processes are removed once no process can still be writing to them.
func TestStaleFilesAreRemoved(t *testing.T) {
	p := backupFolder(t.TempDir())
	old, young, part := p.Locate(".a.backup.1.tmp"), p.Locate(".b.backup.1.tmp"), p.Locate(".dapple-01234567-1-2.log.1.tmp")
	for _, path := range []string{old, young, part} {
		require.NoError(t, os.WriteFile(path, nil, 0o600))
	}
	past := time.Now().Add(-2 * staleAfter)
	require.NoError(t, os.Chtimes(old, past, past))
	require.NoError(t, os.Chtimes(part, past, past))
	require.NoError(t, p.Put(t.Context(), "c.backup", text("x")))
	require.NoFileExists(t, old)
	require.NoFileExists(t, part)
	require.FileExists(t, young)
	info, err := os.Stat(p.Locate("c.backup"))
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode().Perm())
}

// Amazon refuses a part without a checksum in a bucket with Object Lock.
func TestBackupToALockedBucket(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "user")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	store := s3mem.New()
	require.NoError(t, store.CreateBucket("bucket"))
	handler := gofakes3.New(store).Server()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPut && r.Header.Get("Content-MD5") == "" {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		handler.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	place, err := Open("s3://bucket", S3{Endpoint: server.URL, Region: "eu", part: 5 << 20})
	require.NoError(t, err)
	require.NoError(t, place.Put(t.Context(), "a.backup", text("content")))
	require.Equal(t, "content", read(t, place, "a.backup"))
}
