package share

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestDebtInMemory(t *testing.T) {
	const ms = time.Millisecond
	now := time.Unix(1e9, 0)
	type write struct {
		account string
		records int
		age     time.Duration // of its log time
		queued  bool
	}
	eve, ann := write{account: "eve", records: 2000}, write{account: "ann", records: 1}
	queued, free := write{"eve", 2000, 0, true}, write{"eve", freeWork, 0, true}
	for name, c := range map[string]struct {
		writes []write
		wait   time.Duration
	}{
		"beside another account":          {[]write{eve, ann}, 1900 * ms},
		"alone":                           {[]write{eve, eve, eve}, 0},
		"only the last lone write counts": {[]write{eve, eve, eve, ann}, 1900 * ms},
		"a backlog counts":                {[]write{eve, queued, ann}, 3900 * ms},
		"taking turns forgives nothing":   {[]write{eve, ann, eve, ann}, 3900 * ms},
		"alone again":                     {[]write{eve, ann, eve}, 0},
		"small writes are free":           {[]write{free, free, free, ann}, 0},
		"the wait is bounded":             {[]write{{"eve", 300_000, 0, false}, ann}, 29_900 * ms},
		"a replayed write is paid off":    {[]write{{"eve", 2000, time.Hour, false}, ann}, 0},
		"log time in the future":          {[]write{{"eve", 2000, -time.Hour, false}, ann}, 1900 * ms},
	} {
		var p Pace
		for _, w := range c.writes {
			p.NoteWrite(w.account)
			p.Charge(Applied{Account: w.account, Records: w.records, Rate: 1000, Logged: now.Add(-w.age), Started: now, Single: !w.queued})
		}
		require.Equal(t, c.wait, max(p.ThrottledUntil("eve", now).Sub(now), 0), name)
		require.Zero(t, p.ThrottledUntil("ann", now), name)
	}
}

// The node that receives another account's write learns of it before the log does, and so counts one more command of
// a busy account than the other nodes. That must not hold the account back there while it writes through them.
func TestNodesAgreeOnTheOnlyWriter(t *testing.T) {
	var loading, receiving Pace
	now := time.Unix(1e9, 0)
	apply := func(account string, records int) {
		for _, p := range []*Pace{&loading, &receiving} {
			p.NoteWrite(account)
			p.Charge(Applied{Account: account, Records: records, Rate: 1000, Logged: now, Started: now, Single: true})
		}
		now = now.Add(10 * time.Millisecond)
	}
	for range 3 {
		apply("eve", 2000)
		receiving.NoteWrite("ann")
		apply("eve", 2000)
		apply("ann", 1)
		require.Greater(t, receiving.ThrottledUntil("eve", now), loading.ThrottledUntil("eve", now))
		now = loading.ThrottledUntil("eve", now)
		apply("eve", 2000)
		require.False(t, receiving.ThrottledUntil("eve", now).After(now))
	}
}
