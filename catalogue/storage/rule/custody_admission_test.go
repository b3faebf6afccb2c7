package rule_test

import (
	"fmt"
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

func joes(name string, bytes uint64) *command.NewFile {
	return &command.NewFile{Scope: "j", Name: name, Bytes: bytes}
}

func joesAt(path string) *command.NewFile {
	return &command.NewFile{Scope: "j", Name: fmt.Sprintf("%x", path), Bytes: 1, Pfn: storageHost + path}
}

// addChosen adds an RSE at which clients choose the paths, and ann's file f there.
func (s *store) addChosen(name, prefix, path string) {
	s.t.Helper()
	done(s, rse.Add, &command.AddRSE{Name: name, Uuid: fmt.Appendf(nil, "%16s", name), Settings: &command.RSESettings{Deterministic: of(false)}})
	s.serve(name, prefix)
	f := fileF('A')
	f.Pfn = storageHost + path
	s.says("root", name, f)
}

func TestPathsOfOtherRSEsAreRefused(t *testing.T) {
	s := newCustody(t, kv.Level10)
	s.says("joe", chosen, joesAt("/site/data/before"))
	s.addChosen("INNER", "/site/data", "/site/data/f")
	s.addChosen("OUTER", "/", "/site/outer/f")
	for _, path := range []string{"/site/data/f", "/site/data/free", "/site//data/f", "/site/%64ata/f", "/site/outer/f", "/site/outer//f"} {
		require.Equal(t, command.CodeInvalidPath, command.CodeOf(s.trySaying("joe", chosen, joesAt(path))), path)
	}
	s.says("joe", chosen, joesAt("/site/database"), joesAt("/site/outer/free"))
	s.says("root", chosen, joesAt("/site/data/free"))

	s.permit("update_replicas_states", "anyone")
	require.Equal(t, command.CodeInvalidPath, command.CodeOf(tryAs(s, "joe", catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{
		Rse: chosen, Files: []*command.ReplicaChange{{Scope: "j", Name: joesAt("/site/database").Name, State: 'A', Path: "/data/f"}},
	})))

	s = newCustody(t, kv.Level9)
	s.addChosen("INNER", "/site/data", "/site/data/f")
	s.says("joe", chosen, joesAt("/site/data/f"))
}

func TestPathOfADeterministicRSEIsRefused(t *testing.T) {
	s := newCustody(t, kv.Level10)
	one, err := rse.Get(s.tx, "ONE")
	require.NoError(t, err)
	path := one.Path("s", "f")
	done(s, rse.Add, &command.AddRSE{Name: "IN_USERDISK", Uuid: []byte("in.............."), Settings: &command.RSESettings{Deterministic: of(false)}})
	s.serve("IN_USERDISK", "/ONE/s")
	require.ErrorContains(t, s.trySaying("joe", "IN_USERDISK", joesAt("/ONE/"+path)), "is that of a replica at ONE")
	s.says("joe", "IN_USERDISK", joesAt("/ONE/s/free"))
}

func TestTombstoneOnAnothersFileNeedsThePermission(t *testing.T) {
	doomed := fileF('A')
	doomed.Tombstone = 1
	newCustody(t, kv.Level9).says("joe", scratch, doomed)
	s := newCustody(t, kv.Level10)
	require.Equal(t, command.CodeAccessDenied, command.CodeOf(s.trySaying("joe", scratch, doomed)))
	s.permit("set_tombstone", "anyone")
	s.says("joe", scratch, doomed)
}

func TestOwnerRegistersWithATombstone(t *testing.T) {
	known, added := fileF('A'), joes("x", 1)
	known.Tombstone, added.Tombstone = 1, 1
	s := newCustody(t, kv.Level10)
	s.says("ann", scratch, known)
	s.says("joe", scratch, added)
	require.Equal(t, []string{scratch, scratch}, append(s.reaped(), s.reaped()...))
}

func TestClaimedSizesAreBounded(t *testing.T) {
	newCustody(t, kv.Level9).says("joe", scratch, joes("huge", math.MaxInt64))
	s := newCustody(t, kv.Level10)
	set := func(name, value string) {
		done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: name, Value: value}})
	}
	done(s, limit.Delete, &command.DeleteAccountLimit{Account: "joe", Rse: scratch})
	require.ErrorContains(t, s.trySaying("joe", scratch, joes("huge", 1e14+1)), "the limit is 100 (cluster setting share/file-terabytes)")
	for i := range 10 {
		s.says("joe", scratch, joes(fmt.Sprint(i), 1e14))
	}
	require.ErrorContains(t, s.trySaying("joe", scratch, joes("more", 1)), "the limit is 1000 (cluster setting share/unlocked-terabytes)")
	s.says("ann", scratch, fileF('A'))

	set("share/file-terabytes", "1")
	set("share/unlocked-terabytes", "1000000000")
	require.Equal(t, command.CodeTooManyItems, command.CodeOf(s.trySaying("joe", scratch, joes("more", 1e12+1))))
	s.says("joe", scratch, joes("more", 1e12))
}

