package mover

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
	"github.com/stretchr/testify/require"
)

func TestServerErrorPermitsNoPurge(t *testing.T) {
	s, one := newKeepingSite(t)
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(strings.HasSuffix(r.URL.Path, "/"+r.Method), w, http.StatusInternalServerError)
	})
	s.keepLastCopies("WEB")
	for _, failing := range []string{http.MethodHead, http.MethodGet} {
		s.put("WEB", web, failing, "content")
		s.giveUp("ONE", s.put("ONE", one, failing, "content"))
		s.run()
		s.reportRead("WEB", failing, "content")
		require.EqualValues(t, 1, s.run().Failed)
		require.Contains(t, s.reasons()[failing], "500")
	}
	require.Len(t, storedContents(t, one), 2)
}

// If nginx cannot read a file, it responds to HEAD, and drops the connection of a GET.
func TestDroppedConnectionPermitsNoPurge(t *testing.T) {
	s, one := newKeepingSite(t)
	web := s.guardedFolder("WEB", func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/f") {
			panic(http.ErrAbortHandler)
		}
		return false
	})
	s.keepLastCopies("WEB")
	s.put("WEB", web, "f", "content")
	s.giveUp("ONE", s.put("ONE", one, "f", "content"))
	s.run()
	s.reportRead("WEB", "f", "content")
	s.run()
	require.Equal(t, []string{"content"}, storedContents(t, one))
	require.Contains(t, s.reasons()["f"], "it may be the last intact copy")
}

// archivingBucket adds an RSE whose store refuses to send any object named f while archived is set, as Amazon's does.
func (s *site) archivingBucket(rse string, archived *atomic.Bool) {
	s.t.Helper()
	s.t.Setenv("AWS_ACCESS_KEY_ID", "key")
	s.t.Setenv("AWS_SECRET_ACCESS_KEY", "secret")
	objects := s3mem.New()
	require.NoError(s.t, objects.CreateBucket("disk"))
	handler := gofakes3.New(objects).Server()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if answerIf(archived.Load() && r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, "/f"), w, http.StatusForbidden) {
			fmt.Fprint(w, "<Error><Code>InvalidObjectState</Code><Message>archived</Message></Error>")
			return
		}
		handler.ServeHTTP(w, r)
	}))
	s.t.Cleanup(server.Close)
	s.addRSE(rse, strings.Replace(server.URL, "http", "s3", 1)+"/disk/rse/")
	s.keepLastCopies(rse)
}

func TestArchivedCopyCountsAsATape(t *testing.T) {
	s := newSite(t)
	var archived atomic.Bool
	var reads atomic.Int64
	s.archivingBucket("COLD", &archived)
	hot := s.guardedFolder("HOT", func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet && inTrash(r.URL.Path) && strings.HasSuffix(r.URL.Path, "/f") {
			reads.Add(1)
		}
		return false
	})
	s.keepLastCopies("HOT")
	file := s.put("HOT", hot, "f", "content")
	s.want(file, "COLD")
	require.EqualValues(t, 1, s.run().Copied)

	archived.Store(true)
	s.giveUp("HOT", file)
	require.Zero(t, s.run().Failed)
	require.Contains(t, s.reasons()["f"], "run dapple verify --rses COLD")
	require.Zero(t, reads.Load())

	s.reportRead("COLD", "f", "content")
	require.Zero(t, s.run().Failed)
	require.Empty(t, storedContents(t, hot))
	require.EqualValues(t, 1, reads.Load())
}

func TestArchivedObjectStaysInTheTrash(t *testing.T) {
	s := newSite(t)
	var archived atomic.Bool
	s.archivingBucket("COLD", &archived)
	one := s.folder("ONE")
	s.keepLastCopies("ONE")
	rules := []string{s.want(s.put("ONE", one, "f", "content"), "COLD"), s.want(s.put("ONE", one, "g", "content"), "COLD")}
	for name, content := range map[string]string{"empty": "", "moved": "content"} {
		s.want(s.put("ONE", one, name, content), "COLD")
	}
	require.EqualValues(t, 4, s.run().Copied)

	archived.Store(true)
	s.end(rules[0])
	s.end(rules[1])
	s.giveUp("ONE", clientName("empty"))
	s.giveUp("ONE", clientName("moved"))
	require.Equal(t, Progress{Deleted: 4}, s.run())
	require.Len(t, s.reasons(), 1, "the other files are purged")
	require.Contains(t, s.reasons()["f"], "its store has archived it")
}
