package migration

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// disguise makes a Dapple answer the questions by which a run recognises a Rucio. scripts/check-rucio roundtrip has a real one.
type disguise struct{}

func (disguise) RoundTrip(r *http.Request) (*http.Response, error) {
	answer := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}, Body: http.NoBody, Request: r}
	switch {
	case strings.HasPrefix(r.URL.Path, "/cluster/"):
		answer.StatusCode = http.StatusNotFound
	case r.URL.Path == "/ping":
		answer.Body = io.NopCloser(strings.NewReader(`{"version": "38.0.0"}`))
	case r.Method == http.MethodDelete && r.URL.Path == "/replicas":
		answer.StatusCode, answer.Header = http.StatusUnauthorized, http.Header{"Exceptionclass": {"AccessDenied"}}
	default:
		return http.DefaultTransport.RoundTrip(r)
	}
	return answer, nil
}

// switched is a catalogue that has been copied from a Rucio to a cluster. tables reads and changes Rucio without its disguise.
type switched struct {
	*testing.T
	rucio, tables, cluster *client.Client
	// config is that of tables.
	config      client.Config
	clusterURLs []string
}

// newSwitched copies what prepare adds to the usual catalogue.
func newSwitched(t *testing.T, prepare func(s switched)) switched {
	t.Helper()
	t.Parallel()
	cfg := client.Config{URLs: testcluster.Start(t, 1).URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"}
	tables, err := client.New(cfg)
	require.NoError(t, err)
	t.Cleanup(tables.Close)
	other := cfg
	other.URLs = testcluster.Start(t, 1).URLs()
	cluster, err := client.New(other)
	require.NoError(t, err)
	t.Cleanup(cluster.Close)
	s := switched{T: t, tables: tables, cluster: cluster, config: cfg, clusterURLs: other.URLs}.through(disguise{})
	fill(t, tables)
	require.NoError(t, tables.DeleteReplicas(t.Context(), "TAPE", []client.DIDName{did("a")})) // it would earn the other replica a pin
	for _, rse := range []string{"DISK", "TAPE"} {
		require.NoError(t, tables.SetAccountLimit(t.Context(), "root", rse, -1))
	}
	prepare(s)
	pair{tables, s.cluster}.copied(t)
	return s
}

// through sends the requests of a run to Rucio through a transport.
func (s switched) through(transport http.RoundTripper) switched {
	s.Helper()
	cfg := s.config
	cfg.Transport = transport
	var err error
	s.rucio, err = client.New(cfg)
	require.NoError(s, err)
	s.Cleanup(s.rucio.Close)
	return s
}

func (s switched) store(c *client.Client, rse string, bytes uint64, names ...string) (files []client.DIDName) {
	s.Helper()
	var added []client.NewFile
	for _, name := range names {
		added, files = append(added, client.NewFile{Scope: "data", Name: name, Bytes: bytes, Adler32: "00000001"}), append(files, did(name))
	}
	require.NoError(s, c.AddReplicas(s.Context(), rse, added))
	return files
}

// ruled adds a dataset with a rule that purges.
func (s switched) ruled(c *client.Client, name, rse string, files []client.DIDName) {
	s.Helper()
	require.NoError(s, c.AddDIDs(s.Context(), []client.NewDID{{Scope: "data", Name: name, Type: "DATASET", Children: files}}))
	call(s.T, c, "POST", object{"dids": []client.DIDName{did(name)}, "copies": 1, "rse_expression": rse, "purge_replicas": true, "account": "root"}, "rules")
}

func (s switched) goBack(most int) (report Report, refused []string, err error) {
	report, err = Copy(s.Context(), Config{
		Source: s.cluster, Target: s.rucio, MaxDelete: most, Refused: func(r Refusal) { refused = append(refused, r.Item) },
	})
	return report, refused, err
}

// requireLocked requires that a rule locks the only replica of a file in Rucio, or that none does.
func (s switched) requireLocked(locked bool, names ...string) {
	s.Helper()
	for _, name := range names {
		require.Equal(s, locked, strings.Contains(strings.ReplaceAll(detailsOf(s.T, s.tables, name), " ", ""), `"locked":true`), name)
	}
}

// One rule may release any number of files.
func TestMaxDeleteCountsReapedFiles(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) { s.ruled(s.tables, "three", "DISK", s.store(s.tables, "DISK", 10, "1", "2", "3")) })
	changeRule(t, s.cluster, "three", "DISK", object{"lifetime": -1})
	_, _, err := s.goBack(2)
	require.ErrorIs(t, err, ErrTooManyRemovals)
	s.requireLocked(true, "1", "2", "3")

	report, refused, err := s.goBack(3)
	require.NoError(t, err)
	require.Empty(t, refused)
	require.Equal(t, Reaping{Files: 3, Bytes: 30, Unruled: 2, Items: []string{"data:1 at DISK", "data:2 at DISK", "data:3 at DISK"}}, *report.Reaper)
	s.requireLocked(false, "1", "2", "3")
}