func TestUnlockedReplicasLeaveLessRoomForRules(t *testing.T) {
	add := func(s *store, scope, name, expression string) error {
		return try(s, rule.Add, &command.AddRules{
			Dids: []*command.DIDName{{Scope: scope, Name: name}}, Ids: s.id(), Options: &command.RuleOptions{Account: "joe", RseExpression: expression, Copies: 1},
		})
	}
	s := newCustody(t, kv.Level9)
	s.says("joe", scratch, joes("a", 995))
	require.NoError(t, add(s, "s", "f", scratch))

	s = newCustody(t, kv.Level10)
	s.says("joe", scratch, joes("a", 500), joes("b", 495))
	refusal := add(s, "s", "f", scratch)
	require.Equal(t, command.CodeInsufficientAccountLimit, command.CodeOf(refusal))
	require.ErrorContains(t, refusal, "that no rule locks")
	for i := range 8 { // the choice among RSEs is random
		name := fmt.Sprint("other", i)
		s.says("root", "ONE", &command.NewFile{Scope: "s", Name: name, Bytes: 10})
		require.NoError(t, add(s, "s", name, scratch+"|TWO"))
	}
	require.NoError(t, add(s, "j", "a", scratch), "its own replica does not count twice")
	require.NoError(t, add(s, "j", "b", scratch))

	s = newCustody(t, kv.Level10)
	s.says("joe", scratch, joes("a", 500))
	done(s, limit.Set, &command.SetAccountLimit{Account: "joe", RseExpression: "*", Bytes: 505})
	require.Equal(t, command.CodeInsufficientAccountLimit, command.CodeOf(add(s, "s", "f", "TWO")), "global limit")

	s = newCustody(t, kv.Level10)
	s.says("joe", scratch, joes("a", 985))
	require.NoError(t, try(s, rule.Add, &command.AddRules{
		Dids: []*command.DIDName{{Scope: "j", Name: "a"}, {Scope: "s", Name: "f"}}, Ids: append(s.id(), s.id()...),
		Options: &command.RuleOptions{Account: "joe", RseExpression: scratch, Copies: 1},
	}), "nor within one command")
}

func TestUnlockedReplicasCountAgainstTheQuota(t *testing.T) {
	for element, code := range map[string]command.Code{"TWO": command.CodeAccessDenied, scratch: command.CodeInsufficientAccountLimit} {
		newCustody(t, kv.Level9).says("joe", element, joes("a", 999))
		s := newCustody(t, kv.Level10)
		s.says("joe", element, joes("a", 999))
		s.says("joe", element, joes("a", 999))
		require.Equal(t, code, command.CodeOf(s.trySaying("joe", element, joes("b", 999))))
		require.ErrorContains(t, s.trySaying("joe", element, joes("b", 999)), "999 bytes that it has registered")
		require.ErrorContains(t, s.trySaying("joe", element, joes("b", 999)), "of 1000 bytes")
		id := s.id()
		done(s, rule.Add, &command.AddRules{
			Dids: []*command.DIDName{{Scope: "j", Name: "a"}}, Ids: id, Options: &command.RuleOptions{Account: "joe", RseExpression: element, Copies: 1},
		})
		require.Equal(t, code, command.CodeOf(s.trySaying("joe", element, joes("b", 999))))
		s.expireRule(s.find(id))
		s.says("joe", element, joes("b", 999))
	}
}

