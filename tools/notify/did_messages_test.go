package notify_test

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/notify"
)

func did(name string) client.DIDName { return client.DIDName{Scope: "s", Name: name} }

// addRSEs adds RSEs where root may have rules.
func (s *site) addRSEs(names ...string) {
	s.t.Helper()
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	for _, name := range names {
		require.NoError(s.t, s.AddRSE(s.t.Context(), name, client.RSESettings{}))
		require.NoError(s.t, s.AddProtocol(s.t.Context(), name, client.Protocol{
			Scheme: "file", Hostname: "localhost", Prefix: "/" + name, Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
		}))
		require.NoError(s.t, s.SetAccountLimit(s.t.Context(), "root", name, -1))
	}
}

func (s *site) addRule(name string, rule client.NewRule) (id string) {
	s.t.Helper()
	rule.Copies = 1
	ids, err := s.AddRules(s.t.Context(), []client.DIDName{did(name)}, rule)
	require.NoError(s.t, err)
	return ids[0]
}

// report leases all copies and says what became of them.
func (s *site) report(outcome string) {
	s.t.Helper()
	var reports []client.JobReport
	require.Eventually(s.t, func() bool {
		jobs, err := s.LeaseCopies(s.t.Context(), client.Lease{Limit: 10, Seconds: 60})
		require.NoError(s.t, err)
		for _, job := range jobs {
			reports = append(reports, client.JobReport{Job: job.Job, Outcome: outcome, Reason: "disk full"})
		}
		return len(jobs) > 0
	}, patience, 100*time.Millisecond)
	require.NoError(s.t, s.ReportCopies(s.t.Context(), reports))
}

// A webhook gets what Rucio writes for the same events, with the same keys.
func TestMessagesOfCollections(t *testing.T) {
	t.Parallel()
	s, hook, ctx := newSite(t), newWebhook(t), t.Context()
	s.start(hook.target())
	week := 7 * 24 * time.Hour
	require.NoError(t, s.AddDIDs(ctx, []client.NewDID{
		{Scope: "s", Name: "set", Type: "DATASET", Lifetime: week}, {Scope: "s", Name: "box", Type: "CONTAINER"},
	}))
	made := hook.wait("create_dts")
	require.Regexp(t, `^20\d\d-\d\d-\d\d \d\d:\d\d:\d\d\.\d{6}$`, made["expired_at"])
	delete(made, "expired_at")
	require.Equal(t, map[string]any{"account": "root", "scope": "s", "name": "set"}, made)
	require.Equal(t, map[string]any{"account": "root", "scope": "s", "name": "box", "expired_at": nil}, hook.wait("create_cnt"))

	require.NoError(t, s.AddRSE(ctx, "ONE", client.RSESettings{}))
	require.NoError(t, s.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: "f", Bytes: 9}}))
	require.NoError(t, s.Attach(ctx, did("set"), []client.DIDName{did("f")}))
	require.NoError(t, s.Attach(ctx, did("box"), []client.DIDName{did("set")}))
	require.Equal(t, map[string]any{
		"account": "root", "scope": "s", "name": "box", "childscope": "s", "childname": "set", "childtype": "DATASET",
	}, hook.wait("register_cnt"))

	require.NoError(t, s.SetOpen(ctx, did("set"), false))
	require.Equal(t, map[string]any{"scope": "s", "name": "set", "bytes": 9.0, "length": 1.0, "events": 0.0}, hook.wait("close"))
	require.NoError(t, s.SetOpen(ctx, did("set"), true))
	require.Equal(t, map[string]any{"scope": "s", "name": "set"}, hook.wait("open"))
	require.NoError(t, s.Detach(ctx, did("set"), []client.DIDName{did("f")}))
	require.Equal(t, map[string]any{
		"scope": "s", "name": "set", "did_type": "DIDType.DATASET", "child_scope": "s", "child_name": "f", "child_type": "DIDType.FILE",
	}, hook.wait("detach"))

	over := -time.Second
	require.NoError(t, s.SetLifetime(ctx, did("set"), &over))
	require.Equal(t, "set", hook.wait("detach")["child_name"])
	require.Equal(t, map[string]any{
		"scope": "s", "name": "box", "childscope": "s", "childname": "set", "childtype": "DATASET",
	}, hook.wait("erase_cnt"))
	require.Equal(t, map[string]any{"account": "root", "scope": "s", "name": "set"}, hook.wait("erase"))
	s.addDatasets("last")
	hook.wait("create_dts")
	for _, kind := range hook.types() {
		require.Regexp(t, `^\(`, kind, "there are no other messages: %s", hook.types())
	}
}

