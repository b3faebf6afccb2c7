package mover

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// states returns the states of the replicas of a file by RSE.
func (s *site) states(file client.DIDName) map[string]string {
	s.t.Helper()
	found := map[string]string{}
	for r, err := range s.ListReplicas(s.t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{file}, AllStates: true, OnlyOwn: true}) {
		require.NoError(s.t, err)
		found = r.States
	}
	return found
}

// Whatever a storage sends, the copy comes from another one at once. Only a file that is surely damaged is declared bad.
func TestStoragesThatLie(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var reads atomic.Int32
	reading := func(answer http.HandlerFunc) func(http.ResponseWriter, *http.Request) bool {
		return func(w http.ResponseWriter, r *http.Request) bool {
			wanted := r.Method == http.MethodGet && !strings.Contains(r.URL.Path, "dapple-check")
			if wanted {
				answer(w, r)
			}
			return wanted
		}
	}
	send := func(w http.ResponseWriter, text string) { _, _ = w.Write([]byte(text)) }
	for name, c := range map[string]struct {
		stored string
		answer func(http.ResponseWriter, *http.Request) bool
		bad    bool
	}{
		"short":     {"cont", nil, true},
		"long":      {"content and more", nil, true},
		"changed":   {"CONTENT", nil, true},
		"all wrong": {"content", reading(func(w http.ResponseWriter, _ *http.Request) { send(w, "CONTENT") }), false},
		"a page":    {"content", teststorage.Page(http.MethodGet), false},
		"a circle":  {"content", teststorage.Loop(http.MethodGet), false},
		"nothing":   {"content", teststorage.Silence(http.MethodGet), false},
		"hangs":     {"content", reading(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }), false},
		"breaks off": {"content", reading(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "7")
			send(w, "con")
		}), false},
		"never the same": {"content", reading(func(w http.ResponseWriter, _ *http.Request) {
			send(w, fmt.Sprintf("%07d", reads.Add(1)))
		}), false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			s.cfg.Stall = 3 * time.Second
			liar := teststorage.Start(t, teststorage.Kind{Deleted: http.StatusNoContent, Answer: c.answer})
			s.addRSE("A-LIAR", liar.URL+"/")
			s.put("A-LIAR", t.TempDir(), "other", "another file")
			liar.Put("/data/other", "another file")
			file := s.put("A-LIAR", t.TempDir(), "f", "content")
			liar.Put("/data/f", c.stored)
			s.put("GOOD", s.folder("GOOD"), "f", "content")
			to := s.folder("TO")
			s.want(file, "TO")
			done := s.run()
			require.EqualValues(t, 1, done.Copied)
			got, err := os.ReadFile(filepath.Join(to, "data", "f"))
			require.NoError(t, err)
			require.Equal(t, "content", string(got))
			states := s.states(file)
			require.Equal(t, c.bad, states["A-LIAR"] != "AVAILABLE")
			require.Equal(t, "AVAILABLE", states["GOOD"])
		})
	}
}

// The only copy of a file stays as it is, and those who look for suspicious replicas find it.
func TestDamagedOnlyCopy(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	s.folder("TWO")
	file := s.put("ONE", one, "f", "content")
	path := filepath.Join(one, "data", "f")
	rot(t, one, "f", "CONTENT")
	s.want(file, "TWO")
	s.cfg.Greedy = true
	done := s.run()
	require.Equal(t, []int64{1, 1, 0}, []int64{done.Failed, done.Damaged, done.Deleted})
	require.Equal(t, "AVAILABLE", s.states(file)["ONE"])
	require.FileExists(t, path)
	declared, err := client.Collect(s.ListDeclarations(t.Context(), client.DeclarationQuery{State: "S"}))
	require.NoError(t, err)
	require.Len(t, declared, 1)
}