func TestRefusedRegistrationNamesItsCause(t *testing.T) {
	const refusal = "Account joe can not add file replicas on TWO. "
	foreign := &command.NewFile{Scope: "s", Name: "new", Bytes: 10}
	s := newCustody(t, kv.Level9)
	require.EqualError(t, s.trySaying("joe", "TWO", foreign), refusal)
	require.EqualError(t, s.trySaying("joe", "TWO", joes("b", 1001)), refusal)

	s = newCustody(t, kv.Level10)
	require.ErrorContains(t, s.trySaying("joe", "TWO", joes("b", 1001)), "1001 more bytes")
	s.says("joe", "TWO", joes("a", 10))
	require.EqualError(t, s.trySaying("joe", "TWO", joes("b", 1), foreign), refusal+"It may register files there only in its own scopes, and does not own the scope s. ")
	require.EqualError(t, s.trySaying("joe", "TWO", joes("b", 991)), refusal+"With 991 more bytes, its quota of 1000 bytes, or a global one, would be reached or exceeded. "+
		"Its rules count against it, and 10 bytes that it has registered and that no rule locks. "+
		"Quotas of joe: 1000 bytes at TWO (10 used). An admin can raise them: dapple account limit joe TWO BYTES")

	done(s, rse.SetLimit, &command.SetRSELimit{Rse: "TWO", Name: rse.LimitTotal, Value: 100})
	require.ErrorContains(t, s.trySaying("joe", "TWO", joes("b", 200)), refusal+"TWO has no space for 200 more bytes: its limit MaxSpaceAvailable is reached. The limit is ")

	s.permit("add_replicas", "admin")
	require.EqualError(t, s.trySaying("joe", "TWO", foreign), refusal)
	require.EqualError(t, s.trySaying("joe", "TWO", joes("b", 991)), refusal)
}

func TestClaimsTakeNoSpaceFromOthers(t *testing.T) {
	missing := func(s *store) uint64 {
		element, err := rse.Get(s.tx, scratch)
		require.NoError(t, err)
		space, err := rse.SpaceOf(s.tx, element.ID, s.now)
		require.NoError(t, err)
		return space.Missing()
	}
	for level, want := range map[uint64]uint64{kv.Level9: 100, kv.Level10: 0, kv.Level11: 0} {
		s := newCustody(t, level)
		done(s, rse.SetLimit, &command.SetRSELimit{Rse: scratch, Name: rse.LimitTotal, Value: 500})
		done(s, rse.SetLimit, &command.SetRSELimit{Rse: scratch, Name: rse.LimitMinFree, Value: 100})
		done(s, rse.SetUsage, &command.SetRSEUsage{Rse: scratch, Source: rse.UsageSourceStorage, Free: of(uint64(500))})
		s.says("joe", scratch, joes("all", 500))
		require.Equal(t, want, missing(s))
		if level < kv.Level10 {
			continue
		}
		require.Equal(t, command.CodeRSEOverQuota, command.CodeOf(s.trySaying("joe", scratch, joes("more", 1))))
		s.says("ann", scratch, fileF('C'))
		s.ruleOf("ann", scratch, false)

		done(s, rse.SetUsage, &command.SetRSEUsage{Rse: scratch, Source: rse.UsageSourceStorage, Free: of(uint64(30))})
		require.EqualValues(t, 70, missing(s), "the storage confirms the claim")
	}
}
