package fsm

// scripts/record-log copies this file into the source of a release. It may use only names that all releases
// since 0.2.0 have, and no helpers of other tests.

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"reflect"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// loggedEntry is a log entry with one command, and what a version has computed for it.
type loggedEntry struct {
	Data    []byte
	Outcome entryOutcome
}

type entryOutcome struct {
	Level   uint64 // the feature level after the command
	Code    command.Code
	Message string
	// Result and Writes are checksums of the encoded result, and of the keys and values that the command has changed.
	Result, Writes uint32
	// Work has the counters that decide an account's debt and refusals, from level 10 on. It is also set for root,
	// because settings can grant root's actions to ordinary accounts.
	Work string
	// State is the digest of the whole state. Only a Digest command has it.
	State string
}

// applyProbe applies entries to a new machine, and observes their outcomes.
type applyProbe struct {
	m     *Machine
	index uint64
	spent cost // of the last handler; the rollback of a refused command clears the machine's copy
}

func newApplyProbe(t *testing.T) *applyProbe {
	t.Helper()
	m, err := Open(Config{Dir: "/state", MemTableBytes: 4 << 20, CacheBytes: 8 << 20}.On(vfs.NewMem()))
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, m.Close()) })
	return watchCosts(m)
}

func watchCosts(m *Machine) *applyProbe {
	p := &applyProbe{m: m}
	for _, handler := range m.handlers {
		run := handler.run
		handler.run = func(m *Machine, at kv.Stamp, message proto.Message) ([]byte, error) {
			answer, refusal := run(m, at, message)
			p.spent = m.overlay.cost
			return answer, refusal
		}
	}
	return p
}

func onlyCommand(t *testing.T, data []byte) command.Command {
	t.Helper()
	decoded, err := command.DecodeEntry(data)
	require.NoError(t, err)
	require.Len(t, decoded.Commands, 1)
	return decoded.Commands[0]
}

func (p *applyProbe) apply(t *testing.T, data []byte) (command.Result, entryOutcome) {
	t.Helper()
	p.index++
	p.spent = cost{}
	c, log := onlyCommand(t, data), &raft.Log{Index: p.index, Term: 1, Type: raft.LogCommand, Data: data}
	answer, err := p.m.applyEntry(log)
	require.NoError(t, err)
	result := answer.([]command.Result)[0]
	o := entryOutcome{Code: result.Code, Message: result.Message, Result: crc32.ChecksumIEEE(command.AppendResult(nil, result)), Writes: p.sumWrites(t)}
	require.Equal(t, ErrReplayed, p.m.Apply(log)) // only commits
	o.Level, err = kv.FeatureLevel(p.m.overlay)
	require.NoError(t, err)
	if c.Issuer != "" && o.Level >= 10 {
		counters := []string{"objects", "written", "ownBytes", "most"} // by name, because older releases lack some fields
		if o.Level < 12 {
			counters = []string{"work", "extra", "written", "ownBytes", "most"}
		}
		for _, counter := range counters {
			o.Work += fmt.Sprintf("%s=%d ", counter, reflect.ValueOf(p.spent).FieldByName(counter).Int())
		}
	}
	if c.Type == command.TypeDigest {
		o.State, err = Digest(t.Context(), p.m.overlay.base)
		require.NoError(t, err)
	}
	return result, o
}

// sumWrites returns a checksum of the uncommitted writes that change the store.
func (p *applyProbe) sumWrites(t *testing.T) uint32 {
	t.Helper()
	var all []byte
	for _, c := range slices.SortedFunc(slices.Values(p.m.overlay.changes), func(a, b change) int { return bytes.Compare(a.key, b.key) }) {
		stored, found, err := p.m.overlay.base.Get(c.key)
		require.NoError(t, err)
		if c.kind == changeDelete && found || c.kind == changePut && (!found || !bytes.Equal(stored, c.value)) {
			all = fmt.Appendf(all, "%x %t %x\n", c.key, c.kind == changePut, c.value)
		}
	}
	return crc32.ChecksumIEEE(all)
}