// One byte of some files is changed. All of them are found without anybody reading them, and rules copy them again.
func TestDamageIsMended(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	var files []client.DIDName
	for i := range 60 {
		name, content := fmt.Sprintf("f%02d", i), fmt.Sprint("content of ", i)
		s.put("ONE", one, name, content)
		files = append(files, s.put("TWO", two, name, content))
	}
	set := clientName("set")
	require.NoError(t, s.AddDID(t.Context(), set, "DATASET"))
	require.NoError(t, s.Attach(t.Context(), set, files))
	rules, err := s.AddRules(t.Context(), []client.DIDName{set}, client.NewRule{Copies: 2, RSEExpression: "ONE|TWO"})
	require.NoError(t, err)
	for i := range 20 {
		rot(t, one, files[3*i].Name, fmt.Sprint("Content of ", 3*i))
	}
	s.cfg.Scrub = time.Millisecond
	done := s.run()
	require.Equal(t, []int64{20, 20}, []int64{done.Damaged, done.Copied})
	for i, file := range files {
		got, err := os.ReadFile(filepath.Join(one, "data", file.Name))
		require.NoError(t, err)
		require.Equal(t, fmt.Sprint("content of ", i), string(got))
	}
	state, _ := s.state(rules[0])
	require.Equal(t, "OK", state)
	declared := 0
	for bad, err := range s.ListDeclarations(t.Context(), client.DeclarationQuery{State: "R", RSE: "ONE", Details: true}) {
		require.NoError(t, err)
		require.True(t, command.IsAutomaticReason(*bad.Reason), "movers would take %q for a person's reason", *bad.Reason)
		declared++
	}
	require.Equal(t, 20, declared)
}

// A mover goes on where the one before has stopped, and reads no more than is due.
func TestScrubGoesOn(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	server := teststorage.Start(t, teststorage.Apache())
	s.addRSE("ONE", server.URL+"/")
	var want []string
	for i := range 25 {
		name := fmt.Sprintf("f%02d", i)
		s.put("ONE", t.TempDir(), name, name)
		server.Put("/data/"+name, name)
		want = append(want, "GET /data/"+name)
	}
	s.cfg.Copy, s.cfg.Delete = false, false // only the scrub reads
	s.cfg.Scrub = 25 * scrubInterval        // one file at a time
	for _, step := range []struct {
		later time.Duration
		read  int
	}{{0, 1}, {0, 1}, {12 * scrubInterval, 13}, {13 * scrubInterval, 25}} {
		if step.later > 0 {
			var place scrubCursor
			require.NoError(t, s.GetOption(t.Context(), scrubSection, "ONE", &place))
			place.Read = place.Read.Add(-step.later)
			require.NoError(t, s.SetOption(t.Context(), scrubSection, "ONE", place))
		}
		s.run()
		require.Equal(t, want[:step.read], server.Requests(http.MethodGet))
	}
}

// A single run for which all files are due reads all of them, wherever another mover has stopped.
func TestScrubOfAllFilesNow(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	for _, name := range []string{"a", "b", "c"} {
		s.put("ONE", one, name, "content")
	}
	s.cfg.Scrub = 3 * scrubInterval // one file
	s.run()
	_, found := s.survey()
	require.Equal(t, Findings{Read: 3}, found)
}

// Movers share an RSE: one reads its files, and the others leave it alone until then.
func TestOneMoverReadsAnRSE(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	place := func() (p scrubCursor) {
		require.NoError(t, s.GetOption(t.Context(), scrubSection, "ONE", &p))
		return p
	}
	claims := make(chan scrubCursor, 10)
	server := teststorage.Start(t, teststorage.Kind{Answer: func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet {
			claims <- place()
		}
		return false
	}})
	s.addRSE("ONE", server.URL+"/")
	s.put("ONE", t.TempDir(), "f", "content")
	server.Put("/data/f", "content")
	s.cfg.Copy, s.cfg.Delete = false, false // only the scrub reads
	s.cfg.Scrub = time.Millisecond
	s.run()
	claim := <-claims
	require.NotEmpty(t, claim.Reader)
	require.True(t, claim.Until.After(time.Now()))
	require.Empty(t, place().Reader, "it is free again")

	require.NoError(t, s.SetOption(t.Context(), scrubSection, "ONE", claim))
	s.run()
	require.Empty(t, claims)
	claim.Until = time.Now() // the other mover has died
	require.NoError(t, s.SetOption(t.Context(), scrubSection, "ONE", claim))
	s.run()
	require.NotEqual(t, claim.Reader, (<-claims).Reader)
}

