package mover

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

const levelRoute = "/cluster/feature-level"

// readTree returns the content of each file in some folders, by path. It leaves out markers unless withMarkers is set.
func readTree(t *testing.T, withMarkers bool, folders ...string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, folder := range folders {
		require.NoError(t, filepath.WalkDir(folder, func(name string, entry fs.DirEntry, err error) error {
			if err != nil || entry.IsDir() {
				return err
			}
			if !withMarkers && strings.HasSuffix(name, marker.Path) {
				return nil
			}

			content, err := os.ReadFile(name)
			all[name] = string(content)
			return err
		}))
	}
	return all
}

// The plan functions give a mover one job that takes a stored file away from its path.

func (s *site) planDeletion(folder string) {
	s.giveUp("ONE", s.put("ONE", folder, "obsolete", "content"))
}

func (s *site) planQuarantine(folder string) {
	overwrite(s.t, filepath.Join(folder, "data", "dark"), "dark", -time.Hour)
	require.NoError(s.t, s.Quarantine(s.t.Context(), "ONE", []string{"data/dark"}))
	s.cfg.Quarantined = time.Nanosecond
}

func (s *site) planCopyOverLeftover(folder string) {
	overwrite(s.t, filepath.Join(folder, "data", "f"), "con", -time.Hour)
	s.want(s.put("TWO", s.folder("TWO"), "f", "content"), "ONE")
}

func TestMoverTouchesNothingAtAnOldCluster(t *testing.T) {
	t.Parallel()
	s := newGuardedSite(t, func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == levelRoute {
			fmt.Fprint(w, `{"feature_level": 18}`)
			return true
		}
		assert.NotContains(t, r.URL.Path, "lease")
		return false
	})
	one := s.folder("ONE")
	s.planDeletion(one)
	s.planQuarantine(one)
	s.planCopyOverLeftover(one)
	before := readTree(t, true, s.cfg.Folders...)

	m, err := New(s.cfg)
	require.NoError(t, err)
	err = m.Run(t.Context())
	require.ErrorIs(t, err, client.ErrNeedsUpgrade)
	require.ErrorContains(t, err, "18")
	require.Equal(t, before, readTree(t, true, s.cfg.Folders...))

	m, err = New(s.cfg)
	require.NoError(t, err)
	_, err = m.Verify(t.Context(), Verification{Files: func(func(client.Replicas, error) bool) { t.Error("Verify has listed files") }})
	require.ErrorIs(t, err, client.ErrNeedsUpgrade)
}

func TestServiceWaitsForTheClusterAndItsLevel(t *testing.T) {
	t.Parallel()
	var (
		isUp, isUpgraded  atomic.Bool
		failed, old, good atomic.Int64
	)
	s := newGuardedSite(t, func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case !isUp.Load():
			failed.Add(1)
			w.WriteHeader(http.StatusInternalServerError)
		case r.URL.Path != levelRoute:
			return false
		case !isUpgraded.Load():
			old.Add(1)
			fmt.Fprint(w, `{"feature_level": 18}`)
		default:
			good.Add(1)
			return false
		}
		return true
	})
	one := s.folder("ONE")
	s.planDeletion(one)
	before := readTree(t, true, one)

	stop := s.start(one)
	require.Eventually(t, func() bool { return failed.Load() >= 3 }, time.Minute, 10*time.Millisecond)
	isUp.Store(true)
	require.Eventually(t, func() bool { return old.Load() >= 3 }, 20*time.Second, 10*time.Millisecond)
	require.Equal(t, before, readTree(t, true, one))

	isUpgraded.Store(true)
	require.Eventually(t, func() bool { return len(trashOnDisk(t, one)) == 1 }, time.Minute, 10*time.Millisecond)
	stop()
	require.EqualValues(t, 1, good.Load(), "the mover checks the level once")
}

// oldAnswers says how the responses of an old node differ from today's.
type oldAnswers struct {
	// missing is a pattern of the routes that the node lacks.
	missing string
	// edits has pairs of a text in a response and its replacement.
	edits []string
}

