package storage

import (
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"
)

// storedFiles lists the files that every storage of these tests has in its folder "disk".
var storedFiles = []string{"data/0a/1b/a b.root", "data/c%20+d", "data/ü/x", "top"}

// changing is a folder whose files have just changed: their ETags are weak.
type changing struct{ webdav.Dir }

func (d changing) OpenFile(ctx context.Context, name string, flag int, perm os.FileMode) (webdav.File, error) {
	file, err := d.Dir.OpenFile(ctx, name, flag, perm)
	return changingFile{file}, err
}

type changingFile struct{ webdav.File }

func (f changingFile) Stat() (os.FileInfo, error) {
	info, err := f.File.Stat()
	return weak{info}, err
}

type weak struct{ os.FileInfo }

func (weak) ETag(context.Context) (string, error) { return `W/"1"`, nil }

// servedFolder makes the files in a folder, and serves it.
func servedFolder(t *testing.T) (folder string, server *httptest.Server) {
	t.Helper()
	folder = t.TempDir()
	for _, name := range append([]string{"../other"}, storedFiles...) {
		name = filepath.Join(folder, "disk", name)
		require.NoError(t, os.MkdirAll(filepath.Dir(name), 0o700))
		require.NoError(t, os.WriteFile(name, nil, 0o600))
	}
	require.NoError(t, os.Mkdir(filepath.Join(folder, "disk", "empty"), 0o700))
	dav := &webdav.Handler{FileSystem: changing{webdav.Dir(folder)}, LockSystem: webdav.NewMemLS()}
	server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer token" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		dav.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return folder, server
}

// fakeBucket has the files below rse/ in the bucket "disk", and more objects.
func fakeBucket(t *testing.T, more ...string) S3 {
	t.Helper()
	t.Setenv("AWS_ACCESS_KEY_ID", "user")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	store := s3mem.New()
	require.NoError(t, store.CreateBucket("disk"))
	server := httptest.NewServer(gofakes3.New(store).Server())
	t.Cleanup(server.Close)
	access := S3{Endpoint: server.URL, Region: "eu"}
	b, err := access.openBucket("disk", "")
	require.NoError(t, err)
	names := append(more, "other", "rse/folder/")
	for _, name := range storedFiles {
		names = append(names, "rse/"+name)
	}
	for _, name := range names {
		_, err := b.client.PutObject(t.Context(), b.name, name, http.NoBody, 0, objectOptions(false))
		require.NoError(t, err)
	}
	return access
}

func TestListings(t *testing.T) {
	folder, server := servedFolder(t)
	access := Access{Web: WebAccess{Token: forAll("token")}, S3: fakeBucket(t)}
	for name, location := range map[string]string{
		"folder": "file://" + folder + "/disk", "WebDAV": server.URL + "/disk", "dav": strings.Replace(server.URL, "http:", "dav:", 1) + "/disk/",
		"bucket": "s3://disk/rse",
	} {
		t.Run(name, func(t *testing.T) {
			tree, err := OpenTree(location, access)
			require.NoError(t, err)
			var got []string
			require.NoError(t, tree.List(t.Context(), func(f File) error {
				got = append(got, f.Path)
				require.WithinDuration(t, time.Now(), f.Modified, time.Hour)
				return nil
			}))
			slices.Sort(got)
			require.Equal(t, storedFiles, got)

			for path, want := range map[string]bool{"": true, "data/c%20+d": true, "data/c +d": false, "none": false, "none/none": false} {
				there, err := tree.Exists(t.Context(), path)
				require.NoError(t, err)
				require.Equal(t, want, there, path)
			}

			stop := errors.New("stop")
			require.ErrorIs(t, tree.List(t.Context(), func(File) error { return stop }), stop)
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			require.Error(t, tree.List(ctx, func(File) error { return nil }))
		})
	}
}