func TestMessagesOfRulesAndCopies(t *testing.T) {
	t.Parallel()
	s, hook, ctx := newSite(t), newWebhook(t), t.Context()
	s.addRSEs("ONE", "TWO")
	s.start(hook.target())
	require.NoError(t, s.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: "f", Bytes: 9, Adler32: "0cc737eb"}}))
	s.addDatasets("set")
	hook.wait("create_dts")
	require.NoError(t, s.Attach(ctx, did("set"), []client.DIDName{did("f")}))

	id := s.addRule("set", client.NewRule{RSEExpression: "TWO", Notify: "Y", Activity: "Debug", PurgeReplicas: true})
	queued := hook.wait("transfer-queued")
	require.Len(t, queued["request-id"], 32)
	require.Regexp(t, `^20\d\d-.*\.\d{6}$`, queued["queued_at"])
	require.Len(t, queued["dst-rse-id"], 32)
	for key, want := range map[string]any{
		"request-type": "transfer", "scope": "s", "name": "f", "dst-rse": "TWO", "state": "queued", "retry-count": nil, "rule-id": id,
		"activity": "Debug", "file-size": 9.0, "bytes": 9.0, "checksum-md5": nil, "checksum-adler": "0cc737eb",
	} {
		require.Equal(t, want, queued[key], key)
	}
	s.report(client.JobDone)
	done := hook.wait("transfer-done")
	require.Regexp(t, `^file://localhost.*/TWO/s/.*/f$`, done["dst-url"])
	for key, want := range map[string]any{
		"request-id": queued["request-id"], "activity": "Debug", "dst-rse": "TWO", "src-rse": nil, "protocol": "file", "dataset": "set",
		"datasetScope": "s", "duration": -1.0, "bytes": 9.0, "account": "root",
	} {
		require.Equal(t, want, done[key], key)
	}
	require.Len(t, done, 31, "Rucio's keys")
	require.Equal(t, map[string]any{"scope": "s", "name": "set", "rule_id": id}, hook.wait("rule_ok"))
	lock := hook.wait("datasetlock_ok")
	require.Equal(t, queued["dst-rse-id"], lock["rse_id"])
	delete(lock, "rse_id")
	require.Equal(t, map[string]any{"scope": "s", "name": "set", "rse": "TWO", "rule_id": id}, lock)

	now := time.Duration(0)
	require.NoError(t, s.UpdateRule(ctx, id, client.RuleUpdate{Lifetime: &now}))
	var doomed []client.DeletionJob
	require.Eventually(t, func() (ok bool) {
		var err error
		doomed, err = s.LeaseDeletions(ctx, client.Lease{Limit: 1, Seconds: 60, KeepsLastCopies: true})
		return err == nil && len(doomed) == 1
	}, patience, 50*time.Millisecond)
	s.addDatasets("later") // once that is told, the replica has been looked up
	hook.wait("create_dts")
	require.NoError(t, s.ReportDeletions(ctx, []client.JobReport{{Job: doomed[0].Job, Outcome: client.JobDone}}))
	deleted := hook.wait("deletion-done")
	require.Equal(t, done["dst-url"], deleted["url"])
	delete(deleted, "url")
	require.Equal(t, map[string]any{
		"scope": "s", "name": "f", "rse": "TWO", "file-size": 9.0, "bytes": 9.0, "protocol": "file", "datatype": nil, "duration": nil,
	}, deleted)
}

