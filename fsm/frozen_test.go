package fsm

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// frozenLog is a log that grows by one command an entry.
type frozenLog struct {
	t       *testing.T
	entries []*raft.Log
}

// newFrozenLog begins the log of a cluster at feature level 0.
func newFrozenLog(t *testing.T) *frozenLog {
	t.Helper()
	l := &frozenLog{t: t}
	l.as("", command.TypeGenesis, &command.Genesis{
		ClusterId: bytes.Repeat([]byte{7}, 16), RootIdentity: "ddmlab", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32), Schema: kv.SchemaVersion,
	})
	return l
}

func (l *frozenLog) as(issuer string, kind command.Type, c proto.Message) {
	l.t.Helper()
	l.entries = append(l.entries, entry(l.t, uint64(len(l.entries)+1), command.Command{Type: kind, Issuer: issuer, Payload: payload(l.t, c)}))
}

func (l *frozenLog) do(kind command.Type, c proto.Message) { l.as("root", kind, c) }

// frozenHistory is a log with what is done to DIDs, their attachments and replicas, step by step.
func frozenHistory(t *testing.T) *frozenLog {
	t.Helper()
	const scope = "s"
	history := newFrozenLog(t)
	do := history.do
	files := func(first, count int) (all []*command.NewFile) {
		for i := first; i < first+count; i++ {
			all = append(all, &command.NewFile{Scope: scope, Name: fmt.Sprintf("file%02d", i), Bytes: uint64(100 + i), Adler32: fmt.Sprintf("%08x", i)})
		}
		return all
	}
	in := func(name, rse string, files ...*command.NewFile) *command.Attachment {
		a := &command.Attachment{Scope: scope, Name: name, Rse: rse}
		for _, f := range files {
			a.Children = append(a.Children, &command.Child{File: f, HasBytes: f.Bytes > 0})
		}
		return a
	}
	attach := func(attachments ...*command.Attachment) {
		do(command.TypeAttachDIDs, &command.AttachDIDs{Attachments: attachments, Bulk: len(attachments) > 1})
	}
	named := func(name string) *command.NewFile { return &command.NewFile{Scope: scope, Name: name} }

	do(command.TypeAddScope, &command.AddScope{Name: scope, Account: "root"})
	for i, rse := range []string{"ONE", "TWO"} {
		do(command.TypeAddRSE, &command.AddRSE{Name: rse, Uuid: append(make([]byte, 15), byte(i)), Settings: &command.RSESettings{}})
	}
	do(command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: files(0, 12)})
	do(command.TypeAddReplicas, &command.AddReplicas{Rse: "TWO", Files: files(3, 6)})
	do(command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{{Scope: scope, Name: "a.zip", Bytes: 5}}})
	do(command.TypeAddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{
		{Scope: scope, Name: "set1", Type: 2}, {Scope: scope, Name: "set2", Type: 2}, {Scope: scope, Name: "box", Type: 3}, {Scope: scope, Name: "outer", Type: 3},
	}})
	attach(in("set1", "", files(0, 8)...), in("set2", "", files(4, 6)...))
	attach(in("set2", "TWO", files(20, 3)...))
	attach(in("box", "", named("set1"), named("set2")))
	attach(in("outer", "", named("box")))
	attach(in("a.zip", "", files(10, 1)[0], &command.NewFile{Scope: scope, Name: "packed", Bytes: 9}))
	do(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: scope, Name: "file01", Set: map[string]string{"events": "3"}}}})
	do(command.TypeDetachDIDs, &command.DetachDIDs{Scope: scope, Name: "set1", Children: []*command.DIDName{{Scope: scope, Name: "file05"}, {Scope: scope, Name: "file00"}}})
	attach(in("set1", "", files(0, 1)...))
	do(command.TypeSetDIDStatus, &command.SetDIDStatus{Scope: scope, Name: "set2"})
	do(command.TypeDeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{
		{Scope: scope, Name: "file02"}, {Scope: scope, Name: "file04"}, {Scope: scope, Name: "a.zip"},
	}})
	do(command.TypeDeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: scope, Name: "file06"}}})
	do(command.TypeDeleteReplicas, &command.DeleteReplicas{Rse: "TWO", Files: []*command.ReplicaName{{Scope: scope, Name: "file06"}}}) // the last one, of a file in two datasets
	return history
}

// The state that a log produces must never change: a node that replays the log would diverge from the others.
// The digest is that of the first release, 2344e2c.
func TestLogOfFeatureLevel0IsFrozen(t *testing.T) {
	require.Equal(t, "3e5c3b230408cb9656ed43d59e1eea0efb83504ffae90754d47f68a7b753157f", replay(t, frozenHistory(t)))
}

// replay applies a log of commands that all take effect, and returns the digest of what it comes
// to.
func replay(t *testing.T, l *frozenLog) string {
	t.Helper()
	m := newMachine(t)
	for _, e := range l.entries {
		r := apply(t, m, e)[0]
		require.Equal(t, command.CodeOK, r.Code, "entry %d: %s", e.Index, r.Message)
	}
	v, err := m.View()
	require.NoError(t, err)
	require.NoError(t, invariants.Check(v))
	v.Close()
	return stateDigest(t, m)
}