// A key with two slashes is below the prefix, too.
func TestBucketWithTwoSlashes(t *testing.T) {
	tree, err := OpenTree("s3://disk/two", Access{S3: fakeBucket(t, "two//store//a")})
	require.NoError(t, err)
	require.NoError(t, tree.List(t.Context(), func(f File) error {
		require.Equal(t, ".//store//a", f.Path)
		return nil
	}))
}

// S3 answers alike for an object and for its bucket if they are missing. A bucket that is gone proves nothing.
func TestMissingBucketIsNoProof(t *testing.T) {
	tree, err := OpenTree("s3://none/rse", Access{S3: fakeBucket(t)})
	require.NoError(t, err)
	_, err = tree.Exists(t.Context(), "a")
	require.ErrorContains(t, err, "s3://none/rse/a")
}

// A storage that cannot be listed yields an error, never an empty listing.
func TestListingsThatFail(t *testing.T) {
	folder, server := servedFolder(t)
	access := Access{S3: fakeBucket(t)}
	for name, location := range map[string]string{
		"no folder": "file://" + folder + "/none", "no token": server.URL + "/disk", "no bucket": "s3://none/rse",
	} {
		t.Run(name, func(t *testing.T) {
			tree, err := OpenTree(location, access)
			require.NoError(t, err)
			require.Error(t, tree.List(t.Context(), func(File) error { return nil }))
		})
	}
	access.Web.Token = forAll("token")
	tree, err := OpenTree(server.URL+"/none", access)
	require.NoError(t, err)
	require.ErrorContains(t, tree.List(t.Context(), func(File) error { return nil }), "404")
	for _, location := range []string{"/disk", "file://disk", "file://disk/rse", "file:disk", "file://", "root://host/disk", "s3:///rse", "%"} {
		_, err := OpenTree(location, access)
		require.Error(t, err, location)
	}
}

// A folder that a WebDAV server does not find may have been deleted in the meantime, unless it is
// still listed or the server names it in a way that it does not recognize itself.
func TestWebFoldersThatAreNotFound(t *testing.T) {
	folder, _ := servedFolder(t)
	for name, c := range map[string]struct {
		prefix, hidden string
		remove         bool
		want           string
	}{
		"deleted":      {"", "/disk/data", true, ""},
		"hidden":       {"", "/disk/data", false, "its parent has it"},
		"other prefix": {"/proxy", "", false, "not below /proxy/disk/"},
	} {
		t.Run(name, func(t *testing.T) {
			dav := &webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()}
			server := httptest.NewServer(http.StripPrefix(c.prefix, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if c.hidden == "" || strings.TrimSuffix(r.URL.Path, "/") != c.hidden {
					dav.ServeHTTP(w, r)
					return
				}
				if c.remove {
					assert.NoError(t, os.Rename(folder+c.hidden, folder+"/moved"))
				}
				w.WriteHeader(http.StatusNotFound)
			})))
			defer server.Close()
			tree, err := OpenTree(server.URL+c.prefix+"/disk", Access{})
			require.NoError(t, err)
			err = tree.List(t.Context(), func(File) error { return nil })
			if c.remove {
				require.NoError(t, err)
				require.NoError(t, os.Rename(folder+"/moved", folder+c.hidden))
				return
			}
			require.ErrorContains(t, err, c.want)
		})
	}
}

type brokenTransport struct{ err error }

func (b brokenTransport) RoundTrip(*http.Request) (*http.Response, error) { return nil, b.err }

// Only the answer of the store proves that a file is missing, not a failure on the way to it.
func TestBucketOutOfReach(t *testing.T) {
	client, err := minio.New("s3.example.org", &minio.Options{
		Region: "eu", MaxRetries: 1, Transport: brokenTransport{&fs.PathError{Op: "open", Path: "ca.pem", Err: fs.ErrNotExist}},
	})
	require.NoError(t, err)
	there, err := (&bucket{client: client, name: "disk"}).exists(t.Context(), "file")
	require.ErrorIs(t, err, fs.ErrNotExist)
	require.False(t, there)
}
