package fsm

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
)

// At level 11, apply refuses the commands of an account that has used its share of the work, and of no other account.
func TestShareOfWork(t *testing.T) {
	s := fillWorstStoreAt(t, newMachine(t), kv.Level11)
	s.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "share/work", Value: "1000"}})
	for _, name := range []string{"ann", "eve", "joe"} {
		s.do(command.TypeAddAccount, &command.AddAccount{Name: name, Type: "USER"})
		s.do(command.TypeAddScope, &command.AddScope{Name: name, Account: name})
	}
	datasets := func(issuer, scope string, names ...string) command.Result {
		add := &command.AddDIDs{Bulk: true}
		for _, name := range names {
			add.Dids = append(add.Dids, &command.NewCollection{Scope: scope, Name: name, Type: uint32(command.TypeDataset)})
		}
		return s.as(issuer, command.TypeAddDIDs, add)
	}
	many := numbered("d", 0, 3000)
	require.Equal(t, command.CodeOK, datasets("eve", "eve", many...).Code)
	refused := datasets("eve", "eve", "one")
	require.Equal(t, command.CodeOverloaded, refused.Code)
	require.Contains(t, refused.Message, "share/work")
	require.Greater(t, share.Wait(refused.Payload), time.Second, "3,000 datasets at 1,000 records per second")
	require.False(t, isFinal(refused.Code), "an idempotency key does not keep the refusal")
	require.Equal(t, command.CodeOK, datasets("ann", "ann", "one").Code)

	require.Equal(t, command.CodeDIDExists, datasets("joe", "joe", append(many, many[0])...).Code)
	require.Equal(t, command.CodeOverloaded, datasets("joe", "joe", "one").Code, "refused commands count too")

	require.Equal(t, command.CodeOK, datasets("root", "s", many...).Code)
	require.Equal(t, command.CodeOK, datasets("root", "s", "one").Code)

	stored, err := share.LoadDebts(s.m.overlay)
	require.NoError(t, err)
	require.Len(t, stored, 2)
	require.Equal(t, s.m.state.debts, stored, "a node that restarts decides the same")

	s.m.state.time += 31_000_000
	require.Equal(t, command.CodeOK, datasets("eve", "eve", "one").Code)
}

func TestLoneAccountPaysNoDebt(t *testing.T) {
	s := fillWorstStoreAt(t, newMachine(t), kv.Level11)
	s.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "share/work", Value: "1000"}})
	s.do(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	s.do(command.TypeAddScope, &command.AddScope{Name: "eve", Account: "eve"})
	s.index++
	apply(t, s.m, entry(t, s.index, register(t, "a", sequenceID(1))))
	var seq uint64
	// write sends a command that takes over a second of the share, while so many earlier ones of the node have no result.
	write := func(pending uint64) command.Result {
		s.index++
		seq++
		add := &command.AddDIDs{Bulk: true}
		for _, name := range numbered(fmt.Sprint("d", seq, "."), 0, 1000) {
			add.Dids = append(add.Dids, &command.NewCollection{Scope: "eve", Name: name, Type: uint32(command.TypeDataset)})
		}
		c := command.Command{Type: command.TypeAddDIDs, Issuer: "eve", Payload: payload(t, add)}
		result := apply(t, s.m, entry(t, s.index, in(sequenceID(1), seq, seq-pending, c)))[0]
		stored, err := share.LoadLone(s.m.overlay)
		require.NoError(t, err)
		require.Equal(t, s.m.state.lone, stored, "a node that restarts decides the same")
		return result
	}
	for range 3 {
		require.Equal(t, command.CodeOK, write(0).Code)
	}
	queued := write(1)
	require.Equal(t, command.CodeOverloaded, queued.Code, "other accounts would have to wait for the whole queue")
	require.Zero(t, share.Wait(queued.Payload))
	require.Equal(t, command.CodeOK, write(0).Code)

	s.do(command.TypeAddScope, &command.AddScope{Name: "other", Account: "root"})
	for range 2 {
		refused := write(0)
		require.Equal(t, command.CodeOverloaded, refused.Code, "another account has written")
		require.Greater(t, share.Wait(refused.Payload), time.Second)
	}
	s.m.state.time += 31_000_000
	require.Equal(t, command.CodeOK, write(0).Code)
	require.Equal(t, command.CodeOK, write(0).Code)
}