// Rules that want to know of closed datasets are told when the dataset is closed; others are never told. Uploads
// and failed copies are told apart from those that are done.
func TestMessagesThatWait(t *testing.T) {
	t.Parallel()
	s, hook, ctx := newSite(t), newWebhook(t), t.Context()
	s.addRSEs("ONE", "TWO")
	require.NoError(t, s.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: "f", Bytes: 9}}))
	s.addDatasets("set")
	require.NoError(t, s.Attach(ctx, did("set"), []client.DIDName{did("f")}))
	s.start(hook.target())
	closing := s.addRule("set", client.NewRule{RSEExpression: "ONE", Notify: "C"})
	progress := s.addRule("set", client.NewRule{RSEExpression: "ONE|ONE", Notify: "P"})
	s.addRule("f", client.NewRule{RSEExpression: "ONE"})

	// An upload.
	require.NoError(t, s.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: "up", Bytes: 1, State: "C"}}))
	require.NoError(t, s.UpdateStates(ctx, "ONE", []client.NewState{{Scope: "s", Name: "up", State: "A"}}))
	s.addDatasets("between")
	hook.wait("create_dts")
	require.Len(t, hook.types(), 1, "nothing else was told")

	require.NoError(t, s.SetOpen(ctx, did("set"), false))
	hook.wait("close")
	told := []any{hook.wait("rule_ok")["rule_id"], hook.wait("rule_ok")["rule_id"]}
	require.ElementsMatch(t, []any{closing, progress}, told)
	require.Equal(t, map[string]any{"scope": "s", "name": "set", "rule_id": progress, "progress": 100.0}, hook.wait("rule_progress"))
	require.Equal(t, closing, hook.wait("datasetlock_ok")["rule_id"])
	closed := s.addRule("set", client.NewRule{RSEExpression: `ONE\TWO`, Notify: "C"})
	require.Equal(t, closed, hook.wait("rule_ok")["rule_id"])
}

// A file whose last copy is bad is lost; so is a copy that no mover could make, for now.
func TestMessagesOfLosses(t *testing.T) {
	t.Parallel()
	s, hook, ctx := newSite(t), newWebhook(t), t.Context()
	s.addRSEs("ONE", "TWO")
	s.loseAtOnce()
	require.NoError(t, s.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: "f", Bytes: 9}, {Scope: "s", Name: "g", Bytes: 9}}))
	s.addDatasets("set")
	require.NoError(t, s.Attach(ctx, did("set"), []client.DIDName{did("f")}))
	s.start(hook.target())
	require.NoError(t, s.UpdateStates(ctx, "ONE", []client.NewState{{Scope: "s", Name: "f", State: "D"}}))
	require.Equal(t, map[string]any{"scope": "s", "name": "f", "dataset_scope": "s", "dataset_name": "set"}, hook.wait("lost"))

	s.addRule("g", client.NewRule{RSEExpression: "TWO"})
	hook.wait("transfer-queued")
	require.NoError(t, s.UpdateStates(ctx, "TWO", []client.NewState{{Scope: "s", Name: "g", State: "A"}}))
	require.Equal(t, "g", hook.wait("transfer-done")["name"])
}

