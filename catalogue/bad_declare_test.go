package catalogue_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// declared runs a declaration and returns the replicas that could not be declared, as "RSE: item".
func declaredAs[C any](s *didStore, issuer string, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) []string {
	s.t.Helper()
	payload, err := run(s.tx, s.at(issuer), c)
	require.NoError(s.t, err)
	require.NoError(s.t, invariants.Check(s.tx))
	answer := &command.NotDeclared{}
	require.NoError(s.t, proto.Unmarshal(payload, answer))
	var all []string
	for _, r := range answer.Rses {
		for _, item := range r.Items {
			all = append(all, r.Rse+": "+item)
		}
	}
	return all
}

// badStatesOf returns the states of the declarations about a replica, oldest first.
func (s *didStore) badStatesOf(rse, name string) string {
	s.t.Helper()
	var states strings.Builder
	for r, err := range query.BadReplicas(s.tx, query.BadFilter{RSE: rse}) {
		require.NoError(s.t, err)
		if r.Name == name {
			states.WriteByte(byte(r.State))
		}
	}
	return states.String()
}

func badAt(rse string, names ...string) *command.DeclareBad {
	c := &command.DeclareBad{Reason: "broken"}
	for _, name := range names {
		c.Replicas = append(c.Replicas, &command.ReplicaAt{Scope: "s", Name: name, Rse: rse})
	}
	return c
}

func (s *didStore) pfn(rseName, name string) string {
	s.t.Helper()
	r, err := rse.Get(s.tx, rseName)
	require.NoError(s.t, err)
	return r.Protocols[0].PFN(r.Path("s", name))
}

func TestInvariantOfReplicasDeclaredBad(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("a"))
	ref, d, err := did.Find(s.tx, "s", "a")
	require.NoError(t, err)

	key := did.BadKey{RSE: d.Replicas[0].RSE, Ref: ref, Revision: 1}
	did.PutBadReplica(s.tx, key, &did.BadReplica{State: command.BadStateBad, Account: d.Account})
	require.ErrorContains(t, invariants.Check(s.tx), "declared bad, but available")
}

// badReads counts the reads of DIDs, and the searches for declarations in the state BAD.
type badReads struct {
	changes.Tx
	records, searches int
}

func (r *badReads) Get(key []byte) ([]byte, bool, error) {
	if key[0] == kv.TableDID {
		r.records++
	}
	return r.Tx.Get(key)
}

func (r *badReads) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	if bytes.HasPrefix(low, []byte{kv.TableBadState, byte(command.BadStateBad)}) {
		r.searches++
	}
	return r.Tx.Scan(low, high, visit)
}

func TestDeclareBadReadsTheRecordOnceFromLevel20(t *testing.T) {
	for level, want := range map[uint64][]int{kv.Level19: {2, 1}, kv.Level20: {1, 0}} {
		s := newReplicaStore(t)
		s.level(level)
		s.add("ONE", newFile("a"))
		declaration := &command.DeclareBad{Pfns: []string{s.pfn("ONE", "a")}, Reason: "broken"}

		reads := &badReads{Tx: s.tx}
		_, err := catalogue.DeclareBad(reads, s.at("root"), declaration)
		require.NoError(t, err)
		require.Equal(t, want, []int{reads.records, reads.searches}, level)
		require.Equal(t, []string{"ONE: s:a Already declared"}, declaredAs(s, "root", catalogue.DeclareBad, declaration), level)
	}
}