// One write of an ordinary account may do less than one of an admin, unless share/work is raised.
func TestWorkOfOneWrite(t *testing.T) {
	s := fillWorstStore(t, newMachine(t))
	s.do(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	spend := func(issuer string, records int) command.Result {
		s.m.handlers[command.TypeAddDIDs].run = func(m *Machine, _ kv.Stamp, _ proto.Message) ([]byte, error) { return nil, m.overlay.Spend(records) }
		s.m.state.time += 31_000_000
		return s.as(issuer, command.TypeAddDIDs, &command.AddDIDs{})
	}
	own := *s.m.handlers[command.TypeAddDIDs]
	s.m.handlers = maps.Clone(s.m.handlers)
	s.m.handlers[command.TypeAddDIDs] = &own

	require.Equal(t, command.CodeOK, spend("eve", 300_000).Code)
	refused := spend("eve", 300_001)
	require.Equal(t, command.CodeTooManyItems, refused.Code)
	require.Contains(t, refused.Message, "share/work")
	require.Equal(t, command.CodeOK, spend("root", maxWork).Code)
	require.Equal(t, command.CodeOK, spend("", maxWork).Code)

	s.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "share/work", Value: "500000"}})
	require.Equal(t, command.CodeOK, spend("eve", 500_000).Code)
	require.Equal(t, command.CodeTooManyItems, spend("eve", 500_001).Code)

	kv.PutFeatureLevel(s.m.overlay, kv.Level9)
	require.Equal(t, command.CodeOK, spend("eve", maxWork).Code)
}

// All keys of a DID are in one record, but each costs time.
func TestKeysOfMetadataCountAsWork(t *testing.T) {
	s := fillWorstStore(t, newMachine(t))
	s.collections(command.TypeDataset, "d")
	work := func(value string) int {
		set := map[string]string{}
		for _, key := range numbered("k", 0, 2000) {
			set[key] = value
		}
		s.do(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{settingOf("d", set)}})
		return s.m.overlay.cost.work
	}
	require.Greater(t, work("1"), 400)
	kv.PutFeatureLevel(s.m.overlay, kv.Level9)
	require.Less(t, work("2"), 50)
}

// The largest everyday requests of an ordinary account fit its share, and one that is mostly decoding does not.
func TestBulkRequestsFitTheShare(t *testing.T) {
	s := newWorstStore(t)
	s.do(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	s.do(command.TypeAddScope, &command.AddScope{Name: "e", Account: "eve"})
	s.do(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "eve", Rse: "ONE", Bytes: -1})
	try := func(number command.Type, c proto.Message) command.Result {
		s.m.state.time += 31_000_000
		_, result := s.worst(number, "eve", c)
		t.Log("charged:", s.m.overlay.cost.work+s.m.overlay.cost.extra)
		return result
	}
	files, sets := &command.AddReplicas{Rse: "ONE"}, &command.AddDIDs{Bulk: true}
	in := &command.Attachment{Scope: "e", Name: "d000000"}
	out := &command.DetachDIDs{Scope: "e", Name: "d000000"}
	for i := range manyItems {
		name := fmt.Sprintf("f%06d", i)
		files.Files = append(files.Files, &command.NewFile{Scope: "e", Name: name, Bytes: 5})
		sets.Dids = append(sets.Dids, &command.NewCollection{Scope: "e", Name: "d" + name[1:], Type: uint32(command.TypeDataset)})
		in.Children = append(in.Children, &command.Child{File: &command.NewFile{Scope: "e", Name: name}})
		out.Children = append(out.Children, &command.DIDName{Scope: "e", Name: name})
	}
	keys := func(dids, each int) *command.SetMetadata {
		c, set := &command.SetMetadata{}, map[string]string{}
		for _, key := range numbered("k", 0, each) {
			set[key] = "1"
		}
		for _, name := range numbered("f", 0, dids) {
			c.Dids = append(c.Dids, settingOf(name, set))
			c.Dids[len(c.Dids)-1].Scope = "e"
		}
		return c
	}
	require.Empty(t, try(command.TypeAddReplicas, files).Message)
	require.Empty(t, try(command.TypeAddDIDs, sets).Message)
	require.Empty(t, try(command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{in}}).Message)
	require.Empty(t, try(command.TypeSetMetadata, keys(manyItems, 5)).Message)
	require.Empty(t, try(command.TypeSetMetadata, keys(1000, 50)).Message)
	require.Empty(t, try(command.TypeDetachDIDs, out).Message)

	require.Contains(t, try(command.TypeSetMetadata, keys(50, 5000)).Message, "share/work")
	require.Less(t, s.m.overlay.cost.work, 10, "it is refused before it is decoded")
}

