package fsm

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/share"
)

// Apply refuses the commands of an account that has used its share of the work, and of no other account.
func TestShareOfWork(t *testing.T) {
	s := fillWorstStore(t, newMachine(t))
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
	require.False(t, final(refused.Code), "an idempotency key does not keep the refusal")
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

// One write of an ordinary account may do less than one of an admin, unless share/work is raised.
func TestWorkOfOneWrite(t *testing.T) {
	s := fillWorstStore(t, newMachine(t))
	s.do(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	spend := func(issuer string, records int) command.Result {
		s.m.rows[command.TypeAddDIDs].run = func(m *Machine, _ kv.Stamp, _ proto.Message) ([]byte, error) { return nil, m.overlay.Spend(records) }
		s.m.state.time += 31_000_000
		return s.as(issuer, command.TypeAddDIDs, &command.AddDIDs{})
	}
	own := *s.m.rows[command.TypeAddDIDs]
	s.m.rows = maps.Clone(s.m.rows)
	s.m.rows[command.TypeAddDIDs] = &own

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
