package mover

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Two contents with the same size and Adler-32.
const genuine, forged = "bbb", "c`c"

// addStranger returns the client of an ordinary account that has a quota at an RSE.
func (s *site) addStranger(rse string) *client.Client {
	ctx := s.t.Context()
	require.NoError(s.t, s.Call(ctx, "POST", []string{"accounts", "eve"}, map[string]string{"type": "USER", "email": "eve@example.org"}, nil))
	identity := map[string]string{"identity": "eve", "authtype": "USERPASS", "email": "eve@example.org", "password": "password of eve"}
	require.NoError(s.t, s.Call(ctx, "POST", []string{"accounts", "eve", "identities"}, identity, nil))
	require.NoError(s.t, s.SetAccountLimit(ctx, "eve", rse, -1))
	eve, err := client.New(client.Config{URLs: s.urls, User: "eve", Password: "password of eve", Account: "eve"})
	require.NoError(s.t, err)
	s.t.Cleanup(eve.Close)
	return eve
}

// claimer returns a function by which a stranger registers a replica of a file with the genuine content.
func (s *site) claimer(rse string) func(name string) client.DIDName {
	ctx, eve := s.t.Context(), s.addStranger(rse)
	return func(name string) client.DIDName {
		file := client.NewFile{Scope: "data", Name: name, Bytes: uint64(len(genuine)), Adler32: checksumsOf(genuine).Adler32}
		require.NoError(s.t, eve.AddReplicas(ctx, rse, []client.NewFile{file}))
		require.EqualValues(s.t, 1, s.verification(clientName(name), rse).Unvouched)
		return clientName(name)
	}
}

func TestMoversReadUnvouchedReplicas(t *testing.T) {
	t.Parallel()
	require.Equal(t, checksumsOf(genuine).Adler32, checksumsOf(forged).Adler32)
	s := newSite(t)
	one, scratch := s.folder("ONE"), s.folder("X_SCRATCHDISK")
	claim := s.claimer("X_SCRATCHDISK")
	stored := map[string]string{"right": genuine, "forged": forged, "wrong": "xyz", "missing": ""}
	for name, content := range stored {
		s.put("ONE", one, name, genuine)
		if content != "" {
			store(t, scratch, name, content, time.Now().Add(-time.Hour))
		}
		claim(name)
	}
	done, found := s.survey()
	require.Zero(t, done)
	require.EqualValues(t, 1, found.Vouched)
	require.Empty(t, s.suspicions())
	for name, content := range stored {
		require.Equal(t, map[string]string{"ONE": "AVAILABLE", "X_SCRATCHDISK": "AVAILABLE"}, s.states(clientName(name)))
		require.Equal(t, content == genuine, s.verification(clientName(name), "X_SCRATCHDISK").Unvouched == 0, name)
		require.Equal(t, genuine, contentOf(t, one, name))
	}
}

// The first page has only replicas without a file, which stay in the list.
func TestUnvouchedReplicasAreListedOnceAndReportedInBatches(t *testing.T) {
	t.Parallel()
	var lists, unpaged, reports atomic.Int64
	s := newGuardedSite(t, func(_ http.ResponseWriter, r *http.Request) bool {
		switch query := r.URL.Query(); {
		case r.URL.Path == "/verification/unvouched" && !query.Has("page_size"):
			unpaged.Add(1)
		case r.URL.Path == "/verification/unvouched" && query.Has("rse"):
			lists.Add(1)
		case r.URL.Path == "/replicas/verified":
			reports.Add(1)
		}
		return false
	})
	one, scratch := s.folder("ONE"), s.folder("X_SCRATCHDISK")
	const stored = 20
	files := make([]client.NewFile, claimsPerRound+stored)
	for i := range files {
		files[i] = client.NewFile{Scope: "data", Name: fmt.Sprintf("f%03d", i), Bytes: uint64(len(genuine)), Adler32: checksumsOf(genuine).Adler32}
		if i >= claimsPerRound {
			store(t, one, files[i].Name, genuine, time.Now().Add(-time.Hour))
			store(t, scratch, files[i].Name, genuine, time.Now().Add(-time.Hour))
		}
	}
	require.NoError(t, s.AddReplicas(t.Context(), "ONE", files))
	require.NoError(t, s.addStranger("X_SCRATCHDISK").AddReplicas(t.Context(), "X_SCRATCHDISK", files))
	began := time.Now()
	s.run()
	flushes := int64(time.Since(began) / verifiedDelay) // a slow machine sends a batch before its page ends
	left, err := client.Collect(s.UnvouchedReplicas(t.Context(), ""))
	require.NoError(t, err)
	require.Len(t, left, claimsPerRound)
	require.Zero(t, unpaged.Load())
	require.EqualValues(t, 3, lists.Load(), "two pages at X_SCRATCHDISK, and one at ONE")
	require.Positive(t, reports.Load())
	require.LessOrEqual(t, reports.Load(), 2*(1+flushes), "one report for each RSE")
}

// A file at the destination, registered or not, saves the writing only if it is the very content of the source.
func TestDestinationIsReadFirst(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s := newSite(t)
	one, scratch := s.folder("ONE"), s.folder("X_SCRATCHDISK")
	claim := s.claimer("X_SCRATCHDISK")
	old := time.Now().Add(-time.Hour).Truncate(time.Second)
	stored := map[string]string{"right": genuine, "forged": forged, "claimed-right": genuine, "claimed-forged": forged, "short": "b"}
	for name, content := range stored {
		s.put("ONE", one, name, genuine)
		store(t, scratch, name, content, old)
	}
	claim("claimed-right")
	claim("claimed-forged")
	for name := range stored {
		s.want(clientName(name), "X_SCRATCHDISK")
	}
	require.EqualValues(t, len(stored)-1, s.run().Copied)
	require.Equal(t, forged, contentOf(t, scratch, "forged"), "a first copy displaces no unknown file")
	delete(stored, "forged")
	for name, content := range stored {
		require.Equal(t, genuine, contentOf(t, scratch, name))
		info, err := os.Stat(filepath.Join(scratch, "data", name))
		require.NoError(t, err)
		require.Equal(t, content == genuine, info.ModTime().Equal(old), name)
		require.EqualValues(t, 1, s.verification(clientName(name), "X_SCRATCHDISK").Verified, name)
	}
}

// A replica that keeps failing is tried ever more rarely, until it is registered again.
func TestFailingClaimsArePaused(t *testing.T) {
	t.Parallel()
	r := newReadPauses[client.UnvouchedReplica](&Config{Idle: time.Hour})
	c := client.UnvouchedReplica{Name: "f", Version: 1}
	for _, want := range []time.Duration{time.Hour, 2 * time.Hour, 4 * time.Hour, longestReadPause} {
		r.pause(c)
		require.True(t, r.isPaused(c))
		require.Equal(t, want, r.paused[c].length)
	}
	c.Version++
	require.False(t, r.isPaused(c))
}