func TestDeclareBad(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("a"), newFile("b"))
	s.add("TWO", newFile("a"))
	nd := "davs://nd.example:443/dav/x/n"
	s.add("ND", newFile("n", withPFN(nd)))

	require.Empty(t, declaredAs(s, "root", catalogue.DeclareBad, badAt("ONE", "a", "a")))
	require.Equal(t, command.StateBad, s.replica("ONE", "a").State)
	require.Equal(t, command.StateAvailable, s.replica("TWO", "a").State)
	require.Equal(t, "B", s.badStatesOf("ONE", "a"))

	again := badAt("ONE", "a", "no", "b")
	require.Equal(t, []string{"ONE: s:a Already declared", "ONE: (s, 'no') Unknown replica"}, declaredAs(s, "root", catalogue.DeclareBad, again))
	require.Equal(t, command.StateBad, s.replica("ONE", "b").State) // the others are still declared

	force := badAt("ONE", "a")
	force.Force = true
	require.Empty(t, declaredAs(s, "root", catalogue.DeclareBad, force))
	require.Equal(t, "B", s.badStatesOf("ONE", "a"))

	dids := badAt("ONE", "a", "no")
	dids.ByDids = true
	require.Equal(t, []string{"ONE: s:a Already declared", "ONE: s:no Unknown replica"}, declaredAs(s, "root", catalogue.DeclareBad, dids))

	byPFN := &command.DeclareBad{Pfns: []string{nd, nd, "davs://nd.example:443/dav/x/no"}}
	require.Equal(t, []string{"ND: davs://nd.example:443/dav/x/no Unknown replica"}, declaredAs(s, "root", catalogue.DeclareBad, byPFN))
	require.Equal(t, []string{"ND: " + nd + " Already declared", "ND: davs://nd.example:443/dav/x/no Unknown replica"}, declaredAs(s, "root", catalogue.DeclareBad, byPFN))
	// At a deterministic RSE the path reveals the name, and its hash is not checked.
	wrong := &command.DeclareBad{Pfns: []string{"davs://one.example:443/dav/s/00/00/no"}}
	require.Equal(t, []string{"ONE: (s, 'no') Unknown replica"}, declaredAs(s, "root", catalogue.DeclareBad, wrong))
}

func TestDeclareBadRefused(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("a"))
	mixed := badAt("ONE", "a")
	mixed.Pfns = []string{s.pfn("ONE", "a")}
	dids := badAt("ONE", "a")
	dids.ByDids = true
	byID := badAt("", "a")
	byID.Replicas[0].RseId = strings.Repeat("0", 32)
	for name, c := range map[string]struct {
		code   command.Code
		issuer string
		c      *command.DeclareBad
	}{
		"no permission":          {command.CodeAccessDenied, "alice", badAt("ONE", "a")},
		"no permission for DIDs": {command.CodeAccessDenied, "alice", dids},
		"no such RSE":            {command.CodeRSENotFound, "root", badAt("NONE", "a")},
		"no such RSE id":         {command.CodeRSENotFound, "root", byID},
		"PFN of no RSE":          {command.CodeReplicaNotFound, "root", &command.DeclareBad{Pfns: []string{s.pfn("ONE", "a"), "davs://nowhere/x"}}},
		"several schemes":        {command.CodeInvalidType, "root", &command.DeclareBad{Pfns: []string{s.pfn("ONE", "a"), "root://onex.example:1094//eos/s/x"}}},
		"PFNs and DIDs":          {command.CodeInvalidType, "root", mixed},
	} {
		t.Run(name, func(t *testing.T) {
			s.t = t
			didRefused(s, c.code, c.issuer, catalogue.DeclareBad, c.c)
		})
	}
}

func TestBadReplicaRecoversOrIsDeleted(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("a"), newFile("b"))
	require.Empty(t, declaredAs(s, "root", catalogue.DeclareBad, badAt("ONE", "a", "b")))
	didDo(s, "root", catalogue.UpdateReplicaStates, updateAt("ONE", change("a", 'A')))
	require.Equal(t, "R", s.badStatesOf("ONE", "a"))
	require.Empty(t, declaredAs(s, "root", catalogue.DeclareBad, badAt("ONE", "a"))) // bad again
	require.Equal(t, "RB", s.badStatesOf("ONE", "a"))
	didDo(s, "root", catalogue.DeleteReplicas, deleteAt("ONE", "a", "b"))
	require.Equal(t, "RD", s.badStatesOf("ONE", "a"))
	require.Equal(t, "D", s.badStatesOf("ONE", "b"))

	// Setting the state does not add a declaration.
	s.add("ONE", newFile("c"))
	didDo(s, "root", catalogue.UpdateReplicaStates, updateAt("ONE", change("c", 'D')))
	require.Empty(t, s.badStatesOf("ONE", "c"))
}

