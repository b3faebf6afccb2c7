package migration

import (
	"bytes"
	"io"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// picky is a Rucio that counts the requests whose body has a text, and may refuse them.
type picky struct {
	text    string
	refuses bool
	// paths limits that to some routes, if it is set.
	paths []string
	seen  atomic.Int64
}

func (p *picky) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Body == nil || p.paths != nil && !slices.Contains(p.paths, r.URL.Path) {
		return disguise{}.RoundTrip(r)
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	if bytes.Contains(body, []byte(p.text)) {
		if p.seen.Add(1); p.refuses {
			return &http.Response{StatusCode: http.StatusConflict, Header: http.Header{"Exceptionclass": {"UnsupportedOperation"}}, Body: http.NoBody, Request: r}, nil
		}
	}
	r = r.Clone(r.Context())
	r.Body = io.NopCloser(bytes.NewReader(body))
	return disguise{}.RoundTrip(r)
}

// storeOld adds replicas to Rucio that have not changed for years.
func (s switched) storeOld(rse, tombstone string, names ...string) {
	s.Helper()
	for _, name := range names {
		require.NoError(s, s.tables.AddReplicas(s.Context(), rse, []client.NewFile{{
			Scope: "data", Name: name, Bytes: 10, Adler32: "00000001", Tombstone: tombstone, Meta: map[string]any{keyCreated: "2020-01-01T00:00:00"},
		}}))
	}
}

func (s switched) addRule(c *client.Client, name, expression, comment string) {
	s.Helper()
	_, err := c.AddRules(s.Context(), []client.DIDName{did(name)}, client.NewRule{Copies: 1, RSEExpression: expression, Account: "root", Comment: comment})
	require.NoError(s, err)
}

func (s switched) setState(c *client.Client, rse, name, state string) {
	s.Helper()
	require.NoError(s, c.UpdateStates(s.Context(), rse, []client.NewState{{Scope: "data", Name: name, State: state}}))
}

func (s switched) replicaInRucio(name, rse string) replica {
	s.Helper()
	found, err := readDetails(s.Context(), s.tables, []client.DIDName{did(name)})
	require.NoError(s, err)
	require.Contains(s, found[name], rse)
	return found[name][rse]
}

// requirePins goes back twice, and requires that Rucio then has exactly these pins.
func (s switched) requirePins(refusals []string, pins ...string) {
	s.Helper()
	for range 2 {
		_, refused, err := s.goBack(100)
		require.NoError(s, err)
		require.ElementsMatch(s, refusals, refused)
		var found []string
		for _, one := range all(s.T, client.Lines[rule](s.Context(), s.tables, []string{"rules"}, nil, nil)) {
			if stringOrEmpty(one.Comment) == pinComment {
				require.EqualValues(s, 1, countLocks(&one.Rule), one.Name)
				found = append(found, one.Name+" "+one.RSEExpression)
			}
		}
		require.ElementsMatch(s, pins, found)
	}
}

const cachedSince = "2021-01-01T00:00:00.000000"

func TestPinsWhereOnlyTheSourceLocks(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.storeOld("DISK", cachedSince, "suspended", "refused", "elsewhere", "ordinary")
		s.ruled(s.tables, "paused", "DISK", s.store(s.tables, "DISK", 10, "first"))
		changeRule(t, s.tables, "paused", "DISK", object{"state": "suspended"})
	}).through(&picky{text: "unwelcome", refuses: true})
	c, ctx := s.cluster, t.Context()
	changeRule(t, c, "paused", "DISK", object{"state": "stuck", "boost_rule": true})
	require.NoError(t, c.Attach(ctx, did("paused"), []client.DIDName{did("suspended")}))
	changeRule(t, c, "paused", "DISK", object{"state": "suspended"})
	s.addRule(c, "refused", "DISK", "unwelcome")
	s.addRule(c, "ordinary", "DISK", "")
	s.ruled(c, "either", "DISK|TAPE", []client.DIDName{did("elsewhere")})
	require.NoError(t, c.Attach(ctx, did("either"), s.store(c, "TAPE", 99, "heavy"))) // Rucio chooses TAPE

	s.requirePins([]string{"root for 1 copies of data:refused at DISK"}, "suspended (DISK)", "refused (DISK)", "elsewhere (DISK)")
}