// readerFunc is a function that reads.
type readerFunc func(b []byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

// A mover may read files at hundreds of RSEs at once, so each has a small buffer.
func TestReadingTakesLittleMemory(t *testing.T) {
	t.Parallel()
	largest := 0
	err := compareFile(readerFunc(func(b []byte) (int, error) {
		largest = len(b)
		return 0, io.EOF
	}), &client.DeletionJob{Bytes: 1 << 30}, func() error { return nil })
	require.ErrorIs(t, err, storage.ErrDamaged)
	require.Equal(t, comparedPiece, largest)
}

// A mover whose clock is years ahead does not keep the others from reading files.
func TestScrubAfterAWrongClock(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	server := teststorage.Start(t, teststorage.Apache())
	s.addRSE("ONE", server.URL+"/")
	s.put("ONE", t.TempDir(), "f", "content")
	server.Put("/data/f", "content")
	s.cfg.Scrub = time.Hour
	future := time.Now().AddDate(3, 0, 0)
	require.NoError(t, s.SetOption(t.Context(), scrubSection, "ONE", scrubCursor{Read: future, Reader: "another", Until: future}))
	s.run()
	var place scrubCursor
	require.NoError(t, s.GetOption(t.Context(), scrubSection, "ONE", &place))
	require.True(t, place.Read.Before(time.Now()))
}

// An RSE may have so few files that none is due for days, and its folder may be missing at first.
func TestScrubOfFewFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	require.NoError(t, os.Remove(one))
	s.cfg.Copy, s.cfg.Delete, s.cfg.Scrub = false, false, 90*24*time.Hour
	m, err := New(s.cfg)
	require.NoError(t, err)
	s.put("ONE", one, "f", "content")
	rot(t, one, "f", "CONTENT")
	require.NoError(t, m.Run(t.Context()))
	require.Zero(t, m.Progress().Damaged)
	var place scrubCursor
	require.NoError(t, s.GetOption(t.Context(), scrubSection, "ONE", &place))
	place.Read = place.Read.Add(-s.cfg.Scrub)
	require.NoError(t, s.SetOption(t.Context(), scrubSection, "ONE", place))
	m, err = New(s.cfg)
	require.NoError(t, err)
	require.NoError(t, m.Run(t.Context()))
	require.EqualValues(t, 1, m.Progress().Damaged)
}

// A storage that does not answer keeps no other one from being read again.
func TestScrubLeavesASlowStorage(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	answer, asked := make(chan struct{}), make(chan struct{}, 1)
	slow := teststorage.Start(t, teststorage.Kind{Answer: func(_ http.ResponseWriter, r *http.Request) bool {
		select {
		case asked <- struct{}{}:
		default:
		}
		select {
		case <-answer:
		case <-r.Context().Done():
		}
		return false
	}})
	good := teststorage.Start(t, teststorage.Apache())
	for name, server := range map[string]*teststorage.Server{"SLOW": slow, "GOOD": good} {
		s.addRSE(name, server.URL+"/")
		s.put(name, t.TempDir(), "f"+name, "content")
		server.Put("/data/f"+name, "content")
	}
	s.cfg.Scrub = time.Millisecond
	m, err := New(s.cfg)
	require.NoError(t, err)
	var reading scrubs
	defer reading.work.Wait()
	defer close(answer)
	for round := 1; round <= 2; round++ {
		require.NoError(t, m.scrubber.scrubEachRSE(t.Context(), &reading))
		require.Eventually(t, func() bool { _, busy := reading.rses.Load("GOOD"); return !busy }, time.Minute, time.Millisecond)
		require.Len(t, good.Requests(http.MethodGet), round)
	}
	<-asked
}
