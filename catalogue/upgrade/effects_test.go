package upgrade_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/catalogue/upgrade"
	"github.com/dapple-catalogue/dapple/command"
)

func TestHistoryIsCountedWithinTheLimit(t *testing.T) {
	const day = int64(24 * time.Hour / time.Microsecond)
	tx, now := txtest.New(), 1000*day
	kv.PutFeatureLevel(tx, kv.Level8)
	past := func(name string, at int64, entries uint64) {
		ref := kv.Ref{Scope: 1, Name: name}
		for n := range entries {
			key := kv.AppendNumber(kv.AppendNumber(kv.AppendRef0([]byte{kv.TableRuleHistory}, ref), uint64(at)), n)
			tx.Put(key, rule.AppendPast(nil, &rule.Rule{Number: n, DID: ref}))
		}
	}
	past("busy", now, 140)
	past("quiet", now-91*day, 3)
	past("quiet", now, 100)
	for i, r := range []did.BadReplica{
		{State: command.BadStateLost, Updated: now - 91*day}, {State: command.BadStateLost, Updated: now}, {State: command.BadStateBad, Updated: now - 91*day},
	} {
		tx.Put(did.BadReplicaKey(1, kv.Ref{Scope: 1, Name: "f"}, uint64(i)), did.AppendBadReplica(nil, &r))
	}
	list := func(to uint64, looks int) []upgrade.Effect {
		plan, err := upgrade.List(tx, to, now, looks)
		require.NoError(t, err)
		return plan.Effects
	}

	all := list(kv.Level10, upgrade.Looks)
	require.Len(t, all, 2)
	require.Equal(t, []any{uint64(43), uint64(1), false}, []any{all[0].Records, all[1].Records, all[0].AtLeast})
	some := list(kv.Level10, 110)
	require.Equal(t, []any{uint64(10), true}, []any{some[0].Records, some[0].AtLeast})
	require.Empty(t, list(kv.Level8, upgrade.Looks))
	kv.PutFeatureLevel(tx, kv.Level9)
	require.Empty(t, list(kv.Level10, upgrade.Looks), "these act already")
}

// Earlier releases accept writes while the log time is ahead of the clocks, and this one refuses them.
func TestLogTimeInTheFutureIsListed(t *testing.T) {
	now := time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	for ahead, listed := range map[time.Duration]bool{-time.Hour: false, time.Minute: false, 2 * time.Minute: true, 9000 * time.Hour: true} {
		tx := txtest.New()
		kv.PutFeatureLevel(tx, kv.Level10)
		kv.PutClock(tx, 1, now.Add(ahead).UnixMicro())
		plan, err := upgrade.List(tx, kv.Level11, now.UnixMicro(), upgrade.Looks)
		require.NoError(t, err)
		if !listed {
			require.Empty(t, plan.Effects, ahead)
			continue
		}
		require.Len(t, plan.Effects, 1, ahead)
		require.Contains(t, plan.Effects[0].Action, "refuses all writes until "+now.Add(ahead).Format(time.RFC3339))
	}
}