// levelEight continues a frozenHistory: it raises the feature level and uses what that level added.
func levelEight(l *frozenLog) {
	const scope = "s"
	text := func(s string) *string { return &s }
	port, first := int32(443), int32(1)
	named := func(name string) *command.NewFile { return &command.NewFile{Scope: scope, Name: name} }
	ends := func(name, lifetime string) {
		l.do(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: scope, Name: name, Set: map[string]string{"lifetime": lifetime}}}})
	}
	ends("outer", "1000000") // before there is an index of lifetimes
	l.as("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: 8})
	l.as("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: 1})
	l.as("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: 1000})
	l.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: catalogue.SettingResurrectWindow, Value: "24h"}})
	l.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "path-algorithm/flat", Value: "{scope}/{name}"}})
	l.do(command.TypeAddRSE, &command.AddRSE{Name: "FLAT", Uuid: append(make([]byte, 15), 7), Settings: &command.RSESettings{Lfn2PfnAlgorithm: text("flat")}})
	off := false
	l.do(command.TypeAddRSE, &command.AddRSE{Name: "TAPE", Uuid: append(make([]byte, 15), 8), Settings: &command.RSESettings{Deterministic: &off}})
	for _, rse := range []string{"FLAT", "TAPE"} {
		l.do(command.TypeAddProtocol, &command.AddProtocol{Rse: rse, Protocol: &command.ProtocolSettings{
			Scheme: text("davs"), Hostname: text("one.example"), Port: &port, Prefix: text("/x"), Impl: text("rucio.rse.protocols.gfal.Default"),
			Wan: &command.ProtocolPriorities{Read: &first, Write: &first, Delete: &first},
		}})
	}
	// Registered files attached with an RSE, without their sizes; a replica again with another
	// path; numbers of 64 bits.
	l.do(command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
		{Scope: scope, Name: "set1", Rse: "FLAT", Children: []*command.Child{{File: named("file09")}, {File: named("file11")}}},
	}})
	for _, path := range []string{"one", "two"} {
		l.do(command.TypeAddReplicas, &command.AddReplicas{Rse: "TAPE", Files: []*command.NewFile{
			{Scope: scope, Name: "file01", Bytes: 101, Adler32: "00000001", Pfn: "davs://one.example:443/x/" + path},
		}})
	}
	l.do(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: scope, Name: "file01", Set: map[string]string{"task_id": "6123456789"}}}})
	// A dataset and a container end, in pieces; one comes back; the other is forgotten.
	ends("set1", "-1")
	ends("box", "-1")
	for range 8 {
		l.as("", command.TypeExpireDIDs, &command.ExpireDIDs{Limit: 3})
	}
	l.do(command.TypeResurrectDIDs, &command.ResurrectDIDs{Dids: []*command.DIDName{{Scope: scope, Name: "set1"}}, Limit: 100})
	l.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: catalogue.SettingResurrectWindow, Value: "0s"}})
	l.as("", command.TypeForgetExpired, &command.ForgetExpired{Limit: 100})
	frozenRules(l)
}

// frozenRules makes rules, a subscription, and what they lead to.
func frozenRules(l *frozenLog) {
	id := func(n byte) []byte { return append(make([]byte, 15), n) }
	rule := func(n byte, name string, o *command.RuleOptions) {
		l.do(command.TypeAddRules, &command.AddRules{Dids: []*command.DIDName{{Scope: "s", Name: name}}, Ids: id(n), Options: o})
	}
	l.do(command.TypeSetAccountAttribute, &command.SetAccountAttribute{Account: "root", Key: "admin", Value: "true"})
	l.do(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "TWO", Bytes: 1 << 40})
	rule(1, "set1", &command.RuleOptions{RseExpression: "TWO|FLAT", Copies: 2})
	rule(2, "set2", &command.RuleOptions{RseExpression: "*", Copies: 1, Grouping: uint32(command.GroupNone), Priority: 5})
	rule(3, "file01", &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	l.do(command.TypeMoveRule, &command.MoveRule{Id: id(2), RseExpression: "FLAT", NewId: id(4)})
	filter, rules := `{"scope": ["s"], "split_rule": true}`, `[]`
	wanted, err := proto.Marshal(&command.RuleOptions{RseExpression: "ONE|TWO", Copies: 2})
	require.NoError(l.t, err)
	l.do(command.TypeAddSubscription, &command.AddSubscription{Account: "root", Name: "all", Id: id(9), Options: &command.SubscriptionOptions{
		Filter: &filter, Rules: &rules, Wanted: [][]byte{wanted},
	}})
	l.do(command.TypeAddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: "new", Type: 2}}})
	l.do(command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
		{Scope: "s", Name: "new", Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "file01"}}, {File: &command.NewFile{Scope: "s", Name: "file07"}}}},
	}})
	l.do(command.TypeLeaseTransfers, &command.LeaseTransfers{Limit: 2, Seconds: 60})
	l.do(command.TypeDeclareBad, &command.DeclareBad{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "file07", Rse: "ONE"}}, Reason: "lost"})
	l.do(command.TypeDeleteRule, &command.DeleteRule{Id: id(3)})
	l.do(command.TypeLeaseDeletions, &command.LeaseDeletions{Limit: 10, Seconds: 60, Greedy: true})
	for range 3 {
		l.as("", command.TypeCarryOutRules, &command.CarryOutRules{Limit: 10})
	}
}

// The digest is that of release f97131b. A test that fails here wants a new feature level.
func TestLogOfFeatureLevel8IsFrozen(t *testing.T) {
	l := frozenHistory(t)
	levelEight(l)
	require.Equal(t, "1bac5d69c2300641d6eafb9c1d9c5dc2bac9f27f99ecd9c75d0a881aa2e38375", replay(t, l))
}