func TestPinsOnLastCopies(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.storeOld("DISK", cachedSince, "awaited", "bad", "unavailable", "cache")
	})
	c := s.cluster
	s.addRule(c, "awaited", "TAPE", "")
	call(t, c, "PUT", object{"replicas": []object{
		{"scope": "data", "name": "bad", "rse": "DISK", "tombstone": nil}, {"scope": "data", "name": "unavailable", "rse": "DISK", "tombstone": nil},
	}}, "replicas", "tombstone")
	_, err := c.DeclareBadAt(t.Context(), "DISK", []client.DIDName{did("bad")}, "perhaps")
	require.NoError(t, err)
	s.setState(c, "DISK", "unavailable", "U")

	s.requirePins(nil, "awaited (DISK)", "bad (DISK)", "unavailable (DISK)")
	for _, name := range []string{"bad", "unavailable"} {
		require.False(t, s.replicaInRucio(name, "DISK").isStored(), name)
	}
}

func TestPinsOnReplicasThatHaveChanged(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.storeOld("TAPE", "", "uploaded", "untouched", "spread")
		s.storeOld("DISK", obsoleteTombstone, "uploaded")
		s.storeOld("DISK", cachedSince, "cleared", "cache")
	})
	c := s.cluster
	require.NoError(t, c.DeleteReplicas(t.Context(), "DISK", []client.DIDName{did("uploaded")}))
	s.store(c, "DISK", 10, "uploaded", "spread", "new")
	call(t, c, "PUT", object{"replicas": []object{{"scope": "data", "name": "cleared", "rse": "DISK", "tombstone": nil}}}, "replicas", "tombstone")

	s.requirePins(nil, "uploaded (DISK)", "cleared (DISK)")
}

// The replica is still unavailable in Rucio when a new rule chooses it.
func TestNewRuleOverwritesNoFile(t *testing.T) {
	testrun.Slow(t)
	cancels := &picky{text: "cancel_requests"}
	s := newSwitched(t, func(s switched) {
		s.store(s.tables, "DISK", 10, "light", "found")
		s.store(s.tables, "TAPE", 10, "found")
		s.setState(s.tables, "TAPE", "found", "U")
	}).through(cancels)
	c := s.cluster
	s.ruled(c, "either", "DISK|TAPE", []client.DIDName{did("light")})
	s.setState(c, "TAPE", "found", "A")
	require.NoError(t, c.Attach(t.Context(), did("either"), append(s.store(c, "TAPE", 99, "heavy"), did("found")))) // Rucio chooses TAPE

	_, refused, err := s.goBack(100)
	require.NoError(t, err)
	require.Empty(t, refused)
	require.EqualValues(t, 1, cancels.seen.Load())
	require.Equal(t, stateAvailable, s.replicaInRucio("found", "TAPE").state)
}

func TestRefusedCancellationIsRepeated(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.store(s.tables, "DISK", 10, "copied")
		s.addRule(s.tables, "copied", "TAPE", "")
	}).through(&picky{text: "cancel_requests", refuses: true})
	s.setState(s.cluster, "TAPE", "copied", "A")

	s.requirePins([]string{"data:copied"})
	require.Equal(t, stateCopying, s.replicaInRucio("copied", "TAPE").state)
}

// Rucio's repairer moves a stuck lock to another RSE of the rule, and lets the reaper delete the replica at once.
func TestPinOnALastCopyWhoseLockCanMove(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.storeOld("DISK", "", "moves", "stays")
		s.addRule(s.tables, "moves", "DISK|TAPE", "")
		s.addRule(s.tables, "stays", "DISK", "")
	})
	_, err := s.cluster.DeclareBadAt(t.Context(), "DISK", []client.DIDName{did("moves"), did("stays")}, "perhaps")
	require.NoError(t, err)

	s.requirePins(nil, "moves (DISK)")
}

// Rucio's old tombstone is on a replica whose stored file now belongs to another RSE.
func TestPinOnACacheWhoseFileIsInUse(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) { s.storeOld("DISK", cachedSince, "adopted") })
	c, ctx := s.cluster, t.Context()
	disk, err := c.GetRSE(ctx, "DISK")
	require.NoError(t, err)
	require.NoError(t, c.AddRSE(ctx, "TWIN", client.RSESettings{}))
	require.NoError(t, c.AddProtocol(ctx, "TWIN", disk.Protocols[0]))
	require.NoError(t, c.DeleteReplicas(ctx, "DISK", s.store(c, "TWIN", 10, "adopted")))

	s.requirePins([]string{"data:adopted at DISK"}, "adopted (DISK)")
}

func TestPinWhereRucioGivesNewReplicasATombstone(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(switched) {})
	c := s.cluster
	s.store(c, "DISK", 10, "kept", "ruled")
	s.addRule(c, "ruled", "DISK", "")
	require.NoError(t, c.SetRSEAttribute(t.Context(), "DISK", "tombstone_delay", 3600))
	s.store(c, "DISK", 10, "temporary")

	s.requirePins(nil, "kept (DISK)")
}