// answerAsOldNode gives the mover a catalogue that passes the check of the level, and then responds as an old node.
func (s *site) answerAsOldNode(old oldAnswers) {
	node, err := url.Parse(s.urls[0])
	require.NoError(s.t, err)
	forward := testproxy.To(node)
	forward.ModifyResponse = func(r *http.Response) error {
		body, err := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewBufferString(strings.NewReplacer(old.edits...).Replace(string(body))))
		r.ContentLength = -1
		r.Header.Del("Content-Length")
		return err
	}

	s.cfg.Client = newProxiedClient(s.t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if old.missing != "" && regexp.MustCompile(old.missing).MatchString(r.URL.Path) {
			http.NotFound(w, r)
			return
		}
		r.Header.Set("Accept-Encoding", "identity")
		forward.ServeHTTP(w, r)
	}))
}

// A load balancer may send any request after the check to an old node.
func TestLaterAnswerOfAnOldNodeDestroysNothing(t *testing.T) {
	t.Parallel()
	var (
		deletion, quarantine, copying = (*site).planDeletion, (*site).planQuarantine, (*site).planCopyOverLeftover

		noTrashRoutes = oldAnswers{missing: "^/trash/add|^/deletions/paths"}
		noTrashYet    = oldAnswers{edits: []string{`"trash": "on", "id"`, `"trash": "unsupported", "x"`}}
	)
	for name, c := range map[string]struct {
		plan func(s *site, folder string)
		oldAnswers
	}{
		"deletion without purge":         {deletion, oldAnswers{edits: []string{`"purge":`, `"x":`}}},
		"deletion without purge or mode": {deletion, oldAnswers{edits: []string{`"purge":`, `"x":`, `"trash":`, `"y":`}}},
		"deletion at an unknown mode":    {deletion, oldAnswers{edits: []string{`"purge": false`, `"purge": true`, `"trash": "on"`, `"trash": "unsupported"`}}},
		"deletion without markers":       {deletion, oldAnswers{missing: "^/deletions/storages"}},
		"quarantine without routes":      {quarantine, noTrashRoutes},
		"quarantine without in_trash":    {quarantine, oldAnswers{edits: []string{`"in_trash":`, `"x":`}}},
		"quarantine without created_us":  {quarantine, oldAnswers{edits: []string{`"created_us":`, `"x":`}}},
		"quarantine at an unknown mode":  {quarantine, noTrashYet},
		"copy without routes":            {copying, noTrashRoutes},
		"copy at an unknown mode":        {copying, noTrashYet},
		"no jobs of the trash":           {func(*site, string) {}, oldAnswers{missing: "^/trash/lease"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			one := s.folder("ONE")
			c.plan(s, one)
			s.answerAsOldNode(c.oldAnswers)
			before := readTree(t, false, s.cfg.Folders...)

			m, err := New(s.cfg)
			require.NoError(t, err)
			err = m.Run(t.Context())
			assert.Equal(t, before, readTree(t, false, s.cfg.Folders...))
			assert.True(t, err != nil || m.Progress().Failed > 0, "the mover reports no failure")
		})
	}
}

// Without the catalogue's judgement, the mover cannot tell an edit from damage.
func TestLaterAnswerOfAnOldNodeDeclaresNothingBad(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	file := s.put("ONE", one, "f", "content")
	s.put("TWO", two, "f", "content")
	edit(t, one, "f", "CONTENT")
	s.answerAsOldNode(oldAnswers{missing: "^/replicas/changed", edits: []string{`"edits_count_from":`, `"x":`, `"updated_at": {`, `"y": {`}})

	s.cfg.Scrub = time.Nanosecond
	m, err := New(s.cfg)
	require.NoError(t, err)
	_ = m.Run(t.Context()) // the scrub may end with the node's error
	require.Equal(t, "AVAILABLE", s.states(file)["ONE"])
	requireText(t, "CONTENT", one, "data", "f")
}
