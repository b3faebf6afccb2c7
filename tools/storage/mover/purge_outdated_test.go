package mover

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	firstPath  = "f.dapple-aaaaaaaaaaaaaaaa.csv"
	secondPath = "f.dapple-bbbbbbbbbbbbbbbb.csv"
)

// outputSite has the RSE OUT, where clients choose the paths, and whose trash is due at once.
type outputSite struct {
	*site
	disk, url string
}

// newOutputSite makes OUT a WebDAV server or, if intercept is nil, a folder.
func newOutputSite(t *testing.T, keeps bool, intercept func(http.ResponseWriter, *http.Request) bool) *outputSite {
	t.Helper()
	t.Parallel()
	s := &outputSite{site: newSite(t)}
	if intercept == nil {
		s.disk = s.folder("OUT")
	} else {
		s.disk = s.guardedFolder("OUT", intercept)
	}
	if keeps {
		s.keepLastCopies("OUT")
	}
	require.NoError(t, s.Call(t.Context(), http.MethodPut, []string{"rses", "OUT"}, map[string]bool{"deterministic": false}, nil))
	require.NoError(t, s.SetRSEAttribute(t.Context(), "OUT", "trash_days", "0.0000000001"))
	s.url = "file://localhost" + s.disk
	if intercept != nil {
		details, err := s.GetRSE(t.Context(), "OUT")
		require.NoError(t, err)
		s.url = fmt.Sprintf("http://%s:%d", details.Protocols[0].Hostname, details.Protocols[0].Port)
	}
	return s
}

// write stores content at a path, and makes it the content of a file.
func (s *outputSite) write(name, path, content string) {
	s.t.Helper()
	s.writeWithSum(name, path, content, sha256Of(content))
}

func (s *outputSite) writeWithSum(name, path, content, sha256 string) {
	s.t.Helper()
	store(s.t, s.disk, path, content, time.Now().Add(-time.Hour))
	item := client.NewFile{Scope: "data", Name: name, Bytes: uint64(len(content)), SHA256: sha256, PFN: s.url + "/data/" + path}
	for known := range s.ListReplicas(s.t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{clientName(name)}, Versions: true}) {
		item.IfVersion = known.Versions["OUT"]
	}
	item.Replace = item.IfVersion != 0
	require.NoError(s.t, s.AddReplicas(s.t.Context(), "OUT", []client.NewFile{item}))
}

func TestOtherFileAtAnOutdatedPathStays(t *testing.T) {
	s := newOutputSite(t, true, nil)
	s.write("swapped", "swapped", "first")
	s.write("intact", "intact", "first")
	s.writeWithSum("bare", "bare", "first", "")
	for _, name := range []string{"swapped", "intact", "bare"} {
		s.write(name, name+"2", "second")
	}
	rot(t, s.disk, "swapped", "other")
	require.Zero(t, s.run().Failed)
	require.ElementsMatch(t, []string{"other", "second", "second", "second"}, storedContents(t, s.disk))
	require.Contains(t, s.reasons()["swapped"], "lacks the checksums of the earlier content")

	require.NoError(t, s.EmptyTrash(t.Context(), []uint64{s.trash()[0].ID}))
	s.run()
	require.NotContains(t, storedContents(t, s.disk), "other")
}

func TestOutdatedCopyOnATapeIsNotRead(t *testing.T) {
	var reads atomic.Int64
	s := newOutputSite(t, true, func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet && strings.HasSuffix(r.URL.Path, ".csv") {
			reads.Add(1)
		}
		return false
	})
	require.NoError(t, s.Call(t.Context(), http.MethodPut, []string{"rses", "OUT"}, map[string]string{"rse_type": "TAPE"}, nil))
	s.write("f", firstPath, "first")
	s.write("f", secondPath, "second")
	s.putWithSHA256("TWO", s.keepingFolder("TWO"), "f", "second", "")
	require.Zero(t, s.run().Failed)
	require.Equal(t, []string{"second"}, storedContents(t, s.disk))
	require.Zero(t, reads.Load())
}

