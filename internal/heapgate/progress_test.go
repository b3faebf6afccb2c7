package heapgate

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// assertNeverSilent runs a begun response that keeps one unit, and checks that none of its steps waits for long.
func (m *model) assertNeverSilent(account string, steps int) {
	r := m.NewRead(account, "GET /list")
	r.Begun = true
	defer r.Leave()
	defer m.held.Add(-1)

	var longest time.Duration
	for step := range steps {
		began := time.Now()
		if !assert.NoError(m.t, r.Pass(m.t.Context(), Step, func() {})) {
			return
		}
		longest = max(longest, time.Since(began))
		if step == 30 {
			m.allocate(1)
		}
		m.allocate(0) // a collection may be due
		time.Sleep(10 * time.Millisecond)
	}
	assert.Less(m.t, longest, 4*time.Second)
}

func TestBegunResponsesAreNeverSilentForLong(t *testing.T) {
	for name, c := range map[string]struct {
		foreign         int64 // the units that no read has caused
		accounts, steps int
	}{
		"many heavy accounts": {20, 20, 500},
		"above full":          {70, 1, 500},
		"shared growth":       {70, 6, 500},
		"above the ceiling":   {107, 1, 100},
		"above the overflow":  {120, 1, 40},
	} {
		t.Run(name, func(t *testing.T) {
			withModel(t, func(_ *testing.T, m *model) {
				m.allocate(c.foreign)
				for i := range max(c.accounts, 6) {
					m.running.Go(func() { m.assertNeverSilent(fmt.Sprint(i%c.accounts), c.steps) })
				}
			})
		})
	}
}

// waitLog finds the longest time for which reads have waited while none of them has run or ended.
type waitLog struct {
	mu      sync.Mutex
	waiting int
	since   time.Time
	longest time.Duration
}

// pass calls r.Pass, and notes its wait.
func (w *waitLog) pass(t *testing.T, r *Read) error {
	hasWaited := false
	err := r.Pass(t.Context(), Step, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.waiting == 0 {
			w.since = time.Now()
		}
		w.waiting++
		hasWaited = true
	})

	if hasWaited {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.longest = max(w.longest, time.Since(w.since))
		w.since = time.Now()
		w.waiting--
	}
	return err
}

func randomPause(random *rand.Rand, most time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(most)))
}

// addRandomRead starts a read that may hoard, may begin its response at any step, and may have a client that stalls.
func (m *model) addRandomRead(random *rand.Rand, waits *waitLog, account string) {
	start, step := randomPause(random, 3*time.Second), time.Millisecond+randomPause(random, 30*time.Millisecond)
	steps, keeps := 1+random.IntN(30), max(0, random.Int64N(6)-2)
	beginsAt, stalls := random.IntN(2*steps)*random.IntN(2), random.IntN(4) == 0

	m.running.Go(func() {
		time.Sleep(start)
		r := m.NewRead(account, "GET /list")
		r.Begun = beginsAt == 0
		defer r.Leave()
		for i := range steps {
			if i == beginsAt && r.Begin() != nil {
				return
			}
			if waits.pass(m.t, r) != nil {
				return
			}
			m.allocate(keeps)
			defer m.held.Add(-keeps)
			time.Sleep(step)
		}
		if stalls {
			slow := client{cut: make(chan struct{})}
			_ = r.Send(slow, slow.write)
		}
	})
}

// addRandomMemory lets something other than a read take memory, before the reads or among them, and keep it for a while.
func (m *model) addRandomMemory(random *rand.Rand, isWork bool) {
	start := randomPause(random, 4*time.Second) * time.Duration(random.IntN(2))
	units, lasts := random.Int64N(130), randomPause(random, time.Minute)

	m.running.Go(func() {
		time.Sleep(start)
		if isWork {
			defer m.Work(1 << 20)()
		}
		m.allocate(units)
		time.Sleep(lasts)
		m.held.Add(-units)
	})
}

