package fsm

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testmemory"
)

// FuzzCatalogueRecords puts any record into a sound catalogue, and checks the catalogue as a restore
// does. That decodes the record, encodes it again, and follows its references. The check must not panic
// or allocate much, and must notice bytes after the end of a record.
func FuzzCatalogueRecords(f *testing.F) {
	samples, last := sampleRecords(f)
	for _, table := range slices.Sorted(maps.Keys(samples)) {
		f.Add(samples[table].key, samples[table].value)
	}
	f.Fuzz(func(t *testing.T, key, value []byte) {
		if len(key) == 0 {
			return
		}
		s := cmp.Or(samples[key[0]], &sampleRecord{state: last})
		var err error
		testmemory.AtMost(t, 16<<20+1000*uint64(len(key)+len(value)), func() { err = s.checkWith(key, value) })
		if err == nil && s.hasEnd && bytes.Equal(key, s.key) {
			require.Error(t, s.checkWith(key, append(slices.Clone(value), 0xff)))
		}
	})
}

// sampleRecord is a record as a command wrote it, with the catalogue after that command.
type sampleRecord struct {
	key, value []byte
	state      *kv.MemStore
	hasEnd     bool // false if the value is free text, or the check does not read it
}

// checkWith checks a copy of the catalogue that has one record added or replaced.
func (s *sampleRecord) checkWith(key, value []byte) error {
	state := s.state.Clone()
	state.Put(key, value)
	return invariants.Check(state)
}

// sampleRecords runs every command. It returns the latest record of each table, and the final catalogue.
func sampleRecords(f *testing.F) (samples map[byte]*sampleRecord, last *kv.MemStore) {
	f.Helper()
	b, rows := &bench{tx: txtest.New()}, buildRegistry(nil)
	samples, last = map[byte]*sampleRecord{}, kv.NewMemStore()
	for _, c := range append(everyCommand(f), moreCommands(f)...) {
		if c.Type == command.TypeOnce {
			continue // carries another
		}
		message, before := rows[c.Type].newMessage(), last
		require.NoError(f, proto.Unmarshal(c.Payload, message))
		b.do(f, rows[c.Type], c.Issuer, message)
		last = b.tx.MemStore.Clone()
		require.NoError(f, last.Scan(nil, nil, func(key, value []byte) (bool, error) {
			if old, found, _ := before.Get(key); !found || !bytes.Equal(old, value) {
				samples[key[0]] = &sampleRecord{key: key, value: value, state: last}
			}
			return true, nil
		}))
	}
	for _, s := range samples {
		require.NoError(f, s.checkWith(s.key, s.value))
		s.hasEnd = s.checkWith(s.key, append(slices.Clone(s.value), 0xff)) != nil
	}
	return samples, last
}

// FuzzMachineRecords reads any bytes as each record that the state machine keeps for itself.
func FuzzMachineRecords(f *testing.F) {
	servers := []raft.Server{{Suffrage: raft.Nonvoter, ID: "n1@1", Address: "n1:7080"}}
	f.Add(appendPosition(nil, position{index: 300, term: 2}))
	f.Add(appendMembership(nil, membership{index: 5, servers: servers}))
	f.Add(raft.EncodeConfiguration(raft.Configuration{Servers: servers}))
	f.Add(appendTimeline(nil, timeline{{term: 1, first: 1, last: 9}, {term: 3, first: 10, last: 300}}))
	f.Add(appendSequence(nil, &sequence{
		member: Member{Node: "n1", Version: "1"}, lowest: 4, closed: []command.SequenceID{{1}},
		kept: []keptResult{{5, command.Result{Index: 9, Message: "no", Repeated: true, Payload: []byte{1}}}},
	}))
	f.Fuzz(func(t *testing.T, b []byte) {
		testmemory.AtMost(t, 16<<20+1000*uint64(len(b)), func() {
			checkCodec(t, b, parsePosition, appendPosition)
			checkCodec(t, b, parseMembership, appendMembership)
			checkCodec(t, b, parseTimeline, appendTimeline)
			checkCodec(t, b, parseSequence, appendSequence)
			if m, err := decodeConfiguration(1, b); err == nil {
				_, err = parseMembership(appendMembership(nil, m))
				require.NoError(t, err)
			}
		})
	})
}

// checkCodec requires that a record that parses survives its encoding, and is refused with a byte less or more.
func checkCodec[T any](t *testing.T, b []byte, parse func([]byte) (T, error), encode func([]byte, T) []byte) {
	record, err := parse(b)
	if err != nil {
		require.ErrorIs(t, err, errLocalRecord)
		return
	}
	again, err := parse(encode(nil, record))
	require.NoError(t, err)
	require.Equal(t, record, again)
	for _, damaged := range [][]byte{b[:len(b)-1], append(slices.Clone(b), 0)} {
		_, err := parse(damaged)
		require.ErrorIs(t, err, errLocalRecord)
	}
}