func TestEarlierContentExpiresOnOneServer(t *testing.T) {
	cases := map[string]struct {
		old, present, rotten string
		bare, expires        bool
	}{
		"random":         {old: firstPath, present: secondPath, expires: true},
		"plain-old":      {old: "f.csv", present: secondPath, expires: true},
		"plain-present":  {old: firstPath, present: "f.csv"},
		"same-part":      {old: strings.ToUpper(secondPath), present: secondPath},
		"part-in-folder": {old: "x" + secondPath + "/" + firstPath, present: secondPath},
		"rotten-old":     {old: firstPath, present: secondPath, rotten: firstPath},
		"rotten-present": {old: firstPath, present: secondPath, rotten: secondPath},
		"closed-old":     {old: "closed/" + firstPath, present: secondPath},
		"closed-present": {old: firstPath, present: "closed/" + secondPath},
		"no-checksum":    {old: firstPath, present: secondPath, bare: true},
	}
	for _, keeps := range []bool{false, true} {
		t.Run(fmt.Sprint("keeps=", keeps), func(t *testing.T) {
			s := newOutputSite(t, keeps, func(w http.ResponseWriter, r *http.Request) bool {
				return answerIf(r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/closed/"), w, http.StatusForbidden)
			})
			for name, c := range cases {
				sum := sha256Of("old")
				if c.bare {
					sum = ""
				}
				s.writeWithSum(name, name+"/"+c.old, "old", sum)
				s.write(name, name+"/"+c.present, "new")
				if c.rotten != "" {
					rot(t, s.disk, name+"/"+c.rotten, "bad")
				}
			}
			s.write("equal", "equal/f.csv", "new")
			store(t, s.disk, "equal/f.csv", "new", time.Now().Add(-2*time.Hour))
			s.write("equal", "equal/"+firstPath, "old")
			s.write("equal", "equal/"+secondPath, "new")
			s.run()
			require.Equal(t, []string{"new"}, storedContents(t, s.disk+"/data/equal"))
			for name, c := range cases {
				if stored := storedContents(t, s.disk+"/data/"+name); c.expires {
					require.Equal(t, []string{"new"}, stored, name)
				} else {
					require.Len(t, stored, 2, name)
				}
			}
		})
	}
}

// All earlier contents look newer than their entries, as on a storage whose clock is ahead.
func TestOnlyAnIntactCopyAtAFreshPathExpiresDespiteItsTime(t *testing.T) {
	cases := map[string]struct {
		old, content    string
		bare, lost, due bool
	}{
		"intact":      {old: firstPath, content: "old", due: true},
		"edited":      {old: firstPath, content: "own"},
		"grown":       {old: firstPath, content: "older"},
		"plain":       {old: "f.csv", content: "old"},
		"no-checksum": {old: firstPath, content: "old", bare: true},
		"new-is-lost": {old: firstPath, content: "old", lost: true},
	}
	for _, keeps := range []bool{false, true} {
		t.Run(fmt.Sprint("keeps=", keeps), func(t *testing.T) {
			s := newOutputSite(t, keeps, nil)
			for name, c := range cases {
				sum := sha256Of("old")
				if c.bare {
					sum = ""
				}
				s.writeWithSum(name, name+"/"+c.old, "old", sum)
				s.write(name, name+"/"+secondPath, "new")
				store(t, s.disk, name+"/"+c.old, c.content, time.Now().Add(20*time.Minute))
				if c.lost {
					require.NoError(t, os.Remove(s.disk+"/data/"+name+"/"+secondPath))
				}
			}
			s.run()
			for name, c := range cases {
				require.Equal(t, !c.due, slices.Contains(storedContents(t, s.disk+"/data/"+name), c.content), name)
			}
		})
	}
}
