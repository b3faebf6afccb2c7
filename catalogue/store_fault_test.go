package catalogue_test

import (
	"iter"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// faultyDo checks that a command returns every failure of the store, and then runs it.
func faultyDo[C any](s *didStore, issuer string, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) {
	s.t.Helper()
	at := s.at(issuer)
	require.NoError(s.t, txtest.Faults(s.t.(*testing.T), s.tx, func(tx changes.Tx) error {
		_, err := run(tx, at, txtest.WithRecords(c))
		return err
	}))
	didDo(s, issuer, run, c)
}

func setMetadata(name string, recursive bool, set map[string]string, remove ...string) *command.SetMetadata {
	return &command.SetMetadata{Recursive: recursive, Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: set, Delete: remove}}}
}

// Every command returns the failure of any read of the store, at every feature level.
func TestCommandsReturnFailuresOfTheStore(t *testing.T) {
	for _, level := range txtest.Levels {
		t.Run("level "+strconv.FormatUint(level, 10), func(t *testing.T) {
			s := newReplicaStore(t)
			s.level(level)
			s.collections(command.TypeDataset, "d1", "d2", "d3")
			s.collections(command.TypeContainer, "c1", "c2")
			testCollectionFaults(s)
			testReplicaFaults(s)
			testBadFaults(s)
		})
	}
}

func testCollectionFaults(s *didStore) {
	faultyDo(s, "root", catalogue.AddReplicas, addTo("ONE", newFile("f1", func(f *command.NewFile) { f.Meta = map[string]string{"events": "3"} }), newFile("f2")))
	s.files("f3", "f4", "a.zip", "b.zip")
	faultyDo(s, "root", catalogue.AttachDIDs, attachTo("d1", "f1", "f2", "a.zip"))
	faultyDo(s, "root", catalogue.AttachDIDs, attachAt("d2", "TWO", sized("f1", 10), sized("new", 10)))
	faultyDo(s, "root", catalogue.AttachDIDs, attachTo("c1", "d1", "d2"))
	faultyDo(s, "root", catalogue.AttachDIDs, attachTo("c2", "c1"))
	faultyDo(s, "root", catalogue.AttachDIDs, pack("a.zip", sized("p1", 3), sized("p2", 3)))
	faultyDo(s, "root", catalogue.AttachDIDs, pack("b.zip", sized("p2", 3), sized("f4", 10)))
	faultyDo(s, "root", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{
		{Scope: "s", Name: "d4", Type: uint32(command.TypeDataset), Rse: "TWO", Account: "bob", Children: []*command.Child{sized("f2", 10)}},
	}})
	faultyDo(s, "root", catalogue.SetMetadata, setMetadata("f1", false, map[string]string{"events": "5", "own": "1"}))
	faultyDo(s, "root", catalogue.SetMetadata, setMetadata("d1", true, map[string]string{"campaign": `"x"`}))
	faultyDo(s, "root", catalogue.SetMetadata, setMetadata("f1", false, nil, "own"))
	faultyDo(s, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "c1"})
	faultyDo(s, "root", catalogue.DetachDIDs, detachFrom("c1", "d2"))
	faultyDo(s, "root", catalogue.DetachDIDs, detachFrom("d1", "f1"))
}

func testReplicaFaults(s *didStore) {
	faultyDo(s, "root", catalogue.Registrar{}.AddReporting, &command.AddReplicasReporting{Rse: "ND", Files: []*command.NewFile{
		newFile("n1", withPFN("davs://nd.example:443/dav/n1")), newFile("f3", withPFN("davs://nd.example:443/dav/f3")),
	}})
	faultyDo(s, "root", catalogue.UpdateReplicaStates, updateAt("ND", &command.ReplicaChange{Scope: "s", Name: "n1", State: 'A', Path: "/other"}))
	faultyDo(s, "root", catalogue.UpdateReplicaStatesIf, &command.UpdateReplicaStatesIf{
		Update: updateAt("ND", change("n1", command.StateUnavailable)), Versions: []uint64{s.replica("ND", "n1").Revision},
	})
	faultyDo(s, "root", catalogue.SetTombstones, &command.SetTombstones{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "n1", Rse: "ND"}}})
	faultyDo(s, "root", catalogue.Quarantine, &command.Quarantine{Rse: "ND", Files: []*command.Quarantine_File{{Path: "/dark", Scope: "s", Name: "dark"}}})
	faultyDo(s, "root", catalogue.DeleteReplicasIf, &command.DeleteReplicasIf{Deletion: deleteAt("ND", "n1"), Versions: []uint64{s.replica("ND", "n1").Revision}})
	faultyDo(s, "root", catalogue.DeleteReplicas, deleteAt("ONE", "a.zip", "b.zip", "f2", "f4"))
}

