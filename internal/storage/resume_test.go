package storage

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"
)

// servedBothWays returns a function that finds a file of a folder by file:// and by WebDAV.
func servedBothWays(t *testing.T, folder string, change func(*http.Request)) func(name string) []Replica {
	t.Helper()
	files := &webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		change(r)
		files.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	replicas, err := OpenReplicas([]string{folder}, WebAccess{})
	require.NoError(t, err)
	t.Cleanup(replicas.Close)
	return func(name string) (all []Replica) {
		for _, base := range []string{"file://localhost" + folder, server.URL} {
			file, err := replicas.Find([]string{base + "/" + name})
			require.NoError(t, err)
			all = append(all, file)
		}
		return all
	}
}

func TestOpenAt(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "file"), []byte("0123456789"), 0o644))
	object := objectAt(t, fakeBucket(t), "/disk/file")
	require.NoError(t, object.Write(t.Context(), contentOf("0123456789", true)))
	requireFrom := func(file Replica, want int64) {
		t.Helper()
		body, start, err := OpenAt(t.Context(), file, 4)
		require.NoError(t, err)
		defer body.Close()
		rest, err := io.ReadAll(body)
		require.NoError(t, err)
		require.Equal(t, want, start)
		require.Equal(t, "0123456789"[want:], string(rest))
	}
	find := servedBothWays(t, folder, func(*http.Request) {})
	for _, file := range append(find("file"), object) {
		requireFrom(file, 4)
	}
	for _, file := range find("missing") {
		_, _, err := OpenAt(t.Context(), file, 4)
		require.ErrorIs(t, err, ErrMissing)
	}
	for _, instead := range []string{"", "bytes=2-", "bytes=99-"} {
		requireFrom(servedBothWays(t, folder, func(r *http.Request) {
			if r.Header.Get("Range") != "" {
				r.Header.Set("Range", instead)
			}
		})("file")[1], 0)
	}
}

// Only the parts of resumable writes of the named files are removed.
func TestRemoveParts(t *testing.T) {
	folder := t.TempDir()
	find := servedBothWays(t, folder, func(*http.Request) {})
	names := func() []string {
		found, _ := filepath.Glob(folder + "/*")
		return found
	}
	// leave copies the part of a write while it exists, as a kill would leave it.
	leave := func(name string, resumable bool) {
		var during []string
		c := contentOf("content", true)
		c.Resumable = resumable
		c.Open = func() (io.ReadCloser, error) {
			return io.NopCloser(io.TeeReader(strings.NewReader("content"), writeFunc(func() { during = names() }))), nil
		}
		require.NoError(t, find(name)[0].Write(t.Context(), c))
		require.NoError(t, os.Remove(filepath.Join(folder, name)))
		for _, part := range during {
			require.NoError(t, os.WriteFile(part, nil, 0o644))
		}
	}
	leave("file", false)
	leave("other", true)
	others := names()
	for way := range 2 {
		leave("file", true)
		require.Len(t, names(), 3)
		require.NoError(t, RemoveParts(t.Context(), []Replica{find("file")[way], find("missing/file")[way]}, func() {}))
		require.Equal(t, others, names())
	}

	object := objectAt(t, fakeBucket(t), "/disk/file").(*bucketReplica)
	_, err := object.coreClient().NewMultipartUpload(t.Context(), "disk", "file", minio.PutObjectOptions{})
	require.NoError(t, err)
	require.NoError(t, RemoveParts(t.Context(), []Replica{object}, func() {}))
	for upload := range object.client.ListIncompleteUploads(t.Context(), "disk", "", true) {
		require.Empty(t, upload.Key)
	}
}

type writeFunc func()

func (f writeFunc) Write(b []byte) (int, error) {
	f()
	return len(b), nil
}