// Log time stands still while it is ahead of the leader's clock. An account must still be able to write.
func TestShareOfWorkWhileLogTimeStandsStill(t *testing.T) {
	s := fillWorstStoreAt(t, newMachine(t), kv.Level11)
	s.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "share/work", Value: "1000"}})
	s.do(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	s.do(command.TypeAddScope, &command.AddScope{Name: "eve", Account: "eve"})
	datasets := func(prefix string) command.Result {
		add := &command.AddDIDs{Bulk: true}
		for _, name := range numbered(prefix, 0, 1000) {
			add.Dids = append(add.Dids, &command.NewCollection{Scope: "eve", Name: name, Type: uint32(command.TypeDataset)})
		}
		return s.as("eve", command.TypeAddDIDs, add)
	}
	require.Equal(t, command.CodeOK, datasets("first").Code)
	for range 2 {
		require.Equal(t, command.CodeOverloaded, datasets("early").Code, "while log time runs, a refusal pays nothing")
	}
	s.m.state.time += time.Hour.Microseconds()
	require.Equal(t, command.CodeOK, datasets("a").Code)
	for _, prefix := range []string{"b", "c"} {
		refused := datasets(prefix)
		require.Equal(t, command.CodeOverloaded, refused.Code)
		stored, err := share.LoadDebts(s.m.overlay)
		require.NoError(t, err)
		require.Equal(t, s.m.state.debts, stored, "a node that restarts decides the same")

		s.index += uint64(share.Wait(refused.Payload).Milliseconds()) + 1 // the clock of entries
		require.Equal(t, command.CodeOK, datasets(prefix).Code)
	}
}

// lastRead is a view that remembers the last key that was read.
type lastRead struct {
	kv.View
	key string
}

func (v *lastRead) Get(key []byte) ([]byte, bool, error) {
	v.key = string(key)
	return v.View.Get(key)
}

// A value of the store is valid until the next read. So counting the cost of a command must read nothing.
func TestCostReadsNothingDuringACommand(t *testing.T) {
	s := fillWorstStore(t, newMachine(t))
	s.do(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	s.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "share/work", Value: "500000"}})
	base, key := &lastRead{View: s.m.overlay.base}, []byte{kv.TableDID, 'x'}
	s.m.overlay.base = base
	own, last := *s.m.handlers[command.TypeAddDIDs], ""
	own.run = func(m *Machine, _ kv.Stamp, _ proto.Message) ([]byte, error) {
		if err := m.overlay.Spend(share.UsualWork); err != nil {
			return nil, err
		}
		_, _, err := m.overlay.Get(key)
		last = base.key
		return nil, err
	}
	s.m.handlers = maps.Clone(s.m.handlers)
	s.m.handlers[command.TypeAddDIDs] = &own
	require.Equal(t, command.CodeOK, s.as("eve", command.TypeAddDIDs, &command.AddDIDs{}).Code)
	require.Equal(t, string(key), last)
}

// The log and the store write each byte several times on every node, even if the request touches few records.
func TestLongTextsUseUpTheShare(t *testing.T) {
	s := fillWorstStoreAt(t, newMachine(t), kv.Level11)
	s.do(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	s.do(command.TypeAddScope, &command.AddScope{Name: "eve", Account: "eve"})
	add := &command.AddDIDs{Bulk: true}
	for _, name := range numbered("d", 0, 30) {
		note := map[string]string{"note": strings.Repeat("x", 60_000)}
		add.Dids = append(add.Dids, &command.NewCollection{Scope: "eve", Name: name, Type: uint32(command.TypeDataset), Meta: note})
	}
	require.Equal(t, command.CodeOK, s.as("eve", command.TypeAddDIDs, add).Code)
	refused := s.as("eve", command.TypeAddDIDs, add)
	require.Equal(t, command.CodeOverloaded, refused.Code)
	require.Greater(t, share.Wait(refused.Payload), 200*time.Millisecond)
}

// Popular files are in datasets of several scopes. These must not get the bulk attachment of another account refused.
func TestPopularFilesCanBeAttachedInBulk(t *testing.T) {
	for name, c := range map[string]struct{ ruled, perScope int }{
		"one dataset": {1, 1}, "more rules in all than a share": {1250, 1}, "two parents in each scope": {1, 2},
	} {
		t.Run(name, func(t *testing.T) {
			s := newWorstStore(t)
			s.do(command.TypeAddAccount, &command.AddAccount{Name: "ann", Type: "USER"})
			s.do(command.TypeAddScope, &command.AddScope{Name: "ann", Account: "ann"})
			s.do(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "ann", Rse: "ONE", Bytes: -1})
			files := &command.AddReplicas{Rse: "ONE"}
			var children []*command.Child
			for _, name := range numbered("f", 0, manyItems) {
				files.Files = append(files.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 5})
				children = append(children, &command.Child{File: &command.NewFile{Scope: "s", Name: name}})
			}
			s.do(command.TypeAddReplicas, files)
			for _, scope := range numbered("other", 0, 3) {
				s.do(command.TypeAddScope, &command.AddScope{Name: scope, Account: "root"})
				for _, prefix := range numbered("d", 0, c.perScope) {
					add := &command.AddDIDs{Bulk: true}
					for i, name := range numbered(prefix, 0, manyItems/5) {
						add.Dids = append(add.Dids, &command.NewCollection{Scope: scope, Name: name, Type: uint32(command.TypeDataset), Children: children[5*i:][:5]})
					}
					s.do(command.TypeAddDIDs, add)
				}
			}
			asAnn := func(number command.Type, request proto.Message) {
				t.Helper()
				s.m.state.time += 31_000_000
				require.Empty(t, s.as("ann", number, request).Message)
			}
			attach, each := &command.AttachDIDs{}, manyItems/c.ruled
			for i, name := range numbered("d", 0, c.ruled) {
				asAnn(command.TypeAddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "ann", Name: name, Type: uint32(command.TypeDataset)}}})
				asAnn(command.TypeAddRules, &command.AddRules{
					Options: &command.RuleOptions{RseExpression: "ONE", Copies: 1}, Dids: []*command.DIDName{{Scope: "ann", Name: name}}, Ids: fmt.Appendf(nil, "%016d", i),
				})
				attach.Attachments = append(attach.Attachments, &command.Attachment{Scope: "ann", Name: name, Children: children[each*i:][:each]})
			}
			asAnn(command.TypeAttachDIDs, attach)
			t.Log("charged:", s.m.overlay.cost.work+s.m.overlay.cost.extra)
		})
	}
}