func testBadFaults(s *didStore) {
	s.add("ONE", newFile("b1"), newFile("b2"), newFile("b3"))
	faultyDo(s, "root", catalogue.DeclareBad, badAt("ONE", "b1"))
	faultyDo(s, "root", catalogue.DeclareBad, &command.DeclareBad{Pfns: []string{s.pfn("ONE", "b2")}, Reason: "lost"})
	faultyDo(s, "root", catalogue.DeclareSuspicious, &command.DeclareSuspicious{Pfns: []string{s.pfn("ONE", "b3"), "davs://nowhere:1/x"}})
	ends := s.at("").Time + 20_000_000
	unavailable := &command.DeclareBadPFNs{State: 'T', ExpiresAt: ends, Pfns: []string{s.pfn("ONE", "b3"), s.pfn("ONE", "unknown")}}
	faultyDo(s, "root", catalogue.DeclareBadPFNs, unavailable)
	faultyDo(s, "root", catalogue.DeclareBadPFNs, unavailable)
	faultyDo(s, "root", catalogue.UpdateReplicaStates, updateAt("ONE", change("b1", command.StateAvailable)))
	faultyDo(s, "root", catalogue.DeleteReplicas, deleteAt("ONE", "b2"))
	s.revision += 30
	faultyDo(s, "", catalogue.ExpireUnavailable, &command.ExpireUnavailable{Limit: 10})
	require.Equal(s.t, command.StateAvailable, s.replica("ONE", "b3").State)
}

// The commands that remove and restore expired DIDs return the failures of the store, in every
// phase of a collection.
func TestLifetimesReturnFailuresOfTheStore(t *testing.T) {
	for _, level := range txtest.Levels[1:] {
		t.Run("level "+strconv.FormatUint(level, 10), func(t *testing.T) {
			s := newDIDStore(t)
			s.level(level)
			s.files("f1", "f2", "a.zip")
			s.collections(command.TypeDataset, "d1", "d2")
			s.collections(command.TypeContainer, "c1", "c2")
			s.attach("d1", "f1", "f2")
			s.attach("d2", "f1")
			s.attach("c1", "d1", "d2")
			s.attach("c2", "c1")
			didDo(s, "root", catalogue.SetMetadata, setMetadata("f1", false, map[string]string{"events": "3", "own": "1"}))
			didDo(s, "root", catalogue.SetMetadata, setMetadata("d1", false, map[string]string{"own": "1"}))
			faultyDo(s, "", catalogue.BackfillIndexes, &command.IndexLifetimes{Limit: 100})
			s.endNow("c1", "d1", "f1")
			for s.work().Expire {
				faultyDo(s, "", catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: 1})
			}
			s.gone("c1")
			s.gone("d1")
			require.Empty(t, parentNames(t, s.tx, "f1"))
			faultyDo(s, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Limit: 1, Dids: namesOf("d1", "c1")})
			for s.work().Expire {
				faultyDo(s, "", catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: 1})
			}
			require.Equal(t, []string{"d1/f1", "d1/f2"}, s.filesOf("d1"))
			require.Equal(t, []string{"c2"}, parentNames(t, s.tx, "c1"))

			s.endNow("c1")
			faultyDo(s, "", catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: 100})
			didDo(s, "root", catalogue.SetSetting, set(catalogue.SettingResurrectWindow, "0s"))
			faultyDo(s, "", catalogue.ForgetExpired, &command.ForgetExpired{Limit: 100})
			require.False(t, s.work().Forget)
			_, kept, err := did.LoadEnded(s.tx, kv.Ref{Scope: 2, Name: "c1"})
			require.NoError(t, err)
			require.False(t, kept)
		})
	}
}