func TestSomeWaitingReadRunsOrEndsWithinSeconds(t *testing.T) {
	testrun.Slow(t)
	for seed := range uint64(120) {
		random := rand.New(rand.NewPCG(seed, 0))
		hasWork := seed%4 == 0
		var waits waitLog
		withModel(t, func(_ *testing.T, m *model) {
			for range random.IntN(3) {
				m.addRandomMemory(random, false)
			}
			if hasWork {
				m.addRandomMemory(random, true)
			}
			accounts := 1 + random.IntN(6)
			for i := range 1 + random.IntN(12) {
				m.addRandomRead(random, &waits, fmt.Sprint(i%accounts))
			}
		})

		limit := 6 * time.Second
		if hasWork { // it frees its memory soon, so the wait is worth more
			limit = 12 * time.Second
		}
		assert.Less(t, waits.longest, limit, "seed %d", seed)
	}
}

// The account's begun responses are at the end of the queue, and have read the most.
func TestGateRefusesReadsBeforeItCutsResponses(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		for range 8 {
			m.begin(load{account: "ann", steps: 1000, keeps: 1})
		}
		for range 4 {
			m.running.Go(func() {
				r := m.NewRead("ann", "GET /list")
				defer r.Leave()
				assert.NoError(t, r.Pass(t.Context(), 1000*Step, func() {}))
				assert.NoError(t, r.Begin())
				for range 20 {
					if !assert.NoError(t, r.Pass(t.Context(), Step, func() {})) {
						return
					}
					time.Sleep(100 * time.Millisecond)
				}
			})
		}
		m.running.Wait()
		require.Equal(t, 8, m.count(outcomeRefused))
	})
}

func TestReadOutwaitsALargeWrite(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		done := m.Work(1 << 20)
		time.Sleep(2 * briefWork)
		m.allocate(150)
		read := m.begin(load{account: "ann", steps: 10})
		time.Sleep(8 * time.Second)
		m.held.Add(-150)
		done()
		m.running.Wait()
		require.NoError(t, *read)
	})
}

func TestNewReadsDoNotProtectAHoard(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		for range 2 {
			m.begin(load{account: "ann", steps: 30, keeps: 1, stalls: true})
			time.Sleep(time.Second)
		}
		other := m.begin(load{account: "bob", steps: 35, keeps: 1})
		for range 3000 {
			m.begin(load{account: "ann", steps: 1})
			time.Sleep(5 * time.Millisecond)
		}
		m.running.Wait()
		require.NoError(t, *other)
	})
}

// The gate ends the read between its last step and its first bytes.
func TestEndedReadDoesNotBegin(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		r := m.NewRead("ann", "GET /list")
		require.NoError(t, r.Pass(t.Context(), Step, func() {}))
		m.allocate(120)
		time.Sleep(2 * grace)

		require.ErrorIs(t, r.Begin(), ErrTooLarge)
		r.Leave()
		require.Zero(t, m.count(outcomeCut))
	})
}

// Each list keeps a third of a unit while it waits for its client.
func TestCrowdWithoutSlotsIsRefusedBeforeItFillsTheHeap(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		list := func(account string, keeps int64) {
			r := m.NewRead(account, "GET /list")
			r.NeedsNoSlot = true
			defer r.Leave()
			if r.Pass(t.Context(), Step, func() {}) != nil {
				return
			}
			m.allocate(keeps)
			defer m.held.Add(-keeps)
			slow := client{cut: make(chan struct{})}
			_ = r.Send(slow, slow.write)
		}
		for i := range int64(300) {
			m.running.Go(func() { list("ann", i%3/2) })
			time.Sleep(50 * time.Millisecond)
		}
		refused := m.count(outcomeRefused)
		require.InDelta(t, 130, refused, 20)

		m.running.Go(func() { list("bob", 0) })
		m.running.Wait()
		require.Equal(t, refused, m.count(outcomeRefused))
		require.Zero(t, m.count(outcomeCut))
	})
}
