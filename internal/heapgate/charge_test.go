package heapgate

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// group is a number of equal reads of one account. Unlike a load, each takes its first step before it meets the gate.
type group struct {
	account      string
	starts       []time.Duration
	steps        int
	step         time.Duration
	first, keeps int64 // the units that the first step keeps, and each later one
	collects     bool  // a collection follows each step
}

// run returns the errors of the reads, which are valid once m.running is done.
func (g group) run(m *model) []error {
	errs := make([]error, len(g.starts))
	for i, start := range g.starts {
		m.running.Go(func() {
			time.Sleep(start)
			errs[i] = g.read(m)
		})
	}
	return errs
}

func (g group) read(m *model) error {
	r := m.NewRead(g.account, "GET /list")
	r.Begun = g.keeps == 0
	defer r.Leave()
	keeps := g.first
	for range g.steps {
		time.Sleep(g.step / 3)
		m.allocate(keeps)
		defer m.held.Add(-keeps)
		time.Sleep(g.step / 3)
		if g.collects {
			m.Collect()
		}
		time.Sleep(g.step / 3)
		if err := r.Pass(m.t.Context(), Step, func() {}); err != nil {
			return err
		}
		keeps = g.keeps
	}
	return nil
}

// The heap fills before the permit can separate the accounts, and while the other account's dump is reading.
func TestBurstsEndNoReadOfAnotherAccount(t *testing.T) {
	const burstAt = 30 * time.Second
	for name, c := range map[string]struct {
		first, keeps int64
		dumpAt       time.Duration
		earlier      int // the steps of a read of ann that is at the gate already
	}{
		"at the gate":                   {keeps: 3},
		"before the gate":               {first: 3, keeps: 1},
		"before an empty gate":          {first: 2, keeps: 1, dumpAt: burstAt + 15*time.Millisecond},
		"beside a read of that account": {first: 2, keeps: 1, earlier: 30},
	} {
		t.Run(name, func(t *testing.T) {
			withModel(t, func(t *testing.T, m *model) {
				dump := group{account: "bob", starts: []time.Duration{c.dumpAt}, steps: 10_000, step: 10 * time.Millisecond}.run(m)
				m.begin(load{account: "ann", steps: c.earlier, keeps: 1, stalls: true})
				group{
					account: "ann", starts: slices.Repeat([]time.Duration{burstAt}, 32), steps: 1000, step: 33 * time.Millisecond,
					first: c.first, keeps: c.keeps, collects: true,
				}.run(m)
				m.running.Wait()
				require.NoError(t, dump[0])
				require.Positive(t, m.count(outcomeRefused))
			})
		})
	}
}

// The heap holds memory that no read is charged for, and the burst fills the rest between two collections.
func TestEarlierAndLaterListsCostADumpNothingInABurst(t *testing.T) {
	const burstAt = 30 * time.Second
	many := slices.Repeat([]time.Duration{time.Second}, 40)
	for name, c := range map[string]struct {
		starts  []time.Duration
		passing int64 // the units that other work holds at first, and frees before the burst
	}{
		"many lists long before":            {starts: many},
		"many lists in a tight heap":        {starts: many, passing: 8},
		"a list that begins with the burst": {starts: []time.Duration{burstAt + 30*time.Millisecond}},
	} {
		t.Run(name, func(t *testing.T) {
			withModel(t, func(t *testing.T, m *model) {
				m.allocate(14 + c.passing)
				m.Collect()
				time.AfterFunc(burstAt/2, func() {
					m.held.Add(-c.passing)
					m.Collect()
				})
				dump := m.begin(load{account: "bob", steps: 10_000, streams: true})
				lists := group{account: "bob", starts: c.starts, steps: 10, step: 90 * time.Millisecond}.run(m)
				group{
					account: "ann", starts: slices.Repeat([]time.Duration{burstAt}, 32), steps: 1000, step: 33 * time.Millisecond,
					keeps: 3, collects: true,
				}.run(m)
				m.running.Wait()
				require.NoError(t, errors.Join(append(lists, *dump)...))
			})
		})
	}
}

func TestShortListLeavesTheReserveToALargeRead(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		large := m.begin(load{account: "ann", steps: 100, keeps: 1})
		list := group{account: "bob", starts: []time.Duration{500 * time.Millisecond}, steps: 1, step: 450 * time.Millisecond}.run(m)
		m.running.Wait()
		require.NoError(t, errors.Join(*large, list[0]))
	})
}

// Each retry fills the freed memory again before a collection has seen that it was free.
func TestRetriesOfAHoarderEndNoReadOfAnotherAccount(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		dump := m.begin(load{account: "bob", steps: 10_000, streams: true})
		for range 10 {
			hoarder := group{account: "ann", steps: 1000, step: time.Millisecond, first: 2, keeps: 2}
			require.ErrorIs(t, hoarder.read(m), ErrFull)
		}
		m.running.Wait()
		require.NoError(t, *dump)
	})
}

func drawGroup(t *rapid.T, account string, mostReads int) group {
	const ms = int64(time.Millisecond)
	g := group{account: account, step: time.Duration(rapid.Int64Range(ms, 20*ms).Draw(t, "step of "+account))}
	first := rapid.Int64Range(0, 200).Draw(t, "first start") * ms
	spread := rapid.SampledFrom([]int64{ms, 20 * ms, 500 * ms, 4000 * ms}).Draw(t, "spread")
	for range rapid.IntRange(1, mostReads).Draw(t, "reads") {
		g.starts = append(g.starts, time.Duration(first+rapid.Int64Range(0, spread).Draw(t, "start")))
	}
	return g
}

func TestHoardersEndNoListWheneverItBegins(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		hoarders, lists := drawGroup(rt, "ann", 32), drawGroup(rt, "bob", 8)
		hoarders.steps, lists.steps = 1000, 300
		hoarders.keeps = rapid.Int64Range(1, 3).Draw(rt, "keeps")
		hoarders.first = hoarders.keeps
		var errs []error
		withModel(t, func(_ *testing.T, m *model) {
			hoarders.run(m)
			errs = lists.run(m)
		})
		require.NoError(rt, errors.Join(errs...))
	})
}