func TestRucioKeepsWhatTheSourceUses(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		c := s.tables
		for _, name := range []string{"last", "regrouped", "deleted", "paused", "doubtful"} {
			s.ruled(c, name+".set", "DISK", s.store(c, "DISK", 10, name, name+".2"))
		}
		changeRule(t, c, "paused.set", "DISK", object{"state": "suspended"})
		s.store(c, "DISK", 10, "revived", "again")
		require.NoError(t, c.UpdateStates(t.Context(), "DISK", []client.NewState{{Scope: "data", Name: "revived", State: "U"}}))
		call(t, c, "PUT", object{"replicas": []object{{"scope": "data", "name": "revived", "rse": "DISK", "tombstone": obsoleteTombstone}}}, "replicas", "tombstone")
	})
	c, ctx := s.cluster, t.Context()
	call(t, c, "POST", object{"dids": []client.DIDName{did("last.set")}, "copies": 1, "rse_expression": "TAPE", "account": "root"}, "rules")
	changeRule(t, c, "last.set", "DISK", object{"lifetime": -1})

	changeRule(t, c, "paused.set", "DISK", object{"state": "stuck", "boost_rule": true})
	require.NoError(t, c.Attach(ctx, did("paused.set"), []client.DIDName{did("regrouped")}))
	changeRule(t, c, "paused.set", "DISK", object{"state": "suspended"})
	require.NoError(t, c.Detach(ctx, did("regrouped.set"), []client.DIDName{did("regrouped")}))

	require.NoError(t, c.Detach(ctx, did("deleted.set"), []client.DIDName{did("deleted")}))
	require.NoError(t, c.DeleteReplicas(ctx, "DISK", []client.DIDName{did("deleted"), did("again")}))
	s.store(c, "DISK", 99, "again")
	require.NoError(t, c.UpdateStates(ctx, "DISK", []client.NewState{{Scope: "data", Name: "revived", State: "A"}}))
	call(t, c, "PUT", object{"replicas": []object{{"scope": "data", "name": "revived", "rse": "DISK", "tombstone": nil}}}, "replicas", "tombstone")
	_, err := c.DeclareBadAt(ctx, "DISK", []client.DIDName{did("doubtful")}, "perhaps")
	require.NoError(t, err)

	for range 2 {
		report, refused, err := s.goBack(100)
		require.NoError(t, err)
		require.Equal(t, []string{"data:deleted at DISK"}, report.Reaper.Items)
		require.ElementsMatch(t, []string{"root for 1 copies of data:last.set at DISK", "data:regrouped in data:regrouped.set", "data:again"}, refused)
		s.requireLocked(true, "regrouped", "revived", "again", "doubtful")
		s.requireLocked(false, "deleted")
		require.Contains(t, rulesByRSE(t, s.tables, "last.set"), "DISK")
		require.Empty(t, all(t, s.tables.ListDeclarations(ctx, client.DeclarationQuery{State: "B"})), "Rucio would delete the last copy")
	}
	for _, d := range (pair{s.cluster, s.rucio}).differences(t) {
		require.NotContains(t, d.Detail, "no rule locks it", d.Item)
	}
}

// Rucio's API does not tell that the rule no longer purged when it ended, or that a detached file is kept.
func TestCopyThroughTheAPILeavesNoTombstone(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.ruled(s.tables, "ends", "DISK", s.store(s.tables, "DISK", 10, "ended"))
		s.ruled(s.tables, "shrinks", "DISK", s.store(s.tables, "DISK", 10, "detached", "stays"))
	})
	changeRule(t, s.tables, "ends", "DISK", object{"purge_replicas": false, "lifetime": -1})
	require.NoError(t, s.tables.Detach(t.Context(), did("shrinks"), []client.DIDName{did("detached")}))
	p := pair{s.rucio, s.cluster}
	p.copied(t)
	tombstone := func(name string) string {
		found, err := readDetails(t.Context(), s.cluster, []client.DIDName{did(name)})
		require.NoError(t, err)
		return found[name]["DISK"].tombstone
	}
	require.Empty(t, tombstone("ended")+tombstone("detached"))

	cfg := p.config(t)
	cfg.UnlockedAsCache = true
	_, err := Copy(t.Context(), cfg)
	require.NoError(t, err)
	require.NotContains(t, []string{"", obsoleteTombstone}, tombstone("detached"))
	require.Empty(t, tombstone("stays"))
}

// A server locks the files of a large rule in the background, and stops when the rule is suspended.
func TestLargeSuspendedRuleLocksAllFiles(t *testing.T) {
	testrun.Slow(t)
	const files = 4000
	s := newSwitched(t, func(s switched) {
		names := make([]string, files)
		for i := range names {
			names[i] = fmt.Sprint("many", i)
		}
		s.ruled(s.tables, "large", "DISK", s.store(s.tables, "DISK", 1, names...))
		require.Eventually(t, func() bool { return rulesByRSE(t, s.tables, "large")["DISK"]["state"] == ruleOK }, time.Minute, 20*time.Millisecond)
		changeRule(t, s.tables, "large", "DISK", object{"state": "suspended"})
	})
	require.Subset(t, rulesByRSE(t, s.cluster, "large")["DISK"], object{"state": ruleSuspended, "locks_ok_cnt": float64(files)})
}
