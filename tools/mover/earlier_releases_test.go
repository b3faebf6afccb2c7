package mover

import (
	"bytes"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// Below feature level 10, a job says neither that the replica was bad nor what the trash does.
func TestBadReplicaOfAnotherSizeAtAnOldNode(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	address, err := url.Parse(s.urls[0])
	require.NoError(t, err)
	forward := testproxy.To(address)
	forward.ModifyResponse = func(r *http.Response) error {
		if r.Request.URL.Path != "/deletions/lease" {
			return nil
		}
		body, err := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(regexp.MustCompile(`"(trash|unproven|lost|purge|path)":`).ReplaceAllFunc(body, func(key []byte) []byte {
			return append([]byte(`"x`), key[2:]...)
		})))
		return err
	}
	s.cfg.Client = newProxiedClient(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set("Accept-Encoding", "identity")
		forward.ServeHTTP(w, r)
	}))
	one, two := s.folder("ONE"), s.folder("TWO")
	for _, name := range []string{"bad", "edited"} {
		s.want(s.put("TWO", two, name, "content"), "TWO")
		s.put("ONE", one, name, "content")
		overwrite(t, filepath.Join(one, "data", name), "cut", -time.Hour)
	}
	s.declareBad("ONE", clientName("bad"))
	s.giveUp("ONE", clientName("edited"))
	done := s.run()
	require.NoFileExists(t, filepath.Join(one, "data", "bad"))
	requireText(t, "cut", one, "data", "edited")
	require.Equal(t, [2]int64{1, 1}, [2]int64{done.Deleted, done.Failed})
}

// At feature level 10, no marker shows that the disk of the other copy was emptied.
func TestEvictionUsesTheTrashBeforeMarkersExist(t *testing.T) {
	t.Parallel()
	s := newSite(t, func(c *node.Config) { c.FeatureLevel = new(uint64(kv.Level10)) })
	cache, archive := s.folder("CACHE"), s.folder("ARCHIVE")
	file := s.put("CACHE", cache, "f", "content")
	ids, err := s.AddRules(t.Context(), []client.DIDName{file}, client.NewRule{Copies: 1, RSEExpression: "CACHE"})
	require.NoError(t, err)
	s.want(file, "ARCHIVE")
	require.EqualValues(t, 1, s.run().Copied)
	require.NoError(t, os.RemoveAll(filepath.Join(archive, "data")))

	require.NoError(t, s.SetRSEAttribute(t.Context(), "CACHE", "greedyDeletion", true))
	s.end(ids[0])
	require.Eventually(t, func() bool { return s.run().Deleted == 1 }, time.Minute, 10*time.Millisecond)

	// The eviction of a file that is not wanted relies on no other copy, so it frees its space at once.
	ids, err = s.AddRules(t.Context(), []client.DIDName{s.put("CACHE", cache, "scratch", "content")}, client.NewRule{Copies: 1, RSEExpression: "CACHE"})
	require.NoError(t, err)
	s.end(ids[0])
	require.Eventually(t, func() bool { return s.run().Deleted == 1 }, time.Minute, 10*time.Millisecond)
	require.NoFileExists(t, filepath.Join(cache, "data", "scratch"))
	s.run()
	entries := s.trash()
	require.Len(t, entries, 1)
	requireText(t, "content", cache, entries[0].TrashPath)
}

func TestBrokenLinkIsDeleted(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	link := func(name, to string) string {
		path := filepath.Join(one, "data", name)
		require.NoError(t, os.RemoveAll(path))
		require.NoError(t, os.Symlink(to, path))
		return path
	}
	for _, name := range []string{"relative", "absolute", "unmounted/f"} {
		s.giveUp("ONE", s.put("ONE", one, name, "content"))
	}
	relative, absolute, folder := link("relative", "gone"), link("absolute", filepath.Join(t.TempDir(), "gone")), link("unmounted", "gone")
	done := s.run()
	require.Equal(t, [2]int64{2, 1}, [2]int64{done.Deleted, done.Failed})
	require.NoFileExists(t, relative)
	require.NoFileExists(t, absolute)
	require.FileExists(t, folder, "the disk behind a broken link to a folder may come back")
}

func TestTokenAndHTTPOfTheConfig(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.want(s.put("ONE", s.folder("ONE"), "f", "content"), s.tokenStorage())
	s.cfg.Token, s.cfg.HTTP = "secret", &http.Client{Transport: marking{}}
	require.EqualValues(t, 1, s.run().Copied)
}

// tokenStorage adds an RSE that needs the token and the header of marking.
func (s *site) tokenStorage() string {
	server := teststorage.Start(s.t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(r.Header.Get("Authorization") != "Bearer secret" || r.Header.Get("X-Mark") == "", w, http.StatusForbidden)
	}})
	s.addRSE("WEB", server.URL+"/d")
	return "WEB"
}

type marking struct{}

func (marking) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("X-Mark", "yes")
	return http.DefaultTransport.RoundTrip(r)
}

func TestRouteOfALaterLevelCountsAsMissing(t *testing.T) {
	t.Parallel()
	s := newSite(t, func(c *node.Config) { c.FeatureLevel = new(uint64(kv.Level9)) })
	s.put("ONE", s.folder("ONE"), "f", "content")
	_, err := s.ReportChanged(t.Context(), client.ModifiedReplica{
		DamagedReplica: client.DamagedReplica{RSE: "ONE", Scope: "data", Name: "f", Reason: "edited"}, Modified: time.Now(), Clock: time.Now(),
	})
	var answer *client.Error
	require.ErrorAs(t, err, &answer)
	require.Equal(t, http.StatusServiceUnavailable, answer.Status)
	require.True(t, isMissingRoute(answer))
}
