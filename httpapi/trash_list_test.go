package httpapi

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// trashed is the test's own record of an entry.
type trashed struct {
	entry                      *trash.Entry
	rse, scope, owner, deleter string
}

// trashStory adds and removes entries at random. joe owns the scope j, and ann is the mover of ONE.
type trashStory struct {
	*testServer
	random  *rand.Rand
	entries []trashed
	lastID  uint64
}

func (s *trashStory) change() {
	tx := s.Store.Tx
	if len(s.entries) > 0 && s.random.IntN(4) == 0 {
		i := s.random.IntN(len(s.entries))
		require.NoError(s.T, trash.Delete(tx, s.entries[i].entry))
		s.entries = slices.Delete(s.entries, i, i+1)
		return
	}
	accounts, element := []string{"root", "root", "joe", "ann"}, s.random.IntN(3)
	one := trashed{nil, []string{"ONE", "TWO", "THREE"}[element], []string{"s", "s", "j"}[s.random.IntN(3)], accounts[s.random.IntN(4)], accounts[s.random.IntN(4)]}
	idOf := func(name string) uint32 {
		a, err := account.Get(tx, name)
		require.NoError(s.T, err)
		return a.ID
	}
	scope, _, err := account.FindScopeID(tx, one.scope)
	require.NoError(s.T, err)
	s.lastID++
	one.entry = &trash.Entry{
		ID: s.lastID, RSE: uint32(element + 1), File: kv.Ref{Scope: scope, Name: fmt.Sprint("f", s.random.IntN(20))}, Owner: idOf(one.owner), Path: "/p",
		Deleted: int64(s.lastID/3) * 1_000_000, // several entries have the same time, as after a rewind of the log time
		Release: did.Release{Cause: command.DeletedByRepair, Account: idOf(one.deleter)},
	}
	one.entry.Release.Rule = [][16]byte{{}, {0xab, 0x10}, {0xab, 0x1f}, {0xac, 15: 1}}[s.random.IntN(4)]
	require.NoError(s.T, trash.Put(tx, one.entry))
	s.entries = append(s.entries, one)
}

// listIDs reads a list in pages.
func (s *trashStory) listIDs(issuer, query string) (ids []uint64) {
	for after := ""; ; {
		page := s.Do("GET", "/trash?page_size=4&"+query+after, "", apitest.As(issuer)).Want(s.T, 200, "")
		for _, line := range page.Lines(s.T) {
			ids = append(ids, uint64(line.(map[string]any)["id"].(float64)))
		}
		if after = "&after=" + page.Header().Get(edge.HeaderNext); after == "&after=" {
			return ids
		}
	}
}

func (s *trashStory) compareLists() {
	require.NoError(s.T, invariants.Check(s.Store.Tx))
	isRecent := func(e trashed) bool { return e.entry.Deleted >= 7_000_000 }
	for query, selects := range map[string]func(trashed) bool{
		"":                                  func(trashed) bool { return true },
		"rse_expression=TWO":                func(e trashed) bool { return e.rse == "TWO" },
		"rse_expression=ONE|THREE":          func(e trashed) bool { return e.rse != "TWO" },
		"deleted_by=joe":                    func(e trashed) bool { return e.deleter == "joe" },
		"deleted_by=ann&rse_expression=ONE": func(e trashed) bool { return e.deleter == "ann" && e.rse == "ONE" },
		"deleted_by=unknown":                func(trashed) bool { return false },
		"id=9,3,9,999":                      func(e trashed) bool { return e.entry.ID == 3 || e.entry.ID == 9 },
		"scope=s&prefix=f1":                 func(e trashed) bool { return e.scope == "s" && strings.HasPrefix(e.entry.File.Name, "f1") },
		"scope=j&deleted_by=root":           func(e trashed) bool { return e.scope == "j" && e.deleter == "root" },

		"rule_id=a":                              func(e trashed) bool { return e.entry.Release.Rule[0] != 0 },
		"rule_id=ab1f":                           func(e trashed) bool { return e.entry.Release.Rule[1] == 0x1f },
		"rule_id=ab10" + strings.Repeat("0", 28): func(e trashed) bool { return e.entry.Release.Rule[1] == 0x10 },
		"rule_id=ab10" + strings.Repeat("0", 30): func(trashed) bool { return false },
		"rule_id=00":                             func(trashed) bool { return false },
		"rule_id=AB1F-00":                        func(e trashed) bool { return e.entry.Release.Rule[1] == 0x1f },
		"rule_id=ab1&scope=j&since=1969-01-01":   func(e trashed) bool { return e.entry.Release.Rule[0] == 0xab && e.scope == "j" },

		"since=1969-01-01":                             func(trashed) bool { return true },
		"since=2999-01-01":                             func(trashed) bool { return false },
		"since=1970-01-01T00:00:07":                    isRecent,
		"since=1970-01-01T00:00:07&rse_expression=TWO": func(e trashed) bool { return isRecent(e) && e.rse == "TWO" },
		"since=1970-01-01T00:00:07&deleted_by=joe":     func(e trashed) bool { return isRecent(e) && e.deleter == "joe" },
		"since=1970-01-01T00:00:07&id=3,30,31":         func(e trashed) bool { return e.entry.ID == 30 || e.entry.ID == 31 },
		"since=1970-01-01T00:00:07&scope=j":            func(e trashed) bool { return isRecent(e) && e.scope == "j" },
		"scope=s&prefix=f1&since=1970-01-01T00:00:07": func(e trashed) bool {
			return isRecent(e) && e.scope == "s" && strings.HasPrefix(e.entry.File.Name, "f1")
		},
		"scope=s&name=f1&since=1970-01-01T00:00:07": func(e trashed) bool { return isRecent(e) && e.scope == "s" && e.entry.File.Name == "f1" },
	} {
		entries := slices.Clone(s.entries)
		if strings.HasPrefix(query, "scope") && !strings.Contains(query, "since") {
			slices.SortStableFunc(entries, func(a, b trashed) int { return strings.Compare(a.entry.File.Name, b.entry.File.Name) })
		}
		for _, issuer := range []string{"root", "joe", "ann"} {
			var want []uint64
			for _, e := range entries {
				if selects(e) && (issuer == "root" || e.owner == issuer || issuer == "joe" && e.scope == "j" || issuer == "ann" && e.rse == "ONE") {
					want = append(want, e.entry.ID)
				}
			}
			require.Equal(s.T, want, s.listIDs(issuer, query), "%s: %s", issuer, query)
		}
	}
}

