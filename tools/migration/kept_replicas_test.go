package migration

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

type transportFunc func(*http.Request) (*http.Response, error)

func (f transportFunc) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// from sends the requests to the cluster through a transport.
func (s switched) from(transport transportFunc) switched {
	s.Helper()
	cfg := s.config
	cfg.URLs, cfg.Transport = s.clusterURLs, transport
	var err error
	s.cluster, err = client.New(cfg)
	require.NoError(s, err)
	s.Cleanup(s.cluster.Close)
	return s
}

// borrow adds a rule of an account that may not give up the replicas.
func (s switched) borrow(name string, lifetime time.Duration) string {
	s.Helper()
	ids, err := s.cluster.AddRules(s.Context(), []client.DIDName{did(name)}, client.NewRule{Copies: 1, RSEExpression: "DISK", Account: "eve", Lifetime: lifetime})
	require.NoError(s, err)
	return ids[0]
}

func (s switched) addBorrower() {
	s.Helper()
	require.NoError(s, s.tables.AddAccount(s.Context(), "eve", "USER", "eve@example.org"))
	for _, rse := range []string{"DISK", "TAPE"} {
		require.NoError(s, s.tables.SetAccountLimit(s.Context(), "eve", rse, -1))
	}
}

func TestPinsOnBorrowedReplicas(t *testing.T) {
	testrun.Slow(t)
	const day = 24 * time.Hour
	s := newSwitched(t, func(s switched) {
		s.addBorrower()
		s.storeOld("DISK", "", "expires", "dataset", "moved", "endless", "endless.too", "given.up")
		s.storeOld("DISK", cachedSince, "cache")
		s.storeOld("DISK", time.Now().Add(3*day).UTC().Format(tombstoneLayout), "outlives", "outlived")
	})
	for _, name := range []string{"expires", "endless.too", "given.up", "cache", "outlived"} {
		s.borrow(name, 7*day)
	}
	s.borrow("outlives", day)
	s.borrow("endless", 0)
	s.collection("dataset.set", "DATASET", day, "dataset")
	s.borrow("dataset.set", 0)
	s.collection("endless.set", "DATASET", 0, "endless.too")
	s.borrow("endless.set", 0)
	s.ruleFor("given.up", "DISK", day)
	_, err := s.cluster.MoveRule(t.Context(), s.borrow("moved", 0), "TAPE")
	require.NoError(t, err)

	s.requirePins(nil, "expires (DISK)", "dataset (DISK)", "moved (DISK)", "outlives (DISK)")
}

// Each file has a good copy at DISK, whose rule expires, and another copy without a rule.
func TestPinsWhereTheKeptCopyIsNotGood(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.storeOld("DISK", "", "suspicious", "unavailable", "good", "cache")
		s.storeOld("TAPE", "", "suspicious", "unavailable", "good")
		s.storeOld("TAPE", cachedSince, "cache")
		s.setState(s.tables, "TAPE", "unavailable", "U")
	})
	for _, name := range []string{"suspicious", "unavailable", "good", "cache"} {
		s.ruleFor(name, "DISK", time.Hour)
	}
	_, err := s.cluster.DeclareSuspiciousAt(t.Context(), "TAPE", []client.DIDName{did("suspicious"), did("cache")}, "perhaps")
	require.NoError(t, err)

	s.requirePins(nil, "suspicious (DISK)", "unavailable (DISK)")
}

func TestChangedReplicaIsNoGoodCopy(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		require.NoError(s, s.tables.SetRSEAttribute(s.Context(), "TAPE", "lfn2pfn_algorithm", "identity")) // people do not edit hashed paths
		s.storeOld("DISK", obsoleteTombstone, "edited")
		s.storeOld("TAPE", "", "edited")
	}).from(func(r *http.Request) (*http.Response, error) {
		if r.URL.Query().Has("younger_than") { // the declaration is weeks old
			return &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody, Request: r}, nil
		}
		return http.DefaultTransport.RoundTrip(r)
	})
	changed, err := s.cluster.ReportChanged(t.Context(), client.ModifiedReplica{
		DamagedReplica: client.DamagedReplica{RSE: "TAPE", Scope: "data", Name: "edited", Reason: "longer"}, Modified: time.Now(), Clock: time.Now(),
	})
	require.NoError(t, err)
	require.True(t, changed)

	require.Empty(t, s.preview().Reaper.Items)
	s.requirePins(nil, "edited (DISK)", "edited (TAPE)")
}

// A load balancer may send a request to an old node, which ignores the parameter details.
func TestSourceWithoutDetailsEndsTheMigration(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) { s.ruled(s.tables, "kept", "DISK", s.store(s.tables, "DISK", 10, "first")) })

	old := s.from(func(r *http.Request) (*http.Response, error) {
		if r.URL.Path == "/replicas/exists" {
			body, err := io.ReadAll(r.Body)
			if err != nil {
				return nil, err
			}
			r = r.Clone(r.Context())
			r.Body = io.NopCloser(bytes.NewReader(bytes.Replace(body, []byte("details"), []byte("_detail"), 1)))
		}
		return http.DefaultTransport.RoundTrip(r)
	})
	_, _, err := old.goBack(100)
	require.ErrorIs(t, err, client.ErrNeedsUpgrade)
}

