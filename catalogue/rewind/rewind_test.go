package rewind

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	day    = int64(24 * 3600 * 1_000_000)
	now    = 20_000 * day
	past   = now - 30*day
	future = now + 365*day
)

// catalogueAt returns records whose events have one time, and whose leases end at another. Their lifetimes and
// tombstones are always in the future.
func catalogueAt(at, leaseEnd int64) *kv.MemStore {
	s, file := kv.NewMemStore(), kv.Ref{Scope: 1, Name: "f"}
	d := &did.DID{Type: command.TypeFile, Created: past, Updated: at, Replicas: []did.Replica{
		{RSE: 1, State: command.StateAvailable, Created: at, Updated: at, Verified: at, Tombstone: future},
		{RSE: 2, State: command.StateBeingDeleted, Created: past, Updated: at, Tombstone: leaseEnd, Leased: true},
	}}
	s.Put(did.Key(file), did.AppendRecord(nil, d))
	gone := &did.Ended{Phase: did.PhaseEnded, At: future, DID: &did.DID{Type: command.TypeDataset, Created: at, Updated: at}}
	s.Put(did.EndedKey(file), did.AppendEnded(nil, gone))
	s.Put(kv.AppendNumber([]byte{kv.TableRule}, 7), rule.AppendRecord(nil, &rule.Rule{Number: 7, DID: file, Created: at, Wake: at, Expires: future}))
	s.Put(kv.AppendNumber(kv.TimeKey(kv.TableRuleWake, at), 7), nil)
	delayed := &rule.Rule{Number: 8, DID: file, State: command.RuleInject, Created: past, Wake: future}
	s.Put(kv.AppendNumber([]byte{kv.TableRule}, 8), rule.AppendRecord(nil, delayed))
	s.Put(kv.AppendNumber(kv.TimeKey(kv.TableRuleWake, future), 8), nil)
	s.Put(kv.SystemKey("damaged/1"), binary.AppendUvarint(binary.AppendVarint([]byte{kv.SystemFormat}, at), 100))
	for _, q := range []*transfer.Request{
		{File: file, RSE: 3, Rule: 7, Created: at, Ready: at},
		{File: file, RSE: 4, Rule: 7, Created: past, Ready: leaseEnd, Lease: 9},
	} {
		s.Put(transfer.Key(file, q.RSE), transfer.AppendRecord(nil, q))
		s.Put(q.QueueKey(), nil)
	}
	mover := &transfer.Mover{Asked: at}
	s.Put(transfer.MoverKey(mover), transfer.AppendMover(nil, mover))
	s.Put([]byte{kv.TableRunning}, transfer.AppendRunning(nil, transfer.Running{Copies: 1, Since: at}))
	s.Put(kv.IDKey(kv.TableRSECounter, 1), rse.AppendCounters(nil, &rse.Counters{Updated: at}))
	s.Put(kv.IDKey(kv.TableRSEHistory, 1), rse.AppendSamples(nil, []rse.Sample{{Time: past}, {Time: at}}))
	s.Put(kv.AppendRef(kv.TimeKey(kv.TableEdited, at), file), []byte("metadata"))
	traffic := &transfer.Traffic{Weeks: []transfer.TrafficWeek{{Start: past}}}
	if at > now {
		traffic.Weeks = append(traffic.Weeks, transfer.TrafficWeek{Start: at})
		s.Put(kv.IDKey(kv.TableRSESpace, 1), rse.AppendSpaceReport(nil, &rse.SpaceReport{Reported: at}))
	}
	s.Put(kv.AppendID(kv.IDKey(kv.TableTraffic, 1), 2), transfer.AppendTraffic(nil, traffic))
	return s
}

func contentOf(t *testing.T, s *kv.MemStore) map[string]string {
	all := map[string]string{}
	require.NoError(t, s.Scan([]byte{0}, []byte{0xff}, func(key, value []byte) (bool, error) {
		all[string(key)] = string(value)
		return true, nil
	}))
	return all
}

func TestRecords(t *testing.T) {
	for _, c := range []struct{ from, want *kv.MemStore }{
		{catalogueAt(future, future), catalogueAt(now, now+day)},
		{catalogueAt(past, past), catalogueAt(past, past)},
	} {
		got := c.from.Clone()
		require.NoError(t, Records(c.from, got, now, func() error { return nil }))
		require.Equal(t, contentOf(t, c.want), contentOf(t, got))
	}
}

func TestDamagedRecord(t *testing.T) {
	s := kv.NewMemStore()
	s.Put([]byte{kv.TableIdentity}, []byte{1})
	require.ErrorIs(t, Records(s, s.Clone(), now, func() error { return nil }), kv.ErrRecord)
}
