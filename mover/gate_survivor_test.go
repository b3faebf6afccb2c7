package mover

import (
	"fmt"
	"hash/adler32"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/testkit/testproxy"
)

// server adds an RSE at a WebDAV server that may tell checksums, and returns its folder.
func (s *site) server(rse string, tells bool) string {
	folder := s.t.TempDir()
	files := &webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if content, err := os.ReadFile(filepath.Join(folder, r.URL.Path)); tells && err == nil {
			w.Header().Set("Digest", fmt.Sprintf("adler32=%08x", adler32.Checksum(content)))
		}
		files.ServeHTTP(w, r)
	}))
	s.t.Cleanup(server.Close)
	s.addRSE(rse, server.URL+"/")
	return folder
}

// A rule wants each file at another RSE, whose proven copy then fails. The copy at ONE stays, and mends it.
func TestReplicaOutlivesASurvivorThatFails(t *testing.T) {
	t.Parallel()
	for _, off := range []bool{false, true} {
		s := newSite(t)
		one := s.folder("ONE")
		folders := map[string]string{"FOLDER": s.folder("FOLDER"), "SERVER": s.server("SERVER", true)}
		if off {
			s.turnTrashOff("ONE")
		}
		cases := map[string]struct {
			rse    string
			change func(path string)
		}{
			"gone":        {"FOLDER", func(path string) { os.Remove(path) }},
			"edited":      {"FOLDER", func(path string) { overwrite(t, path, "cont-nt", time.Minute) }},
			"gone-afar":   {"SERVER", func(path string) { os.Remove(path) }},
			"rotten-afar": {"SERVER", func(path string) { overwrite(t, path, "CONTENT", -time.Hour) }},
		}
		for name, c := range cases {
			s.want(s.put("ONE", one, name, "content"), c.rse)
		}
		s.run()
		for name, c := range cases {
			c.change(filepath.Join(folders[c.rse], "data", name))
			s.giveUp("ONE", clientName(name))
		}
		require.Equal(t, Progress{Failed: 4}, s.run(), "the trash is off: %t", off)
		require.Equal(t, Progress{}, s.run(), "the catalogue relies on none of these copies again")
		for name := range cases {
			requireText(t, "content", one, "data", name)
			for r, err := range s.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{clientName(name)}, Domain: "all"}) {
				require.NoError(t, err)
				require.NotEmpty(t, r.RSEs["ONE"], "%s is available", name)
			}
		}
		s.declareBad("FOLDER", clientName("gone"))
		s.declareBad("SERVER", clientName("gone-afar"))
		require.EqualValues(t, 2, s.run().Copied)
		s.run()
		requireText(t, "content", folders["FOLDER"], "data", "gone")
		requireText(t, "content", folders["SERVER"], "data", "gone-afar")
		require.NoFileExists(t, filepath.Join(one, "data", "gone"), "the order to delete it still holds")
	}
}

// ageProofs makes the mover see survivors that were last verified at a time.
func (s *site) ageProofs(at time.Time) {
	node, err := url.Parse(s.urls[0])
	require.NoError(s.t, err)
	since := regexp.MustCompile(`("forgeable": ?false, ?"unchanged_since": ?)\d+`)
	forward := testproxy.To(node)
	aged := newProxiedClient(s.t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/deletions/lease" {
			forward.ServeHTTP(w, r)
			return
		}
		r.Header.Del("Accept-Encoding")
		answer := httptest.NewRecorder()
		forward.ServeHTTP(answer, r)
		w.Header().Set("Content-Type", answer.Header().Get("Content-Type"))
		w.WriteHeader(answer.Code)
		_, _ = io.WriteString(w, since.ReplaceAllString(answer.Body.String(), fmt.Sprint("${1}", at.UnixMicro())))
	}))
	s.cfg.Client = aged
}

func TestOldProofNeedsAChecksum(t *testing.T) {
	t.Parallel()
	const day = 24 * time.Hour
	for _, off := range []bool{false, true} {
		s := newSite(t)
		one, two, three := s.folder("ONE"), s.folder("TWO"), s.server("THREE", true)
		if off {
			s.turnTrashOff("ONE")
		}
		for name, rse := range map[string]string{"right": "TWO", "rotten": "TWO", "told": "THREE"} {
			s.want(s.put("ONE", one, name, "content"), rse)
		}
		s.run()
		for path, text := range map[string]string{two + "/data/right": "content", two + "/data/rotten": "CONTENT", three + "/data/told": "content"} {
			overwrite(t, path, text, -40*day)
			s.giveUp("ONE", clientName(filepath.Base(path)))
		}
		s.ageProofs(time.Now().Add(-31 * day))
		s.run()
		var trashed []string
		for _, entry := range s.trash() {
			trashed = append(trashed, entry.Name)
		}
		if off {
			requireText(t, "content", one, "data", "rotten")
		} else {
			require.ElementsMatch(t, []string{"right", "rotten"}, trashed)
		}
		require.NoFileExists(t, filepath.Join(one, "data", "right"))
		require.NoFileExists(t, filepath.Join(one, "data", "told"))
	}
}