// The files are borrowed, and a rule waits for them.
func TestEndlessRulesCostNoRequestPerFile(t *testing.T) {
	testrun.Slow(t)
	var asked atomic.Int64
	s := newSwitched(t, func(s switched) {
		s.addBorrower()
		for _, set := range []string{"borrowed", "awaited"} {
			names := make([]string, 30)
			for i := range names {
				names[i] = fmt.Sprint(set, i)
			}
			require.NoError(t, s.tables.AddDIDs(t.Context(), []client.NewDID{{Scope: "data", Name: set, Type: "DATASET", Children: s.store(s.tables, "DISK", 1, names...)}}))
		}
	}).from(func(r *http.Request) (*http.Response, error) {
		if strings.HasSuffix(r.URL.Path, "/associated_rules") || strings.HasSuffix(r.URL.Path, "/parents") {
			asked.Add(1)
		}
		return http.DefaultTransport.RoundTrip(r)
	})
	s.borrow("borrowed", 0)
	s.collection("awaited.all", "CONTAINER", 0, "awaited")
	s.ruleFor("awaited.all", "DISK", 0)
	s.ruleFor("awaited", "TAPE", time.Hour)
	s.collection("brief", "DATASET", time.Hour, "c")
	require.NoError(t, s.cluster.Attach(t.Context(), did("awaited.all"), []client.DIDName{did("brief")}))
	require.NoError(t, s.cluster.DeleteReplicas(t.Context(), "FREE", []client.DIDName{did("c")}))
	s.ruleFor("c", "TAPE", 0)

	preview := s.preview()
	require.Equal(t, []string{"data:c at DISK"}, noted(&preview, whySource).Items)
	require.Less(t, asked.Load(), int64(20))
}

// There are 2^60 paths from the file to the top.
func TestCrossAttachedContainers(t *testing.T) {
	e := newRuleEnds(nil, nil)
	layer := []client.DIDName{did("file")}
	for i := range 60 {
		above := []client.DIDName{did(fmt.Sprint("left", i)), did(fmt.Sprint("right", i))}
		for _, child := range layer {
			e.parents[child] = above
		}
		e.ends[above[0]], e.ends[above[1]], layer = never, time.Now(), above
	}
	e.parents[layer[0]], e.parents[layer[1]] = []client.DIDName{did("top")}, nil
	end, err := e.connectedUntil(t.Context(), did("file"), did("top"))
	require.NoError(t, err)
	require.Equal(t, never, end)
}

// The copy at TAPE is suspicious, and its tombstone is still to come. Movers keep the good copy at DISK until then.
func TestPinsWhereALaterTombstoneKeepsAFile(t *testing.T) {
	testrun.Slow(t)
	inAMonth := time.Now().Add(30 * 24 * time.Hour).UTC().Format(tombstoneLayout)
	s := newSwitched(t, func(s switched) {
		s.addBorrower()
		s.storeOld("DISK", obsoleteTombstone, "obsolete", "spare")
		s.storeOld("DISK", "", "expires", "lasts", "borrowed")
		s.storeOld("TAPE", inAMonth, "obsolete", "spare", "expires", "lasts", "borrowed", "only")
	})
	s.ruleFor("expires", "DISK", time.Hour)
	s.ruleFor("lasts", "DISK", 60*24*time.Hour)
	s.ruleFor("borrowed", "DISK", time.Hour)
	_, err := s.cluster.AddRules(t.Context(), []client.DIDName{did("borrowed")}, client.NewRule{Copies: 1, RSEExpression: "TAPE", Account: "eve", Lifetime: time.Hour})
	require.NoError(t, err)
	_, err = s.cluster.DeclareSuspiciousAt(t.Context(), "TAPE", []client.DIDName{did("obsolete"), did("expires"), did("lasts"), did("borrowed"), did("only")}, "perhaps")
	require.NoError(t, err)

	require.Equal(t, []string{"data:spare at DISK"}, s.preview().Reaper.Items)
	s.requirePins(nil, "obsolete (DISK)", "obsolete (TAPE)", "expires (DISK)", "borrowed (DISK)", "borrowed (TAPE)")
}

func TestPinOnABorrowedLastCopyThatIsUnavailable(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.addBorrower()
		s.storeOld("DISK", "", "alone", "awaited")
	})
	for _, name := range []string{"alone", "awaited"} {
		s.borrow(name, 24*time.Hour)
	}
	s.ruleFor("awaited", "TAPE", 0)
	for _, name := range []string{"alone", "awaited"} {
		s.setState(s.cluster, "DISK", name, "U")
	}

	s.requirePins(nil, "alone (DISK)", "awaited (DISK)")
}
