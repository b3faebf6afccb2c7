package fsm

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
)

// addReads makes every handler of a machine first read so many DIDs, and scan for one.
func addReads(m *Machine, reads int) {
	for _, handler := range m.handlers {
		run := handler.run
		handler.run = func(m *Machine, at kv.Stamp, message proto.Message) ([]byte, error) {
			key := []byte{kv.TableDID}
			err := m.overlay.Scan(key, kv.PrefixEnd(key), func(_, _ []byte) (bool, error) { return false, nil })
			for i := 0; i < reads && err == nil; i++ {
				_, _, err = m.overlay.Get(key)
			}
			if err != nil {
				return nil, err
			}
			return run(m, at, message)
		}
	}
}

// The workload has the same outcomes if every command reads more. The mutants of the suite replay must not change
// the logged checksum either.
func TestReadsDecideNothing(t *testing.T) {
	t.Parallel()
	w := newLogWorkload(t)
	w.begin(kv.NewestFeatureLevel)
	w.playRounds(6)
	w.playLine("- RaiseFeatures level:$level")
	checkLogIsComplete(t, w.log, kv.NewestFeatureLevel)
	t.Logf("outcomes at the newest level: %x", sha256.Sum256(fmt.Append(nil, w.log)))

	reading := newApplyProbe(t)
	addReads(reading.m, 100)
	reading.replay(t, w.log)
}

// newSharedStore has the ordinary accounts ann and eve, each with a scope and a quota.
func newSharedStore(t *testing.T, level uint32, rate string) *worstStore {
	t.Helper()
	s := fillWorstStoreAt(t, newMachine(t), level)
	s.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "share/work", Value: rate}})
	for _, name := range []string{"ann", "eve"} {
		s.do(command.TypeAddAccount, &command.AddAccount{Name: name, Type: "USER"})
		s.do(command.TypeAddScope, &command.AddScope{Name: name, Account: name})
		s.do(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: name, Rse: "ONE", Bytes: 100})
	}
	return s
}

// addDatasets returns the command with which an account adds datasets to its scope.
func addDatasets(t *testing.T, account string, names ...string) command.Command {
	t.Helper()
	add := &command.AddDIDs{Bulk: true}
	for _, name := range names {
		add.Dids = append(add.Dids, &command.NewCollection{Scope: account, Name: name, Type: uint32(command.TypeDataset)})
	}
	return command.Command{Type: command.TypeAddDIDs, Issuer: account, Payload: payload(t, add)}
}

// together applies commands as one entry, and returns their codes.
func (s *worstStore) together(commands ...command.Command) (codes []command.Code) {
	s.index++
	for _, result := range apply(s.t, s.m, entry(s.t, s.index, commands...)) {
		codes = append(codes, result.Code)
	}
	return codes
}

func TestReadsDoNotCountTowardsTheLimitOfOneWrite(t *testing.T) {
	for level, want := range map[uint32]command.Code{kv.Level11: command.CodeTooManyItems, kv.Level12: command.CodeOK} {
		s := newSharedStore(t, level, "1000")
		addReads(s.m, share.UsualWork)
		require.Equal(t, want, s.together(addDatasets(t, "eve", "d"))[0], "level %d", level)
	}
}

func TestLevel12RemovesStoredDebts(t *testing.T) {
	s := newSharedStore(t, kv.Level11, "1000")
	s.together(register(t, "a", sequenceID(1)))
	var seq uint64
	storesDebts := func(account string) bool {
		seq++
		c := addDatasets(t, account, numbered(fmt.Sprint("d", seq), 0, 500)...)
		require.Equal(t, command.CodeOK, s.together(in(sequenceID(1), seq, seq, c))[0])
		stored, err := loadState(s.m.overlay)
		require.NoError(t, err)
		require.Equal(t, stored.lone != "", len(stored.debts) > 0)
		return stored.lone != ""
	}
	require.True(t, storesDebts("eve"))
	require.True(t, storesDebts("ann"))
	require.Zero(t, s.m.Pace().ThrottledUntil("eve", time.Now()))
	require.Equal(t, command.CodeOK, s.as("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level12}).Code)
	for _, account := range []string{"eve", "ann", "eve"} {
		require.False(t, storesDebts(account))
	}
	require.NotZero(t, s.m.Pace().ThrottledUntil("ann", time.Now()))
}

// Of a burst of small, costly commands in one entry, only the first runs, even if it changes nothing.
func TestBurstWithinAnEntryIsCutShort(t *testing.T) {
	s := newSharedStore(t, kv.Level12, "4000")
	s.do(command.TypeSetScopeOwner, &command.SetScopeOwner{Name: "s", Account: "eve"})
	files, datasets, containers := numbered("f", 0, 1500), numbered("d", 0, 500), numbered("c", 0, 500)
	s.files("ONE", files...)
	s.collections(command.TypeDataset, append(datasets, "large", "new")...)
	s.collections(command.TypeContainer, append(containers, "wide")...)
	s.fill("large", files...)
	s.fill("wide", datasets...)
	s.into(files[0], datasets...)
	s.do(command.TypeAttachDIDs, chain(containers...))
	s.do(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: "mover_accounts", Value: "eve"})
	thenFail := func(name, key string) []*command.DIDMetadata {
		return []*command.DIDMetadata{settingOf(name, map[string]string{key: "1"}), settingOf("missing", map[string]string{key: "1"})}
	}
	ruleOn := func(name string) *command.AddRules {
		return &command.AddRules{Dids: didNames(name, "missing"), Ids: uniqueIDs(2), Options: &command.RuleOptions{Copies: 1, RseExpression: "ONE"}}
	}
	for name, c := range map[string]command.Command{
		"recursive metadata": as(t, command.TypeSetMetadata, &command.SetMetadata{Recursive: true, Dids: thenFail("large", "k")}),
		"events":             as(t, command.TypeSetMetadata, &command.SetMetadata{Dids: thenFail(files[0], "events")}),
		"cycle":              as(t, command.TypeAttachDIDs, chain(containers[499], containers[0])),
		"many ancestors":     as(t, command.TypeAttachDIDs, chain("new", files[0])),
		"closing":            as(t, command.TypeSetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "wide"}),
		"rule":               as(t, command.TypeAddRules, ruleOn("wide")),
		"lease":              as(t, command.TypeLeaseDeletions, &command.LeaseDeletions{Limit: 1, KeepsLastCopies: true}),
	} {
		ofRoot := c
		c.Issuer = "eve"
		codes := s.together(c, c, addDatasets(t, "ann", fmt.Sprint("d", s.index)), ofRoot, ofRoot)
		require.Equal(t, command.CodeOverloaded, codes[1], "%s: %v", name, codes)
		require.NotContains(t, slices.Delete(codes, 1, 2), command.CodeOverloaded, name)
	}
	var cheap []command.Command
	for _, name := range numbered("cheap", 0, 500) {
		cheap = append(cheap, addDatasets(t, "eve", name))
	}
	require.Equal(t, []command.Code{command.CodeOK}, slices.Compact(s.together(cheap...)))
}
