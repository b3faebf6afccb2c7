package migration

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func (s switched) ruleFor(name, expression string, lifetime time.Duration) string {
	s.Helper()
	ids, err := s.cluster.AddRules(s.Context(), []client.DIDName{did(name)}, client.NewRule{Copies: 1, RSEExpression: expression, Account: "root", Lifetime: lifetime})
	require.NoError(s, err)
	return ids[0]
}

func (s switched) collection(name, kind string, lifetime time.Duration, child string) {
	s.Helper()
	require.NoError(s, s.cluster.AddDIDs(s.Context(), []client.NewDID{{Scope: "data", Name: name, Type: kind, Lifetime: lifetime}}))
	require.NoError(s, s.cluster.Attach(s.Context(), did(name), []client.DIDName{did(child)}))
}

// claim lets a stranger register a replica at a new RSE.
func (s switched) claim(name, rse string) {
	s.Helper()
	ctx, on := s.Context(), client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(s, s.cluster.AddRSE(ctx, rse, client.RSESettings{}))
	require.NoError(s, s.cluster.AddProtocol(ctx, rse, client.Protocol{
		Scheme: "davs", Hostname: "storage.example.org", Port: 443, Prefix: "/" + rse, Impl: "rucio.rse.protocols.gfal.Default", LAN: on, WAN: on,
	}))
	require.NoError(s, s.cluster.AddAccount(ctx, "bob", "USER", "bob@example.org"))
	require.NoError(s, s.cluster.AddIdentity(ctx, "bob", client.Identity{Identity: "bob", Type: "USERPASS", Email: "b@example.org"}, "secret word"))
	bob, err := client.New(client.Config{URLs: s.clusterURLs, User: "bob", Password: "secret word", Account: "bob"})
	require.NoError(s, err)
	defer bob.Close()
	s.store(bob, rse, 10, name)
}

// preview compares the cluster with Rucio.
func (s switched) preview() Report {
	s.Helper()
	report, err := Compare(s.Context(), Config{Source: s.cluster, Target: s.rucio})
	require.NoError(s, err)
	return report
}

func noted(report *Report, reason string) Note {
	for _, note := range report.Changed {
		if note.Reason == reason {
			return note
		}
	}
	return Note{}
}

// Each file has one copy, at DISK, and a rule that waits for a copy at TAPE.
func TestPinsOnSourcesWhoseRulesExpire(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.storeOld("DISK", "", "rule", "dataset", "container", "between", "suspended", "sooner", "moved.too", "claimed")
		s.storeOld("DISK", "", "endless", "locked", "later", "together", "two.paths", "moved", "no.rule", "kept")
		s.storeOld("TAPE", "", "kept")
	})
	const day = 24 * time.Hour
	for _, name := range []string{"rule", "suspended", "sooner", "locked", "later", "kept", "claimed"} {
		s.ruleFor(name, "DISK", 2*day)
	}
	changeRule(t, s.cluster, "locked", "DISK", object{"locked": true})
	s.ruleFor("endless", "DISK", 0)
	for name, lifetimes := range map[string][2]time.Duration{"container": {0, day}, "between": {day, 0}, "two.paths": {day, 0}} {
		s.collection(name+".set", "DATASET", lifetimes[0], name)
		s.collection(name+".all", "CONTAINER", lifetimes[1], name+".set")
		s.ruleFor(name+".all", "DISK", 0)
	}
	s.collection("second.path", "DATASET", 0, "two.paths")
	require.NoError(t, s.cluster.Attach(t.Context(), did("two.paths.all"), []client.DIDName{did("second.path")}))
	for _, name := range []string{"dataset", "together"} {
		s.collection(name+".set", "DATASET", day, name)
		s.ruleFor(name+".set", "DISK", 0)
	}
	for _, name := range []string{"moved", "moved.too"} {
		_, err := s.cluster.MoveRule(t.Context(), s.ruleFor(name, "DISK", day), "TAPE")
		require.NoError(t, err)
	}
	for _, name := range []string{"rule", "dataset", "container", "between", "suspended", "claimed", "endless", "locked", "together.set", "two.paths", "no.rule"} {
		s.ruleFor(name, "TAPE", 0)
	}
	changeRule(t, s.cluster, "suspended", "TAPE", object{"state": "suspended"})
	s.ruleFor("sooner", "TAPE", 3*day)
	s.ruleFor("later", "TAPE", day)
	s.ruleFor("moved.too", "TAPE&tier=1", 0)
	for _, c := range []*client.Client{s.cluster, s.tables} {
		require.NoError(t, c.SetAccountLimit(t.Context(), "root", "FREE", -1))
	}
	s.ruleFor("kept", "FREE", 0)
	s.claim("claimed", "SCRATCHDISK")

	var replicas, pins []string
	for _, name := range []string{"rule", "dataset", "container", "between", "suspended", "sooner", "moved.too", "claimed"} {
		replicas, pins = append(replicas, "data:"+name+" at DISK"), append(pins, name+" (DISK)")
	}
	preview := s.preview()
	require.ElementsMatch(t, replicas, append(noted(&preview, whySource).Items, noted(&preview, whyLastGood).Items...))
	s.requirePins(nil, pins...)
}