func TestListBad(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("a"), newFile("b"))
	s.add("TWO", newFile("a"))
	declaredAs(s, "root", catalogue.DeclareBad, badAt("ONE", "a", "b"))
	first := s.replica("ONE", "a").Updated
	declaredAs(s, "root", catalogue.DeclareBad, badAt("TWO", "a"))
	declaredAs(s, "root", catalogue.DeclareSuspicious, &command.DeclareSuspicious{Replicas: badAt("ONE", "a").Replicas})
	list := func(f query.BadFilter) (all []string) {
		for r, err := range query.BadReplicas(s.tx, f) {
			require.NoError(t, err)
			all = append(all, r.RSE.Name+"/"+r.Name+"/"+r.State.String())
		}
		return all
	}
	require.Equal(t, []string{"ONE/a/BAD", "ONE/a/SUSPICIOUS", "ONE/b/BAD", "TWO/a/BAD"}, list(query.BadFilter{}))
	require.Equal(t, []string{"ONE/a/BAD", "ONE/b/BAD", "TWO/a/BAD"}, list(query.BadFilter{State: command.BadStateBad}))
	require.Equal(t, []string{"TWO/a/BAD"}, list(query.BadFilter{State: command.BadStateBad, RSE: "TWO"}))
	require.Equal(t, []string{"ONE/a/SUSPICIOUS", "TWO/a/BAD"}, list(query.BadFilter{YoungerThan: first + 1}))
	require.Equal(t, []string{"ONE/a/BAD", "ONE/b/BAD"}, list(query.BadFilter{OlderThan: first}))
	require.Equal(t, []string{"ONE/a/BAD", "ONE/a/SUSPICIOUS", "TWO/a/BAD"}, list(query.BadFilter{Scope: "s", Name: "a"}))
	require.Equal(t, []string{"ONE/b/BAD"}, list(query.BadFilter{Scope: "s", Name: "b", State: command.BadStateBad}))
	require.Equal(t, []string{"TWO/a/BAD"}, list(query.BadFilter{Scope: "s", Name: "a", RSE: "TWO"}))
	require.Empty(t, list(query.BadFilter{Scope: "none", Name: "a"}))
	_, err := kv.Collect(query.BadReplicas(s.tx, query.BadFilter{RSE: "NO"}))
	require.Equal(t, command.CodeRSENotFound, command.CodeOf(err))

	summaries, err := query.SummarizeBad(s.tx, "ONE", 0, 0)
	require.NoError(t, err)
	require.Len(t, summaries, 2)
	counts := map[string]int{}
	for _, x := range summaries {
		require.Zero(t, x.Day) // the test's clock begins in 1970
		x.Each(func(state command.BadState, n int) { counts[x.Reason+"/"+state.String()] = n })
	}
	require.Equal(t, map[string]int{"broken/BAD": 2, "/SUSPICIOUS": 1}, counts)
	_, err = query.SummarizeBad(s.tx, "NOSUCH", 0, 0)
	require.Equal(t, command.CodeInvalidRSEExpression, command.CodeOf(err))
}

