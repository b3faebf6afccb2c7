package migration

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// ruleLine is a rule as the API lists it, with more fields.
func ruleLine(more string) string {
	return `{"id": "r", "scope": "data", "name": "set", "account": "alice", "rse_expression": "DISK", "copies": 1, ` + more + `}`
}

const satisfied = `"state": "OK"`

// way is a run back to a Rucio, which is a mock that has one rule and refuses what a Rucio does.
type way struct {
	*run
	refused, different []string
	// writes are the writes to rules that Rucio got.
	writes []string
}

func newWayBack(t *testing.T, source, rule string) *way {
	t.Helper()
	w, mux := &way{}, http.NewServeMux()
	refuse := func(status int, class string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("ExceptionClass", class)
			w.WriteHeader(status)
		}
	}
	mux.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, rule) })
	mux.HandleFunc("DELETE /replicas", refuse(http.StatusUnauthorized, "AccessDenied"))
	mux.HandleFunc("POST /replicas/tombstone", refuse(http.StatusLocked, "ReplicaIsLocked"))
	note := func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.writes = append(w.writes, r.Method+" "+string(body))
	}
	mux.HandleFunc("POST /replicas/bad/dids", func(w http.ResponseWriter, r *http.Request) {
		note(w, r)
		_, _ = io.WriteString(w, "[]")
	})
	mux.HandleFunc("PUT /", note)
	mux.HandleFunc("POST /", note)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	rucio, err := client.New(client.Config{URLs: []string{server.URL}, Token: "t"})
	require.NoError(t, err)
	t.Cleanup(rucio.Close)

	cfg := Config{
		Clients: 1,
		Refused: func(r Refusal) { w.refused = append(w.refused, r.String()) },
		Differs: func(d Difference) { w.different = append(w.different, d.String()) },
	}
	w.run = &run{tally: &tally{cfg: &cfg}, cfg: cfg, source: newSource(t, source), target: rucio, copies: true, system: targetInfo{rucio: true}}
	w.removals.most = 1
	return w
}

// A Rucio keeps the locks of a rule that has ended until a daemon runs. The other rules on the file must stay: their
// replicas would be deleted.
func TestLockedReplicaOfRucioEndsNoRule(t *testing.T) {
	t.Parallel()
	w := newWayBack(t, ruleLine(satisfied), ruleLine(satisfied))
	(&fileCopier{w.run}).removeReplicas(kindReplica, did("a"), map[string]replica{"DISK": {}})
	require.NoError(t, w.removeAll(t.Context()))
	require.Empty(t, w.writes)
	require.Len(t, w.refused, 1)
	require.Contains(t, w.refused[0], "replica data:a at DISK: refused: ")
	require.Contains(t, w.refused[0], "rucio-judge-cleaner --run-once")
}

// A Rucio refuses a rule that is like one that has ended, until a daemon has removed that.
func TestRuleOfRucioStays(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		rule, detail string
		writes       []string
	}{
		{`"state": "REPLICATING"`, "REPLICATING instead of OK", nil},
		{
			`"state": "REPLICATING", "expires_at": "Fri, 01 Jan 2100 10:00:00 UTC"`,
			"end, REPLICATING instead of OK",
			[]string{`PUT {"options":{"lifetime":null}}`},
		},
		{`"state": "OK", "notification": "YES"`, "notify", nil},
		{`"state": "OK", "expires_at": "Fri, 01 Jan 2016 10:00:00 UTC"`, "end", []string{`PUT {"options":{"lifetime":null}}`}},
	} {
		w := newWayBack(t, ruleLine(satisfied), ruleLine(tt.rule))
		require.NoError(t, (&ruleCopier{run: w.run}).compareRules(t.Context(), "data"))
		require.Equal(t, tt.writes, w.writes)
		require.Equal(t, []string{"rule alice for 1 copies of data:set at DISK: differs: " + tt.detail}, w.different)
	}
}

// A Rucio forgets a file with its last replica. If the replicas are bad, it makes the file LOST, and the name stays
// taken.
func TestLostFileKeepsItsNameInRucio(t *testing.T) {
	file := func(availability string, replicas map[string]replica) *fileData {
		fixed := fields{"availability": json.RawMessage(availability), "bytes": json.RawMessage("7")}
		return &fileData{metadata: metadata{fixed: map[string]fields{"a": fixed}}, replicas: map[string]map[string]replica{"a": replicas}}
	}
	for name, left := range map[string]map[string]replica{
		"no replica is left":      {},
		"one is still to be gone": {"DISK": {state: stateUnavailable}},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWayBack(t, "", "")
			b := newFileBatch()
			(&fileCopier{w.run}).compareFile(b, did("a"), file(`"LOST"`, left), file(`"AVAILABLE"`, map[string]replica{"DISK": {state: "AVAILABLE"}, "TAPE": {state: stateBad}}))
			require.NoError(t, (&fileCopier{w.run}).changeFiles(t.Context(), b))
			require.NoError(t, w.removeAll(t.Context()))
			require.Equal(t, []string{`POST {"dids":[{"scope":"data","name":"a"}],"reason":"lost","rse":"DISK"}`}, w.writes)
			require.Equal(t, []string{"replica data:a at DISK: differs: AVAILABLE instead of BAD"}, w.different)
			require.Empty(t, w.refused)
		})
	}
}

func TestRucioGetsNoConfinedAccount(t *testing.T) {
	t.Parallel()
	w := newWayBack(t, "", "")
	w.owners.details = []client.Account{{Account: "alice", Type: "USER"}, {Account: "guest", Type: client.AccountConfined}}
	require.ErrorContains(t, w.checkConfinement(t.Context()), "guest is confined, and the target would show it every scope")
	w.copies = false
	require.NoError(t, w.checkConfinement(t.Context()), "a comparison changes nothing")
}
