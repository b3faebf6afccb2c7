package heapgate

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// model is a gate on a simulated heap, in which a unit is a hundredth of the room. Like Go's, that heap is measured
// only by a collection, which runs whenever it has doubled, and at least every 200 ms.
type model struct {
	*Gate
	t          *testing.T
	unit, base int64
	held, live atomic.Int64 // in units
	peak       atomic.Int64
	collected  atomic.Int64 // Unix nanoseconds
	isCopying  atomic.Bool
	log        bytes.Buffer
	running    sync.WaitGroup
}

func (m *model) Live() int64      { return m.base + m.live.Load()*m.unit }
func (m *model) Allocated() int64 { return m.base + m.held.Load()*m.unit }

func (m *model) Collect() {
	m.live.Store(m.held.Load())
	m.collected.Store(time.Now().UnixNano())
}

func (m *model) allocate(units int64) {
	held := m.held.Add(units)
	m.peak.Store(max(m.peak.Load(), held))
	if held >= 2*m.live.Load() || time.Since(time.Unix(0, m.collected.Load())) > 200*time.Millisecond {
		m.Collect()
	}
}

func withModel(t *testing.T, test func(*testing.T, *model)) {
	synctest.Test(t, func(t *testing.T) {
		m := &model{t: t, unit: (128 << 20) / 100}
		m.Gate = New(Config{
			MemoryLimit: 256 << 20, StoreBytes: 64 << 20, MaxWaiting: 64, IsCopying: m.isCopying.Load, Heap: m,
			Logger: slog.New(slog.NewTextHandler(&m.log, nil)),
		})
		m.base = m.levels.usual - 16<<20
		m.allocate(8)
		defer m.running.Wait() // also after a failure
		test(t, m)
		m.running.Wait()
		require.Empty(t, m.reads)
		require.Empty(t, m.accounts)
	})
}

// client takes nothing of a response until its deadline is in the past, or an hour is over.
type client struct {
	http.ResponseWriter
	cut chan struct{}
}

func (c client) SetWriteDeadline(time.Time) error {
	close(c.cut)
	return nil
}

func (c client) write() error {
	select {
	case <-c.cut:
		return os.ErrDeadlineExceeded
	case <-time.After(time.Hour):
		return nil
	}
}

// load is a read of so many steps of 10 ms, each of which keeps some units until the read ends.
type load struct {
	account string
	steps   int
	keeps   int64
	// streams is set if the response begins at once, and stalls if the client then stops reading after the last step.
	streams, stalls bool
}

func (m *model) read(l load) error {
	r := m.NewRead(l.account, "GET /list")
	r.Begun = l.streams
	defer r.Leave()
	for range l.steps {
		if err := r.Pass(m.t.Context(), Step, func() {}); err != nil {
			return err
		}
		m.allocate(l.keeps)
		defer m.held.Add(-l.keeps)
		time.Sleep(10 * time.Millisecond)
	}
	if l.stalls {
		slow := client{cut: make(chan struct{})}
		return errors.Join(r.Send(slow, slow.write), r.Err())
	}
	return nil
}

// begin starts a read, whose result is valid once m.running is done.
func (m *model) begin(l load) *error {
	err := new(error)
	m.running.Go(func() { *err = m.read(l) })
	synctest.Wait()
	return err
}

func (m *model) count(outcome string) int {
	return int(testutil.ToFloat64(m.outcomes.WithLabelValues(outcome)))
}

func TestReadsThatKeepLittleNeverWait(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.allocate(50)
		for i := range 32 {
			m.begin(load{account: fmt.Sprint(i % 4), steps: 100})
		}
		m.running.Wait()
		require.Zero(t, m.count(outcomeWaited))
		require.Empty(t, m.log.String())
	})
}

func TestLargeReadsRunOneByOne(t *testing.T) {
	for _, accounts := range []int{1, 4} {
		withModel(t, func(t *testing.T, m *model) {
			for i := range 12 {
				m.running.Go(func() { assert.NoError(t, m.read(load{account: fmt.Sprint(i % accounts), steps: 30, keeps: 1})) })
			}
			m.running.Wait()
			require.Positive(t, m.count(outcomeWaited))
			require.Contains(t, m.log.String(), `msg="a read has waited for memory" route="GET /list" account=0`)
		})
	}
}

// The other account has read far more in all, and its reads are both older and younger than the hoarders.
func TestHoardersEndNoReadOfAnotherAccount(t *testing.T) {
	for name, hoarder := range map[string]load{
		"endless":           {steps: 1000, keeps: 1},
		"streaming":         {steps: 1000, keeps: 1, streams: true},
		"with slow clients": {steps: 20, keeps: 1, streams: true, stalls: true},
	} {
		for _, hoarders := range []int{1, 32} {
			t.Run(fmt.Sprint(hoarders, " ", name), func(t *testing.T) {
				withModel(t, func(t *testing.T, m *model) {
					dump := m.begin(load{account: "bob", steps: 10_000, streams: true})
					time.Sleep(30 * time.Second)
					hoarder.account = "ann"
					for range hoarders {
						m.begin(hoarder)
					}
					for range 10 {
						require.NoError(t, m.read(load{account: "bob", steps: 100}))
					}
					require.NoError(t, m.read(load{account: "carol", steps: 20, keeps: 1}))
					m.running.Wait()
					require.NoError(t, *dump)
					require.Less(t, m.peak.Load(), int64(130))
					require.Zero(t, m.count(outcomeTooLarge))
				})
			})
		}
	}
}