// The lists are right at feature level 10, while the index by account is built, and afterwards.
func TestTrashListsAgreeWithModel(t *testing.T) {
	s := &trashStory{testServer: newTestServer(t), random: rand.New(rand.NewPCG(1, 0))}
	s.Command(command.TypeGenesis, &command.Genesis{
		Schema: kv.SchemaVersion, Features: kv.Level10, ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32),
	})
	s.Command(command.TypeAddAccount, &command.AddAccount{Name: "joe", Type: "USER"})
	s.Command(command.TypeAddAccount, &command.AddAccount{Name: "ann", Type: "USER"})
	for _, target := range []string{"/rses/ONE", "/rses/TWO", "/rses/THREE", "/accounts/root/scopes/s", "/accounts/joe/scopes/j"} {
		s.Do("POST", target, "{}").Want(t, 201, "")
	}
	s.Do("POST", "/rses/ONE/attr/"+account.AttributeMoverAccounts, `{"value": "ann"}`).Want(t, 201, "")
	for range 50 {
		s.change()
	}
	s.compareLists()
	s.Do("GET", "/trash?rule_id=abxy", "").Want(t, 400, "ValueError")
	s.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level11})
	for range 8 {
		for range 3 {
			s.change()
		}
		s.CommandAs("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: 10})
		s.compareLists()
	}
	complete, err := kv.Indexed(s.Store.Tx)
	require.NoError(t, err)
	require.True(t, complete)
	for _, query := range []string{"id=", "id=1,x", "id=-1", "prefix=f", "scope=s&name=f&prefix=f", "name=f", "since=yesterday"} {
		s.Do("GET", "/trash?"+query, "").Want(t, 400, "ValueError")
	}
	s.Do("GET", "/trash?since=2020-01-01&scope=unknown", "").Want(t, 404, "ScopeNotFound")
}

func TestListOfWithdrawnFilesReadsNoOtherEntry(t *testing.T) {
	s := &trashStory{testServer: newTestServer(t)}
	s.Command(command.TypeGenesis, &command.Genesis{
		Schema: kv.SchemaVersion, Features: kv.Level18, ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32),
	})
	s.Command(command.TypeAddAccount, &command.AddAccount{Name: "joe", Type: "USER"})
	for _, target := range []string{"/rses/ONE", "/accounts/root/scopes/s"} {
		s.Do("POST", target, "{}").Want(t, 201, "")
	}
	scope, err := account.GetScope(s.Store.Tx, "s")
	require.NoError(t, err)

	joe, err := account.Get(s.Store.Tx, "joe")
	require.NoError(t, err)
	s.Command(command.TypeAddAccount, &command.AddAccount{Name: "ann", Type: "USER"})

	keeps := []int64{1, trash.UntilReplaced, trash.UntilEmptied}
	for id := range uint64(18) {
		e := &trash.Entry{ID: id + 1, RSE: 1, File: kv.Ref{Scope: scope.ID, Name: fmt.Sprint("f", 99-id)}, Path: "/p", Keep: keeps[id%3]}
		e.Release.Cause = command.DeletedByRepair
		if id < 6 {
			e.Owner = joe.ID
		}
		require.NoError(t, trash.Put(s.Store.Tx, e))
		file := &did.DID{Type: command.TypeFile, Withdrawn: e.IsWithdrawn(), Replicas: []did.Replica{{RSE: e.RSE, State: command.StateAvailable}}}
		s.Store.Tx.Put(trash.SnapshotKey(e.ID), trash.AppendSnapshot(nil, &trash.Snapshot{DID: file}))
	}
	require.Empty(t, s.listIDs("ann", "withdrawn=true"))
	require.Equal(t, []uint64{17, 14, 11, 8, 5, 2}, s.listIDs("root", "withdrawn=true&scope=s"))
	s.Do("GET", "/trash?withdrawn=perhaps", "").Want(t, 400, "TypeError")

	s.Store.Tx.Put(trash.Key(1), []byte("unreadable"))
	s.Store.Tx.Put(trash.Key(9), []byte("unreadable"))
	require.Equal(t, []uint64{2, 5, 8, 11, 14, 17}, s.listIDs("root", "withdrawn=true"))
	require.Equal(t, []uint64{2, 5}, s.listIDs("joe", "withdrawn=true"))
}