func TestSuspicious(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("a"), newFile("b"), newFile("c"))
	suspect := func(names ...string) []string {
		return declaredAs(s, "alice", catalogue.DeclareSuspicious, &command.DeclareSuspicious{Replicas: badAt("ONE", names...).Replicas})
	}
	require.Empty(t, suspect("a", "b", "c"))
	require.Empty(t, suspect("a", "c"))
	require.Equal(t, []string{"unknown: davs://nowhere.example:443/x"},
		declaredAs(s, "alice", catalogue.DeclareSuspicious, &command.DeclareSuspicious{Pfns: []string{"davs://nowhere.example:443/x", s.pfn("ONE", "a")}}))
	require.Equal(t, command.StateAvailable, s.replica("ONE", "a").State)
	declaredAs(s, "root", catalogue.DeclareBad, badAt("ONE", "c"))
	list := func(f query.SuspiciousFilter) map[string]int {
		all := map[string]int{}
		for r, err := range query.SuspiciousReplicas(s.tx, f) {
			require.NoError(t, err)
			all[r.RSE.Name+"/"+r.Name] = r.Count
		}
		return all
	}
	require.Equal(t, map[string]int{"ONE/a": 3, "ONE/b": 1}, list(query.SuspiciousFilter{}))
	require.Equal(t, map[string]int{"ONE/a": 3}, list(query.SuspiciousFilter{Attempts: 1}))
	require.Empty(t, list(query.SuspiciousFilter{Expression: "TWO"}))
	require.Empty(t, list(query.SuspiciousFilter{YoungerThan: s.at("").Time}))
	didDo(s, "root", catalogue.DeleteReplicas, deleteAt("ONE", "b"))
	require.Equal(t, map[string]int{"ONE/a": 3}, list(query.SuspiciousFilter{}))
	_, err := kv.Collect(query.SuspiciousReplicas(s.tx, query.SuspiciousFilter{Expression: "NO"}))
	require.Equal(t, command.CodeInvalidRSEExpression, command.CodeOf(err))
}

func TestDeclareBadPFNs(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("bad"), newFile("sus"), newFile("gone"), newFile("copying", func(f *command.NewFile) { f.State = 'C' }))
	declare := func(state command.BadState, expires int64, names ...string) *command.DeclareBadPFNs {
		c := &command.DeclareBadPFNs{State: uint32(state), Reason: "r", ExpiresAt: expires}
		for _, name := range names {
			c.Pfns = append(c.Pfns, s.pfn("ONE", name))
		}
		return c
	}
	didDo(s, "root", catalogue.DeclareBadPFNs, declare('B', 0, "bad"))
	didDo(s, "root", catalogue.DeclareBadPFNs, declare('B', 0, "bad")) // already declared
	require.Equal(t, "B", s.badStatesOf("ONE", "bad"))
	require.Equal(t, command.StateBad, s.replica("ONE", "bad").State)
	didDo(s, "root", catalogue.DeclareBadPFNs, declare('S', 0, "sus"))
	require.Equal(t, "S", s.badStatesOf("ONE", "sus"))

	now := s.at("").Time
	didDo(s, "root", catalogue.DeclareBadPFNs, declare('T', now+5_000_000_000, "gone", "gone", "bad", "copying", "unknown"))
	require.Equal(t, command.StateTemporarilyUnavailable, s.replica("ONE", "gone").State)
	require.Equal(t, command.StateBad, s.replica("ONE", "bad").State)
	require.Equal(t, command.StateCopying, s.replica("ONE", "copying").State)
	didDo(s, "root", catalogue.DeclareBadPFNs, declare('T', now+9_000_000_000, "gone"))
	require.Equal(t, "T", s.badStatesOf("ONE", "gone"))
	require.Len(t, keysOf(t, s.tx, kv.TableExpiry), 1)
	kept := keysOf(t, s.tx, kv.TableBadPFN)
	require.Equal(t, []string{string(did.BadPFNKey('T', s.pfn("ONE", "copying"))), string(did.BadPFNKey('T', s.pfn("ONE", "unknown")))}, kept)
	record, _, err := s.tx.Get([]byte(kept[0]))
	require.NoError(t, err)
	p, err := did.ParseBadPFN(record)
	require.NoError(t, err)
	require.Equal(t, now+5_000_000_000, p.Expires)

	for name, c := range map[string]struct {
		code   command.Code
		issuer string
		c      *command.DeclareBadPFNs
	}{
		"no permission":  {command.CodeAccessDenied, "alice", declare('B', 0, "sus")},
		"no such state":  {command.CodeInvalidValue, "root", declare('R', 0, "sus")},
		"no expiry":      {command.CodeInputValidation, "root", declare('T', 0, "sus")},
		"bad for a time": {command.CodeInputValidation, "root", declare('B', now+1, "sus")},
		"too long":       {command.CodeInputValidation, "root", declare('T', now+61*24*3600*1_000_000, "sus")},
		"no PFN":         {command.CodeInvalidPath, "root", &command.DeclareBadPFNs{State: 'B', Pfns: []string{"nonsense"}}},
	} {
		t.Run(name, func(t *testing.T) {
			s.t = t
			didRefused(s, c.code, c.issuer, catalogue.DeclareBadPFNs, c.c)
		})
	}
}