// Queries return the failures of the store instead of an answer that lacks something.
func TestQueriesReturnFailuresOfTheStore(t *testing.T) {
	s := newReplicaStore(t)
	s.files("f", "g", "a.zip")
	s.add("ND", newFile("f", withPFN("davs://nd.example:443/dav/f")))
	s.collections(command.TypeDataset, "ds")
	s.collections(command.TypeContainer, "c")
	s.attach("ds", "f", "a.zip")
	s.attach("c", "ds")
	didDo(s, "root", catalogue.AttachDIDs, pack("a.zip", sized("f", 10), sized("p", 3)))
	const guid = "0123456789abcdef0123456789abcdef"
	didDo(s, "root", catalogue.SetMetadata, setMetadata("f", false, map[string]string{"guid": strconv.Quote(guid), "own": "1"}))
	didDo(s, "root", catalogue.DeclareBad, badAt("ONE", "g"))
	didDo(s, "root", catalogue.DeclareSuspicious, &command.DeclareSuspicious{Pfns: []string{s.pfn("ONE", "f")}, Reason: "slow"})
	didDo(s, "root", catalogue.Quarantine, &command.Quarantine{Rse: "ONE", Files: []*command.Quarantine_File{{Path: "/dark"}}})
	one, err := rse.Get(s.tx, "ONE")
	require.NoError(t, err)

	search := func(o query.SearchOptions, conditions ...query.Condition) func(kv.View) (int, error) {
		return func(v kv.View) (int, error) {
			search, err := query.NewSearch("s", [][]query.Condition{conditions}, o)
			require.NoError(t, err)
			return countRows(search.DIDs(v, always))
		}
	}
	for name, query := range map[string]struct {
		rows int
		run  func(v kv.View) (int, error)
	}{
		"replicas": {4, func(v kv.View) (int, error) {
			list, err := query.NewReplicaList(v, query.ReplicaQuery{
				DIDs: named("c", "f", "p", "g"), Expression: "ONE|ND", AllStates: true, ResolveArchives: true, ResolveParents: true,
			})
			if err != nil {
				return 0, err
			}
			var refs []query.ListedRef
			for f, err := range list.Files() {
				if err != nil {
					return 0, err
				}
				refs = append(refs, f.Ref())
			}
			return countRows(list.Again(refs))
		}},
		"dataset's replicas":   {3, func(v kv.View) (int, error) { return countRows(query.DatasetReplicas(v, "s", "ds", true, 0)) }},
		"datasets at an RSE":   {1, func(v kv.View) (int, error) { return countRows(query.DatasetsAtRSE(v, "ONE")) }},
		"children":             {2, func(v kv.View) (int, error) { return countRows(did.Children(v, "s", "ds")) }},
		"files":                {2, func(v kv.View) (int, error) { return countRows(did.Files(v, "s", "c")) }},
		"parents":              {1, func(v kv.View) (int, error) { return countRows(did.Parents(v, "s", "f")) }},
		"constituents":         {2, func(v kv.View) (int, error) { return countRows(did.Constituents(v, "s", "a.zip")) }},
		"files at PFNs":        {1, func(v kv.View) (int, error) { return countRows(did.FilesAtPFNs(v, "", []string{s.pfn("ONE", "f")})) }},
		"scope":                {6, func(v kv.View) (int, error) { return countRows(query.InScope(v, "s", true)) }},
		"below a collection":   {3, func(v kv.View) (int, error) { return countRows(query.Under(v, "s", "c", true)) }},
		"search":               {2, search(query.SearchOptions{Recursive: true}, query.Condition{Key: "name", Value: "*"})},
		"search below":         {4, search(query.SearchOptions{Type: "all", Recursive: true}, query.Condition{Key: "name", Value: "c"})},
		"search by own key":    {1, search(query.SearchOptions{}, query.Condition{Key: "own", Value: "1"}, query.Condition{Key: "scope", Value: "s"})},
		"search for all types": {6, search(query.SearchOptions{Type: "all"}, query.Condition{Key: "hidden", Value: "false"})},
		"GUID": {1, func(v kv.View) (int, error) {
			return countRows(query.ParentsByGUID(v, guid, func() error { return nil }))
		}},
		"declarations": {2, func(v kv.View) (int, error) { return countRows(query.BadReplicas(v, query.BadFilter{RSE: "ONE"})) }},
		"declarations in a state": {1, func(v kv.View) (int, error) {
			return countRows(query.BadReplicas(v, query.BadFilter{State: command.BadStateBad}))
		}},
		"summary of declarations": {2, func(v kv.View) (int, error) {
			all, err := query.SummarizeBad(v, "", 0, 0)
			return len(all), err
		}},
		"suspicious replicas": {1, func(v kv.View) (int, error) {
			return countRows(query.SuspiciousReplicas(v, query.SuspiciousFilter{}))
		}},
		"quarantine": {1, func(v kv.View) (int, error) { return countRows(catalogue.QuarantinedFiles(v, one)) }},
		"lifetimes": {0, func(v kv.View) (int, error) {
			_, err := catalogue.LifetimesDue(v, 1)
			return 0, err
		}},
	} {
		t.Run(name, func(t *testing.T) {
			rows := 0
			require.NoError(t, txtest.Faults(t, s.tx, func(tx changes.Tx) (err error) {
				rows, err = query.run(tx)
				return err
			}))
			require.Equal(t, query.rows, rows)
		})
	}
}

