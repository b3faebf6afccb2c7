package limits

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// waiters records the order in which a pool grants its units.
type waiters struct {
	t       *testing.T
	pool    *Pool
	granted chan *Hold
}

func newWaiters(t *testing.T, pool *Pool) waiters { return waiters{t, pool, make(chan *Hold, 100)} }

func (w waiters) add(client string, units int64) {
	go func() {
		if hold, err := w.pool.Take(w.t.Context(), client, units); err == nil {
			w.granted <- &hold
		}
	}()
	synctest.Wait()
}

func TestPoolNamesTheCauseOfARefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := &Pool{Total: 10, Share: 6}
		_, err := pool.TryTake("ann", 6)
		require.NoError(t, err)

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for client, want := range map[string]error{"ann": ErrShare, "bob": ErrFull} {
			_, err = pool.TryTake(client, 5)
			require.ErrorIs(t, err, want)
			_, err = pool.Take(ctx, client, 5)
			require.ErrorIs(t, err, want)
		}

		_, err = pool.Take(ctx, "bob", 4)
		require.NoError(t, err, "free units are granted after the end of the context")
	})
}

func TestClientsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWaiters(t, &Pool{Total: 1})
		for _, client := range []string{"ann", "ann", "ann", "ann", "bob", "bob", "cyd"} {
			w.add(client, 1)
		}

		var order []string
		for range 7 {
			hold := <-w.granted
			order = append(order, hold.client)
			hold.Release()
		}
		require.Equal(t, []string{"ann", "ann", "bob", "cyd", "ann", "bob", "ann"}, order)
	})
}

func TestCrowdsLeaveRoomForANewClient(t *testing.T) {
	pool := &Pool{Total: 2400, Ratio: 2}
	for range 2400 {
		for _, client := range []string{"ann", "bob", "cyd", "dan", "eve"} {
			_, _ = pool.TryTake(client, 1)
		}
	}

	require.InDelta(t, 2400*10/11, pool.Used(), 5)
	_, err := pool.TryTake("fay", 200)
	require.NoError(t, err)
}

func TestSmallRequestsDoNotStarveALargeOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWaiters(t, &Pool{Total: 10})
		for range 20 {
			w.add("ann", 1)
		}
		w.add("bob", 5)

		for range 5 {
			(<-w.granted).Release()
		}
		require.EqualValues(t, 5, w.pool.Held("bob"))
	})
}

// Whatever clients take, release and give up, the pool stays within its limits, and loses neither a unit nor a waiter.
func TestPoolKeepsItsLimits(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rapid.SyncTest(t, func(t *rapid.T) {
			pool := &Pool{Total: 20, Share: rapid.Int64Range(8, 20).Draw(t, "share"), Ratio: rapid.Int64Range(0, 3).Draw(t, "ratio")}
			var (
				requests      sync.WaitGroup
				mu            sync.Mutex
				held          = map[string]int64{}
				total, failed int64
			)
			note := func(client string, units int64) {
				mu.Lock()
				defer mu.Unlock()
				held[client] += units
				if total += units; total > pool.Total || held[client] > pool.Share {
					failed++
				}
			}

			for range rapid.IntRange(1, 60).Draw(t, "requests") {
				client, units := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "client"), rapid.Int64Range(1, 8).Draw(t, "units")
				use := time.Duration(rapid.IntRange(0, 50).Draw(t, "use"))
				patience := rapid.SampledFrom([]time.Duration{10, time.Hour}).Draw(t, "patience")
				requests.Go(func() {
					ctx, cancel := context.WithTimeout(context.Background(), patience)
					defer cancel()
					if hold, err := pool.Take(ctx, client, units); err == nil {
						note(client, units)
						time.Sleep(use)
						note(client, -units)
						hold.Release()
					}
				})
				synctest.Wait()
			}

			began := time.Now()
			requests.Wait()
			require.Less(t, time.Since(began), time.Minute, "a waiter was forgotten")
			require.Zero(t, failed)
			require.Zero(t, pool.Used())
			require.Empty(t, pool.held)
			require.Empty(t, pool.queues)
		})
	})
}
