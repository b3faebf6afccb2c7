package storagecheck

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

func TestListingStorage(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(folder, "f"), nil, 0o600))

	web := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		stranger := r.Header.Get("Authorization") != "Bearer secret"
		if stranger {
			w.WriteHeader(http.StatusForbidden)
		}
		return stranger
	}})
	web.Put("/d/f", "")

	objects := s3mem.New()
	require.NoError(t, objects.CreateBucket("bucket"))
	for _, name := range []string{"d/f", "dd/other"} {
		_, err := objects.PutObject("bucket", name, nil, strings.NewReader(""), 0, nil)
		require.NoError(t, err)
	}
	store := httptest.NewServer(gofakes3.New(objects).Server())
	defer store.Close()
	access := Access{Token: "secret", S3: func() (*minio.Client, error) {
		return minio.New(strings.TrimPrefix(store.URL, "http://"), &minio.Options{Region: "eu"})
	}}

	for _, location := range []string{"file://" + folder, web.URL + "/d", "s3://bucket/d/"} {
		var list Listing
		list, err := ListingStorage(location, access)
		require.NoError(t, err)
		var paths []string
		require.NoError(t, list(t.Context(), func(f File) error { paths = append(paths, f.Path); return nil }))
		require.Equal(t, []string{"f"}, paths, location)
	}
	access.S3 = func() (*minio.Client, error) { return nil, errors.New("no keys") }
	for _, location := range []string{"ftp://host/d", "s3://bucket"} {
		_, err := ListingStorage(location, access)
		require.ErrorIs(t, err, ErrConfig)
	}
}
