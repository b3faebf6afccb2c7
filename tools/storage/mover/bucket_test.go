package mover

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Files go into a bucket and out of it, and are deleted there.
func TestBuckets(t *testing.T) {
	testrun.Slow(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	store := s3mem.New()
	require.NoError(t, store.CreateBucket("disk"))
	server := httptest.NewServer(gofakes3.New(store).Server())
	t.Cleanup(server.Close)
	s := newSite(t)
	one := s.folder("ONE")
	s.folder("TWO")
	s.addRSE("BUCKET", strings.Replace(server.URL, "http", "s3", 1)+"/disk/rse/")
	file := s.put("ONE", one, "deep/f", strings.Repeat("content", 3<<20))
	id := s.want(file, "BUCKET")
	require.EqualValues(t, 1, s.run().Copied)
	require.NoError(t, s.DeleteReplicas(t.Context(), "ONE", []client.DIDName{file}))
	s.want(file, "TWO")
	require.EqualValues(t, 1, s.run().Copied)
	s.end(id)
	s.turnTrashOff("BUCKET")
	require.EqualValues(t, 1, s.run().Deleted)
	objects, err := store.ListBucket("disk", nil, gofakes3.ListBucketPage{})
	require.NoError(t, err)
	require.Len(t, objects.Contents, 1)
	require.Equal(t, "rse/.dapple-trash/marker", objects.Contents[0].Key)
}

// An upload to a store that takes the file and never answers ends.
func TestStalledBucket(t *testing.T) {
	testrun.Slow(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "key")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	store, gone := s3mem.New(), make(chan struct{})
	require.NoError(t, store.CreateBucket("disk"))
	answers := gofakes3.New(store).Server()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPut {
			answers.ServeHTTP(w, r)
			return
		}
		_, _ = io.Copy(io.Discard, r.Body)
		select {
		case <-gone:
		case <-r.Context().Done():
		}
	}))
	t.Cleanup(server.Close)
	t.Cleanup(func() { close(gone) })
	s := newSite(t)
	s.cfg.Stall = 3 * time.Second // a busy machine may read nothing for one
	one := s.folder("ONE")
	s.addRSE("BUCKET", strings.Replace(server.URL, "http", "s3", 1)+"/disk/rse/")
	file := s.put("ONE", one, "f", strings.Repeat("content", 3<<20))
	s.want(file, "BUCKET")
	require.EqualValues(t, 1, s.run().Failed)
	require.Contains(t, s.failure(file, "BUCKET"), "no progress for 3s")
}
