package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/process/timing"
)

// stallingClient takes a millisecond for each request, but completes no single write during a stall.
type stallingClient struct {
	from, until time.Time
	written     *sync.Map
}

func (c stallingClient) write(ctx context.Context, series, first, count int) error {
	for i := range count {
		if _, twice := c.written.LoadOrStore([2]int{series, first + i}, true); twice {
			return errors.New("written twice")
		}
	}
	if now := time.Now(); count == 1 && !now.Before(c.from) && now.Before(c.until) {
		time.Sleep(c.until.Sub(now))
	}
	return timing.Sleep(ctx, time.Millisecond)
}

func (c stallingClient) read(ctx context.Context, i int) error {
	if _, found := c.written.Load([2]int{seeded, i}); !found {
		return fmt.Errorf("no file %d", i)
	}
	return timing.Sleep(ctx, time.Millisecond)
}

func (stallingClient) scan(ctx context.Context) error { return timing.Sleep(ctx, time.Millisecond) }

// A stall outlasts the clients, so most of the requests that it delays are sent late. They count from their planned start.
func TestStallCountsForEveryPlannedRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const load = time.Millisecond
		began := time.Now()
		c := stallingClient{from: began.Add(load + time.Second), until: began.Add(load + 4*time.Second), written: &sync.Map{}}
		target := steadyTarget{
			connect: func(context.Context, int) (steadyClient, error) { return c, nil },
			marks: func(context.Context) (map[string]string, error) {
				return map[string]string{"snapshots": fmt.Sprint(time.Now().After(c.until)), "compactions": "0"}, nil
			},
		}
		row := slowestRow{seen: map[string]int{}}
		figures, err := target.measure(t.Context(), 200, 5*time.Second, row.seen)
		require.NoError(t, err)
		require.Greater(t, figures[0], 400.0, "three fifths of the writes were planned during the stall")
		row.rounds = append(row.rounds, figures)
		require.Equal(t, []string{"2,997", "3,001", "1.00", "1.00", "1.00", "1.00", "compactions: 0, snapshots: 1"}, row.cells()[1:])

		_, err = target.measure(t.Context(), 200, time.Second, row.seen)
		require.ErrorContains(t, err, "load: written twice")
	})
}