func countRows[T any](rows iter.Seq2[T, error]) (n int, err error) {
	for _, err := range rows {
		if err != nil {
			return n, err
		}
		n++
	}
	return n, nil
}

// A store that fails is never reported as sound.
func TestInvariantsNoticeFailuresOfTheStore(t *testing.T) {
	s := newReplicaStore(t)
	s.files("f", "g", "a.zip")
	s.add("ND", newFile("f", withPFN("davs://nd.example:443/dav/f")))
	s.collections(command.TypeDataset, "ds", "ended")
	s.collections(command.TypeContainer, "c")
	s.attach("ds", "f", "g")
	s.attach("ended", "f")
	s.attach("c", "ds", "ended")
	didDo(s, "root", catalogue.AttachDIDs, pack("a.zip", sized("p", 3)))
	didDo(s, "root", catalogue.SetMetadata, lifetimeOf("f", "1000"))
	s.endNow("ended")
	s.expire(100)
	didDo(s, "root", catalogue.DeclareBadPFNs, &command.DeclareBadPFNs{State: 'T', ExpiresAt: s.at("").Time + 10, Pfns: []string{s.pfn("ONE", "f"), s.pfn("ONE", "no")}})
	didDo(s, "root", catalogue.Quarantine, &command.Quarantine{Rse: "ONE", Files: []*command.Quarantine_File{{Path: "/dark"}}})
	didDo(s, "root", account.SetAttribute, &command.SetAccountAttribute{Account: "bob", Key: "k", Value: "v"})
	didDo(s, "root", rse.SetDistance, &command.SetDistance{Source: "ONE", Destination: "TWO", Distance: 3})
	didDo(s, "root", rse.SetUsage, &command.SetRSEUsage{Rse: "ONE", Source: "storage", Used: new(uint64(1))})
	didDo(s, "root", rse.SetLimit, &command.SetRSELimit{Rse: "ONE", Name: "min", Value: 1})
	didDo(s, "root", account.AddJoinToken, &command.AddJoinToken{Digest: make([]byte, account.JoinTokenDigestLen), Lifetime: 60})
	require.NoError(t, txtest.Faults(t, s.tx, func(tx changes.Tx) error {
		if invariants.Check(tx) != nil {
			return txtest.ErrStore // a violation may contain the failure as text only
		}
		return nil
	}))
}