func TestBytesOfOneWrite(t *testing.T) {
	s := fillWorstStore(t, newMachine(t))
	s.do(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	s.do(command.TypeAddScope, &command.AddScope{Name: "eve", Account: "eve"})
	s.do(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "eve", Rse: "ONE", Bytes: -1})
	notes := func(issuer, prefix string, n int) command.Result {
		add := &command.AddDIDs{Bulk: true}
		for _, name := range numbered(prefix, 0, n) {
			note := map[string]string{"note": strings.Repeat("x", 60_000)}
			add.Dids = append(add.Dids, &command.NewCollection{Scope: "eve", Name: name, Type: uint32(command.TypeDataset), Meta: note})
		}
		s.m.state.time += 31_000_000
		return s.as(issuer, command.TypeAddDIDs, add)
	}
	files, meta := &command.AddReplicas{Rse: "ONE"}, map[string]string{}
	for _, key := range numbered("k", 0, 4) {
		meta[key] = "a sample"
	}
	for _, name := range numbered(strings.Repeat("f", 100), 0, manyItems) {
		files.Files = append(files.Files, &command.NewFile{Scope: "eve", Name: name, Bytes: 5, Meta: meta})
	}
	require.Empty(t, s.as("eve", command.TypeAddReplicas, files).Message, "a large registration fits")
	t.Log("bytes written:", s.m.overlay.cost.written)

	require.Contains(t, notes("eve", "a", 100).Message, "the limit is 9000000 (cluster setting share/work)")
	require.Contains(t, notes("eve", "a", 100).Message, "30 bytes for each of the 300000 records")
	require.Equal(t, command.CodeOK, notes("eve", "a", 74).Code, "the refused command has left nothing")
	require.Equal(t, command.CodeOK, notes("root", "b", 100).Code)
	s.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "share/work", Value: "500000"}})
	require.Equal(t, command.CodeOK, notes("eve", "c", 100).Code)
}

func TestLargeDatasetsOfOthersDoNotUseUpTheBytesOfAWrite(t *testing.T) {
	s := fillWorstStore(t, newMachine(t))
	s.do(command.TypeAddAccount, &command.AddAccount{Name: "ann", Type: "USER"})
	s.do(command.TypeAddScope, &command.AddScope{Name: "ann", Account: "ann"})
	file := &command.NewFile{Scope: "ann", Name: "f", Bytes: 5}
	s.do(command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{file}})
	kv.PutFeatureLevel(s.m.overlay, kv.Level9) // the events of these datasets are in their metadata records
	for _, name := range numbered("d", 0, 170) {
		s.collections(command.TypeDataset, name)
		note := settingOf(name, map[string]string{"note": strings.Repeat("x", 60_000)})
		s.do(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{note}})
		in := &command.Attachment{Scope: "s", Name: name, Children: []*command.Child{{File: file}}}
		s.do(command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{in}})
	}
	kv.PutFeatureLevel(s.m.overlay, kv.Level10)
	events := settingOf("f", map[string]string{"events": "7"})
	events.Scope = "ann"
	require.Empty(t, s.as("ann", command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{events}}).Message)
	require.Greater(t, s.m.overlay.cost.written, 9_000_000)

	events.Set["events"] = "8"
	s.do(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{events}})
	require.Less(t, s.m.overlay.cost.written, 60_000, "the first change has moved the events to the DID records")
}