// A copy that movers have given up is told with the reason of its rule. One that a client has given up is none.
func TestMessageOfAFailedCopy(t *testing.T) {
	t.Parallel()
	hook, state := newWebhook(t), "STUCK"
	c := feed(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasSuffix(r.URL.Path, "/associated_rules"):
			fmt.Fprintf(w, `{"id": "1", "state": %q, "error": "disk full"}`, state)
		case r.URL.Path == "/replicas/list":
			fmt.Fprint(w, `{"scope": "s", "name": "f", "bytes": 9, "adler32": "0cc737eb", "rses": {"TWO": ["file://localhost/f"]}, "states": {"TWO": "UNAVAILABLE"}}`)
		default:
			fmt.Fprintln(w, `{"revision":1,"kind":"replica.changed","scope":"s","name":"f","rse":"TWO","old":"COPYING","new":"UNAVAILABLE","account":"root"}`)
			fmt.Fprintln(w, `{"revision":1,"kind":"heartbeat"}`)
		}
	})
	run := func() {
		n, err := notify.New(notify.Config{
			Client: c, Targets: []notify.Target{hook.target()}, State: filepath.Join(t.TempDir(), "state"), Since: new(uint64), Once: true,
		})
		require.NoError(t, err)
		require.NoError(t, n.Run(t.Context()))
	}
	run()
	failed := hook.wait("transfer-failed")
	require.Equal(t, []any{"disk full", 9.0, "file://localhost/f", "TWO"}, []any{failed["reason"], failed["bytes"], failed["dst-url"], failed["dst-rse"]})
	state = "OK"
	run()
	require.Len(t, hook.all(), 1)
}

// The node that answers questions may be behind the one that sends the feed. An item that this node does not
// have yet must not count as ended.
func TestNodeThatIsBehind(t *testing.T) {
	t.Parallel()
	hook, server := newWebhook(t), newMailServer(t)
	c := feed(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/changes":
			fmt.Fprintln(w, `{"revision":1,"index":7,"kind":"rule.added","scope":"s","name":"f","key":"1","new":"OK"}`)
			fmt.Fprintln(w, `{"revision":1,"index":8,"kind":"heartbeat"}`)
		case r.Header.Get("X-Dapple-Min-Index") < "7": // else the node waits until it has that index
			w.WriteHeader(http.StatusNotFound)
			fmt.Fprint(w, `{"ExceptionClass":"RuleNotFound","ExceptionMessage":"no such rule"}`)
		case r.URL.Path == "/accounts/joe":
			fmt.Fprint(w, `{"account":"joe","email":"joe@example.org"}`)
		default:
			fmt.Fprint(w, `{"id":"1","scope":"s","name":"f","did_type":"FILE","account":"joe","state":"OK","notification":"YES"}`)
		}
	})
	n, err := notify.New(notify.Config{
		Client: c, Targets: []notify.Target{hook.target(), server.target("smtp")}, State: filepath.Join(t.TempDir(), "state"), Since: new(uint64), Once: true,
	})
	require.NoError(t, err)
	require.NoError(t, n.Run(t.Context()))
	require.Equal(t, []string{"rule_ok"}, hook.types())
	require.Len(t, server.all(), 1)
}

// loseAtOnce lets files be lost as soon as their last copy is bad.
func (s *site) loseAtOnce() {
	s.t.Helper()
	require.NoError(s.t, s.Call(s.t.Context(), http.MethodPut, []string{"cluster", "settings", "lost-grace"}, map[string]any{"value": "0s"}, nil))
}

// Messages of what happened during a pause come later, without what only the request for a copy had.
func TestMessagesAfterAPause(t *testing.T) {
	t.Parallel()
	s, hook, ctx := newSite(t), newWebhook(t), t.Context()
	s.addRSEs("ONE", "TWO")
	require.NoError(t, s.AddReplicas(ctx, "ONE", []client.NewFile{{Scope: "s", Name: "f", Bytes: 9}}))
	s.addRule("f", client.NewRule{RSEExpression: "TWO"})
	s.report(client.JobDone)
	s.addDatasets("gone")
	over := -time.Second
	require.NoError(t, s.SetLifetime(ctx, did("gone"), &over))
	require.NoError(t, s.catchUp(hook.target(), everything))
	done := hook.wait("transfer-done")
	require.Equal(t, []any{"f", 9.0, nil}, []any{done["name"], done["bytes"], done["activity"]})
	require.Equal(t, map[string]any{"account": "root", "scope": "s", "name": "gone", "expired_at": nil}, hook.wait("create_dts"))
	hook.wait("erase")
	require.Len(t, hook.types(), 3)
}