// A rule without quota is stuck before it has a lock.
func TestPinsOnSourcesOfRulesWithoutLocks(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.storeOld("DISK", "", "expires", "endless")
		s.storeOld("DISK", cachedSince, "cache")
		s.ruled(s.tables, "needy", "TAPE", nil)
	})
	s.ruleFor("expires", "DISK", time.Hour)
	s.ruleFor("endless", "DISK", 0)
	require.NoError(t, s.cluster.SetAccountLimit(t.Context(), "root", "TAPE", 1))
	require.NoError(t, s.cluster.Attach(t.Context(), did("needy"), []client.DIDName{did("expires"), did("endless"), did("cache")}))
	require.Subset(t, rulesByRSE(t, s.cluster, "needy")["TAPE"], object{"state": ruleStuck, "locks_stuck_cnt": 0.0, "locks_replicating_cnt": 0.0})

	s.requirePins(nil, "expires (DISK)", "cache (DISK)")
}

// Rucio refuses the rule or the attachment that keeps a replica at the source. A rule that expires is no substitute.
func TestPinsWhereRucioRefuses(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		s.storeOld("DISK", cachedSince, "expires", "unattached")
		s.ruled(s.tables, "unwelcome", "DISK", s.store(s.tables, "DISK", 10, "first"))
	}).through(&picky{text: "unwelcome", refuses: true, paths: []string{"/rules", "/dids/attachments"}})
	s.ruleFor("expires", "DISK&tier=1", time.Hour)
	s.addRule(s.cluster, "expires", "DISK", "unwelcome")
	require.NoError(t, s.cluster.Attach(t.Context(), did("unwelcome"), []client.DIDName{did("unattached")}))

	s.requirePins([]string{"root for 1 copies of data:expires at DISK", "data:unattached in data:unwelcome"}, "expires (DISK)", "unattached (DISK)")
}

// The preview counts the replicas that get no pin, and the comparison in the other direction names those that have a tombstone.
func TestHiddenTombstones(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) { s.storeOld("DISK", "", "cache", "pending") })
	before := *s.preview().Reaper
	require.EqualValues(t, 4, before.Unruled, "these two, and the two replicas of c")
	require.Zero(t, before.Unlocked)
	call(t, s.tables, "PUT", object{"replicas": []object{
		{"scope": "data", "name": "cache", "rse": "DISK", "tombstone": cachedSince}, {"scope": "data", "name": "pending", "rse": "DISK", "tombstone": cachedSince},
	}}, "replicas", "tombstone")
	s.ruleFor("pending", "DISK", 0)
	call(t, s.tables, "POST", object{
		"dids": []client.DIDName{did("pending")}, "copies": 1, "rse_expression": "DISK", "account": "root", "delay_injection": 3600,
	}, "rules")

	preview := *s.preview().Reaper
	require.Equal(t, Reaping{Unruled: 3, Unlocked: 1}, preview)
	require.Contains(t, preview.Warning(), "up to 3 replicas that the source keeps without a rule, and 1 that")

	var lines []string
	report, err := Compare(t.Context(), Config{Source: s.tables, Target: s.cluster, Differs: func(d Difference) { lines = append(lines, d.String()) }})
	require.NoError(t, err)
	require.Contains(t, lines, "tombstone data:cache at DISK: differs: none instead of "+cachedSince)
	require.Equal(t, []string{"data:pending at DISK"}, noted(&report, "a rule at the target locks the replica, so it has no tombstone").Items)
}

func TestReportCountsACollectionOnce(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) { s.ruled(s.tables, "shrinks", "DISK", s.store(s.tables, "DISK", 10, "1", "2")) })
	s.ruleFor("1", "TAPE", 0)
	s.ruleFor("2", "TAPE", 0)
	require.NoError(t, s.cluster.Detach(t.Context(), did("shrinks"), []client.DIDName{did("1"), did("2")}))
	preview := s.preview()
	require.Equal(t, Note{Kind: kindCollection, Reason: whyChildren, Count: 1, Items: []string{"data:shrinks"}}, noted(&preview, whyChildren))
}