func TestTombstonesAndQuarantine(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("a"))
	mark := func(rse, name string) *command.SetTombstones {
		return &command.SetTombstones{Replicas: []*command.ReplicaAt{{Scope: "s", Name: name, Rse: rse}}}
	}
	didDo(s, "root", catalogue.SetTombstones, mark("ONE", "a"))
	require.EqualValues(t, 1, s.replica("ONE", "a").Tombstone)
	didRefused(s, command.CodeReplicaNotFound, "root", catalogue.SetTombstones, mark("ONE", "no"))
	didRefused(s, command.CodeReplicaNotFound, "root", catalogue.SetTombstones, mark("TWO", "a"))
	didRefused(s, command.CodeRSENotFound, "root", catalogue.SetTombstones, mark("NO", "a"))
	didRefused(s, command.CodeAccessDenied, "bob", catalogue.SetTombstones, mark("ONE", "a"))

	dark := &command.Quarantine{Rse: "ONE", Files: []*command.Quarantine_File{
		{Path: "/dark/1", Bytes: 7}, {Path: "/dark/2", Scope: "s", Name: "x"}, {Path: "/light", Scope: "s", Name: "a"},
	}}
	didDo(s, "root", catalogue.Quarantine, dark)
	first := s.revision
	didDo(s, "root", catalogue.Quarantine, &command.Quarantine{RseId: strings.Repeat("0", 30) + "01", Files: dark.Files[:1]})
	one, err := rse.Get(s.tx, "ONE")
	require.NoError(t, err)
	found := map[string]did.Quarantined{}
	for file, err := range catalogue.QuarantinedFiles(s.tx, one) {
		require.NoError(t, err)
		found[file.Path] = file.Quarantined
	}
	created := int64(first) * 1_000_000
	require.Equal(t, map[string]did.Quarantined{
		"/dark/1": {Bytes: 7, Created: created}, "/dark/2": {Scope: "s", Name: "x", Created: created},
	}, found)
	release := &command.ReleaseQuarantined{Rse: "ONE", Paths: []string{"/dark/1", "/dark/1", "/unknown"}}
	didRefused(s, command.CodeAccessDenied, "bob", catalogue.ReleaseQuarantined, release)
	didRefused(s, command.CodeRSENotFound, "root", catalogue.ReleaseQuarantined, &command.ReleaseQuarantined{Rse: "NO"})
	didDo(s, "root", catalogue.ReleaseQuarantined, release)
	for file, err := range catalogue.QuarantinedFiles(s.tx, one) {
		require.NoError(t, err)
		require.Equal(t, "/dark/2", file.Path)
	}
	didRefused(s, command.CodeRSENotFound, "root", catalogue.Quarantine, &command.Quarantine{Rse: "NO", Files: dark.Files})
	didRefused(s, command.CodeAccessDenied, "bob", catalogue.Quarantine, dark)
	didRefused(s, command.CodeInputValidation, "root", catalogue.Quarantine, &command.Quarantine{Rse: "ONE", Files: []*command.Quarantine_File{{}}})
}

