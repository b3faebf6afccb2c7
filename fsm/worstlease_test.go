package fsm

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// TestWorstLeases leases copies while 1,000 limits apply and very many copies wait for a source that may send none. Each
// command looks at a part of them, and the copies behind them get their turn.
func TestWorstLeases(t *testing.T) {
	t.Parallel()
	s := newWorstStore(t)
	s.protocol("ONE")
	s.do(command.TypeAddRSE, &command.AddRSE{Name: "THREE", Uuid: append(make([]byte, 15), 3), Settings: &command.RSESettings{}})
	s.protocol("THREE")
	for _, rse := range []string{"ONE", "TWO"} {
		s.do(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: rse, Bytes: -1})
	}
	s.limit("ONE", "", transfer.FromRSE, 0)
	for _, activity := range numbered("activity", 0, 999) {
		s.limit("ONE|TWO", activity, transfer.ToRSE, 1)
	}
	files := numbered("f", 0, many)
	s.files("ONE", files...)
	s.files("THREE", "last")
	s.collections(command.TypeDataset, "d")
	s.fill("d", files...)
	s.do(command.TypeAddRules, &command.AddRules{Dids: didNames("d"), Ids: uniqueIDs(1), Options: &command.RuleOptions{Copies: 1, RseExpression: "TWO"}})
	for range many/1000 + 1 {
		s.as("", command.TypeCarryOutRules, &command.CarryOutRules{Limit: 1000})
	}
	id := append(make([]byte, 15), 99)
	s.do(command.TypeAddRules, &command.AddRules{Dids: didNames("last"), Ids: id, Options: &command.RuleOptions{Copies: 1, RseExpression: "TWO"}})

	// passed is the number of copies that a command skips: it has 1,000 lookups for them, and uses one more
	// for every 16 sources that it compares with the limits.
	const passed = 1000 * 16 / 17
	for commands := 1; ; commands++ {
		require.LessOrEqual(t, commands, many/passed+1)
		work, result := s.worst(command.TypeLeaseTransfers, "root", &command.LeaseTransfers{Limit: 1000, Seconds: 3600})
		require.Equal(t, command.CodeOK, result.Code)
		require.Less(t, work, 15_000) // each copy also reads its file and sources, to obey restricted RSEs
		leased := &command.Leased{}
		require.NoError(t, proto.Unmarshal(result.Payload, leased))
		if len(leased.Jobs) > 0 {
			require.Equal(t, "last", leased.Jobs[0].Name)
			return
		}
	}
}

func (s *worstStore) limit(expression, activity string, direction transfer.Direction, copies int64) {
	s.t.Helper()
	s.do(command.TypeSetTransferLimit, &command.SetTransferLimit{
		RseExpression: expression, Activity: activity, Direction: uint32(direction), MaxTransfers: &copies,
	})
}
