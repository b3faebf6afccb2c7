package edge

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"
)

func TestSlowCommandPausesOnlyItsAccount(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		took, pause time.Duration
		work        int
	}{
		"slow":      {300 * ms, 600 * ms, 100_000},
		"very slow": {3000 * ms, 1000 * ms, 100_000},
		"small":     {300 * ms, 0, 500},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ts := newBubbleServer(t, func(string) command.Result { return command.Result{} })
				pace := &share.Pace{}
				ts.Gate.Pace = pace
				pace.Begin("eve", time.Now())
				require.Zero(t, ts.start("eve", 1, 0)(201).took, "the command is not slow yet")
				time.Sleep(100 * ms)
				eve := ts.start("eve", 1, 0)
				require.Zero(t, ts.start("ann", 1, 0)(201).took)
				time.Sleep(c.took - 100*ms)
				pace.End(c.took, c.work)
				require.Zero(t, ts.start("ann", 1, 0)(201).took)
				require.InDelta(t, c.took-100*ms+c.pause, eve(201).took, float64(10*ms))
			})
		})
	}
}

func TestSlowCommandDoesNotPauseALoneAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newBubbleServer(t, func(string) command.Result { return command.Result{} })
		ts.Gate.Pace = &share.Pace{}
		ts.Gate.Pace.Begin("eve", time.Now())
		time.Sleep(time.Second)
		ts.Gate.Pace.End(time.Second, 100_000)
		require.Zero(t, ts.start("eve", 1, 0)(201).took)
		ts.Gate.Pace.NoteWrite("ann") // as apply does for a write through another node
		require.Equal(t, time.Second, ts.start("eve", 1, 0)(201).took)
	})
}

func TestLongReadsOfAPausedAccountSlowDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newRouteServer(t, nil)
		ts.Gate.Pace = &share.Pace{}
		ts.Gate.Pace.Begin("eve", time.Now())
		ts.Gate.Pace.End(time.Second, 100_000)
		for account, want := range map[string]time.Duration{"eve": 2 * time.Millisecond, "ann": 0} {
			began := time.Now()
			read, err := ts.ticketOf(t.Context(), account).BeginLongRead()
			require.NoError(t, err)
			require.NoError(t, read.Compute())
			read.End()
			require.Equal(t, want, time.Since(began), account)
		}
	})
}

func TestDebtInMemoryKeepsWritesOutOfTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ts := newBubbleServer(t, func(string) command.Result { return command.Result{} })
		ts.Gate.Pace = &share.Pace{}
		charge := func(records int) {
			ts.Gate.Pace.Charge(share.Applied{Account: "eve", Records: records, Rate: 1000, Logged: time.Now(), Started: time.Now()})
		}
		charge(2100)
		require.Zero(t, ts.start("eve", 1, 0)(201).took, "no other account writes")
		require.Zero(t, ts.start("ann", 1, 0)(201).took)
		require.Equal(t, 2*time.Second, ts.start("eve", 1, 0)(201).took)

		charge(20_000)
		ts.Gate.Pace.NoteWrite("ann")
		ts.holdWritePermit("ann")
		refused := ts.start("eve", 1, 0)(429)
		require.Equal(t, "20", refused.Header().Get("Retry-After"))
		require.Contains(t, refused.Body.String(), "cluster setting share/work")
	})
}
