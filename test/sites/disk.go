package sites

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/require"
)

// disk is what a site really has. The test reads and damages it behind the back of the storage's server.
type disk interface {
	// read returns a file, and whether it exists.
	read(t testing.TB, name string) (content string, found bool)
	// write dates a file an hour back, so that other content looks like rot and not like an edit.
	write(t testing.TB, name, content string)
	remove(t testing.TB, name string)
	// names returns the names of all files of the catalogue, and of others.
	names(t testing.TB) []string
}

// folder is a disk below a folder.
type folder string

func (f folder) read(t testing.TB, name string) (string, bool) {
	content, err := os.ReadFile(filepath.Join(string(f), name))
	if errors.Is(err, fs.ErrNotExist) {
		return "", false
	}
	require.NoError(t, err)
	return string(content), true
}

// write renames the file into place, so that no mover sees it with the present time.
func (f folder) write(t testing.TB, name, content string) {
	path := filepath.Join(string(f), name)
	dir := filepath.Dir(path)
	if os.MkdirAll(dir, 0o777) == nil {
		require.NoError(t, os.Chmod(dir, 0o777)) // Apache writes as another user
	}
	temporary, earlier := filepath.Join(filepath.Dir(string(f)), "new"), time.Now().Add(-time.Hour)
	require.NoError(t, os.WriteFile(temporary, []byte(content), 0o666))
	require.NoError(t, os.Chtimes(temporary, earlier, earlier))
	require.NoError(t, os.Rename(temporary, path))
}

func (f folder) remove(t testing.TB, name string) {
	require.NoError(t, os.RemoveAll(filepath.Join(string(f), name))) // a mover may have renamed it
}

func (f folder) names(t testing.TB) (all []string) {
	require.NoError(t, filepath.WalkDir(string(f), func(path string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) { // a mover has renamed it
			return nil
		}
		if err == nil && !entry.IsDir() {
			all = append(all, strings.TrimPrefix(path, string(f)+"/"))
		}
		return err
	}))
	return all
}

// bucket is a disk in an object store.
type bucket struct{ store *s3mem.Backend }

const (
	bucketName   = "disk"
	bucketPrefix = "rse/"
)

func (b bucket) read(t testing.TB, name string) (string, bool) {
	object, err := b.store.GetObject(bucketName, bucketPrefix+name, nil)
	if gofakes3.HasErrorCode(err, gofakes3.ErrNoSuchKey) {
		return "", false
	}
	require.NoError(t, err)
	defer object.Contents.Close()
	content, err := io.ReadAll(object.Contents)
	require.NoError(t, err)
	return string(content), true
}

func (b bucket) write(t testing.TB, name, content string) {
	meta := map[string]string{"Last-Modified": time.Now().Add(-time.Hour).UTC().Format(http.TimeFormat)}
	_, err := b.store.PutObject(bucketName, bucketPrefix+name, meta, bytes.NewReader([]byte(content)), int64(len(content)), nil)
	require.NoError(t, err)
}

func (b bucket) remove(t testing.TB, name string) {
	_, err := b.store.DeleteObject(bucketName, bucketPrefix+name)
	require.NoError(t, err)
}

func (b bucket) names(t testing.TB) (all []string) {
	objects, err := b.store.ListBucket(bucketName, nil, gofakes3.ListBucketPage{})
	require.NoError(t, err)
	for _, object := range objects.Contents {
		all = append(all, strings.TrimPrefix(object.Key, bucketPrefix))
	}
	return all
}
