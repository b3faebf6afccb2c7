package traffic

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

func sourceOf(account string) diagnosis.Source {
	return diagnosis.Source{Account: account, Method: "GET", Route: "/r"}
}

// begin starts a request, and returns it with the function that ends it.
func begin(w *Window, account string) (r *Request, end func()) {
	r, began := &Request{}, time.Now()
	r.Start(nil, began)
	w.Begin(r, sourceOf(account))
	return r, func() {
		elapsed := time.Since(began)
		w.End(r, sourceOf(account), elapsed, diagnosis.Counts{Requests: 1, Time: r.Active(elapsed)})
	}
}

func countsOf(w *Window, account string) diagnosis.Counts {
	for _, load := range w.Loads() {
		if load.Account == account {
			return load.Counts
		}
	}
	return diagnosis.Counts{}
}

func TestRequestLeavesTheWindowAfterAMinute(t *testing.T) {
	for _, offset := range []time.Duration{0, 3900 * time.Millisecond, 4500 * time.Millisecond, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			w := NewWindow()
			time.Sleep(offset)
			_, end := begin(w, "ann")
			time.Sleep(time.Second)
			end()
			require.Equal(t, diagnosis.Counts{Requests: 1, Time: time.Second}, countsOf(w, "ann"))

			time.Sleep(time.Minute)
			require.EqualValues(t, 1, countsOf(w, "ann").Requests)
			time.Sleep(5 * time.Second)
			require.Empty(t, w.Loads())
		})
	}
}

func TestLongRequestCountsWhileItRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := NewWindow()
		_, endFirst := begin(w, "ann")
		waiting, endWaiting := begin(w, "bob")
		_, endLast := begin(w, "eve")

		time.Sleep(time.Second)
		waiting.Pause()
		time.Sleep(9 * time.Second)
		require.Equal(t, diagnosis.Counts{Running: 1, Time: 10 * time.Second}, countsOf(w, "ann"))
		require.Equal(t, diagnosis.Counts{Running: 1, Time: time.Second}, countsOf(w, "bob"))
		waiting.Resume()
		endWaiting()
		require.Equal(t, diagnosis.Counts{Requests: 1, Time: time.Second}, countsOf(w, "bob"))

		time.Sleep(time.Hour)
		require.Equal(t, diagnosis.Counts{Running: 1, Time: time.Minute}, countsOf(w, "ann"))
		endLast()
		endFirst()
		require.InDelta(t, 60, countsOf(w, "ann").Time.Seconds(), 0.01)
		time.Sleep(45 * time.Second)
		require.InDelta(t, 15, countsOf(w, "ann").Time.Seconds(), 0.01)
		time.Sleep(20 * time.Second)
		require.Empty(t, w.Loads())
	})
}

func TestBusyAccountShowsAmongVeryMany(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const accounts, floodFrom = 30_000, 20_000
		w := NewWindow()
		send := func(account string) {
			r := &Request{}
			r.Start(nil, time.Now())
			w.End(r, sourceOf(account), time.Millisecond, diagnosis.Counts{Requests: 1, Time: time.Millisecond})
		}
		for i := range accounts {
			send(fmt.Sprint("a", i))
			if i >= floodFrom {
				send("zed")
			}
		}

		for _, s := range w.slots {
			require.LessOrEqual(t, len(s.table), 2000)
		}
		loads, total := w.Loads(), int64(0)
		require.LessOrEqual(t, len(loads), 1001)
		for _, load := range loads {
			total += load.Requests
		}
		require.EqualValues(t, 2*accounts-floodFrom, total)
		require.InDelta(t, accounts-floodFrom, countsOf(w, "zed").Requests, 1)
	})
}