func TestFilesAtPFNs(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("a"), newFile("dir/b"))
	s.add("ND", newFile("n", withPFN("davs://nd.example:443/dav/x/n")))
	// Another RSE has the same host and a longer prefix. An RSE with the file wins, then the
	// longest prefix.
	didDo(s, "root", rse.Add, &command.AddRSE{Name: "SUB", Uuid: txtest.UUID(99), Settings: &command.RSESettings{}})
	s.protocol("SUB", "davs", "one.example", 443, "/dav/s", 1, 1)
	pfns := []string{
		s.pfn("ONE", "a"), s.pfn("ONE", "dir/b"), "davs://nd.example:443/dav/x/n", "root://onex.example:1094//eos/s/00/00/a",
		s.pfn("ONE", "unknown"), "davs://nowhere:443/x", "nonsense", "davs://nd.example:443/dav/x/no",
	}
	find := func(rse string) map[string]string {
		all := map[string]string{}
		for file, err := range did.FilesAtPFNs(s.tx, rse, pfns) {
			require.NoError(t, err)
			all[file.PFN] = file.Scope + ":" + file.Name
		}
		return all
	}
	require.Equal(t, map[string]string{pfns[0]: "s:a", pfns[1]: "s:dir/b", pfns[2]: "s:n", pfns[3]: "s:a"}, find(""))
	require.Equal(t, map[string]string{pfns[2]: "s:n"}, find("ND"))
	_, err := kv.Collect(did.FilesAtPFNs(s.tx, "NO", pfns))
	require.Equal(t, command.CodeRSENotFound, command.CodeOf(err))
}

// A PFN that two RSEs share identifies a replica only if one of them alone has it.
func TestAmbiguousPFNs(t *testing.T) {
	s := newReplicaStore(t)
	s.protocol("A_SCRATCHDISK", "davs", "one.example", 443, "/dav", 1, 1)
	one, err := rse.Get(s.tx, "ONE")
	require.NoError(t, err)
	pfn := func(name string) string { return "davs://one.example:443/dav/" + one.Path("s", name) }
	s.add("ONE", newFile("a"), newFile("b"))
	s.add("A_SCRATCHDISK", newFile("a"))
	both := []string{pfn("b"), pfn("a")}
	declare := []func() error{
		func() error { return didTry(s, "root", catalogue.DeclareBad, &command.DeclareBad{Pfns: both}) },
		func() error {
			return didTry(s, "root", catalogue.DeclareSuspicious, &command.DeclareSuspicious{Pfns: both})
		},
		func() error {
			return didTry(s, "root", catalogue.DeclareBadPFNs, &command.DeclareBadPFNs{Pfns: both, State: uint32(command.BadStateSuspicious)})
		},
	}
	for _, run := range declare {
		err := run()
		require.Equal(t, command.CodeAmbiguousPFN, command.CodeOf(err))
		require.ErrorContains(t, err, "A_SCRATCHDISK, ONE")
		require.Equal(t, command.StateAvailable, s.replica("ONE", "b").State)
	}
	s.level(0)
	for _, run := range declare {
		require.NoError(t, run())
	}
	require.Equal(t, command.StateBad, s.replica("A_SCRATCHDISK", "a").State)
	require.Equal(t, command.StateAvailable, s.replica("ONE", "a").State)
}

// keysOf returns the keys of a table in order.
func keysOf(t *testing.T, v kv.View, table byte) (keys []string) {
	t.Helper()
	require.NoError(t, v.Scan([]byte{table}, []byte{table + 1}, func(key, _ []byte) (bool, error) {
		keys = append(keys, string(key))
		return true, nil
	}))
	return keys
}