func TestSlowClientsLoseTheirMemoryToAnotherAccount(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		older := m.begin(load{account: "ann", steps: 30, keeps: 1, stalls: true})
		time.Sleep(time.Second)
		younger := m.begin(load{account: "ann", steps: 30, keeps: 1, stalls: true})
		time.Sleep(time.Minute)
		require.Zero(t, m.count(outcomeCut), "nobody needs the memory yet")
		require.NoError(t, m.read(load{account: "bob", steps: 35, keeps: 1}))
		m.running.Wait()
		require.NoError(t, *older)
		require.ErrorIs(t, *younger, ErrFull)
		require.Equal(t, 1, m.count(outcomeCut))
		require.Contains(t, m.log.String(), `msg="a read was ended for lack of memory" route="GET /list" account=ann`)
	})
}

func TestHeavyAccountsTakeTurns(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.running.Go(func() { // it keeps its memory while it scans for a minute
			r := m.NewRead("ann", "GET /list")
			defer r.Leave()
			for step := range 6000 {
				assert.NoError(t, r.Pass(t.Context(), Step, func() {}))
				if step < 30 {
					m.allocate(1)
				}
				time.Sleep(10 * time.Millisecond)
			}
		})
		time.Sleep(time.Second)
		require.NoError(t, m.read(load{account: "bob", steps: 30, keeps: 1}))
	})
}

func TestLoneReadMayUseTheReserve(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		require.NoError(t, m.read(load{account: "ann", steps: 100, keeps: 1}))
		require.Zero(t, m.count(outcomeWaited))
	})
}

func TestOnlyALoneReadIsTooLarge(t *testing.T) {
	briefly := func(begin func() (end func())) {
		end := begin()
		time.Sleep(2 * watchInterval)
		end()
	}
	for name, c := range map[string]struct {
		beside func(m *model)
		want   error
	}{
		"nothing":       {func(*model) {}, ErrTooLarge},
		"a small write": {func(m *model) { briefly(func() func() { return m.Work(100) }) }, ErrTooLarge},
		"a large write": {func(m *model) { briefly(func() func() { return m.Work(1 << 20) }) }, ErrFull},
		"a backup": {func(m *model) {
			briefly(func() func() { m.isCopying.Store(true); return func() { m.isCopying.Store(false) } })
		}, ErrFull},
		"a long read": {func(m *model) { m.begin(load{account: "bob", steps: 2}) }, ErrFull},
	} {
		t.Run(name, func(t *testing.T) {
			withModel(t, func(t *testing.T, m *model) {
				err := m.begin(load{account: "ann", steps: 1000, keeps: 1})
				time.Sleep(500 * time.Millisecond) // the heap is half full
				c.beside(m)
				m.running.Wait()
				require.ErrorIs(t, *err, c.want)
				require.ErrorIs(t, m.read(load{account: "ann", steps: 1000, keeps: 1}), ErrTooLarge, "the retry is alone")
			})
		})
	}
}

func TestHeapThatNoReadHasFilled(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.allocate(120)
		stream, began := m.begin(load{account: "bob", steps: 10, streams: true}), time.Now()
		require.ErrorIs(t, m.read(load{account: "ann", steps: 10}), ErrFull)
		require.Equal(t, patience, time.Since(began))
		m.held.Add(-120) // garbage, which only the gate collects
		m.running.Wait()
		require.NoError(t, *stream)
	})
}

func TestWritesThatFillTheHeapBrieflyEndNoRead(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		stream := m.begin(load{account: "bob", steps: 1000, streams: true})
		for range 3 {
			time.Sleep(time.Second)
			done := m.Work(1 << 20)
			time.Sleep(2 * briefWork)
			m.allocate(150)
			time.Sleep(5 * time.Second)
			m.held.Add(-150)
			done()
		}
		m.running.Wait()
		require.NoError(t, *stream)
	})
}

func TestLargeWriteGetsTheMemoryOfSlowClientsAtOnce(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		hoarder := m.begin(load{account: "ann", steps: 60, keeps: 1, stalls: true})
		time.Sleep(time.Minute)
		stream := m.begin(load{account: "bob", steps: 1000, streams: true})
		done := m.Work(1 << 20)
		time.Sleep(2 * briefWork)
		m.allocate(100)
		time.Sleep(grace / 2)
		require.Equal(t, 1, m.count(outcomeCut))
		m.held.Add(-100)
		done()
		m.running.Wait()
		require.ErrorIs(t, *hoarder, ErrFull)
		require.NoError(t, *stream)
	})
}

func TestWaitingReadsLeaveSlotsToOtherAccounts(t *testing.T) {
	withModel(t, func(t *testing.T, m *model) {
		m.allocate(120)
		for range 70 {
			m.begin(load{account: "ann", steps: 1})
		}
		other := m.begin(load{account: "bob", steps: 1})
		require.Equal(t, 70-64, m.count(outcomeRefused))
		m.held.Add(-120)
		m.running.Wait()
		require.NoError(t, *other)
	})
}
