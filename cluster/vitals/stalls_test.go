package vitals

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// hang lets one append hang for some seconds, and returns the reports of that time.
func (n *node) hang(seconds int) (reports []*Report) {
	for second := range seconds {
		n.reading.RunningSync = time.Duration(second)*time.Second + 500*time.Millisecond
		reports = append(reports, n.tick())
	}

	n.reading.RunningSync = 0
	n.monitor.Appended(time.Duration(seconds) * time.Second)
	return reports
}

// work makes 500 fast appends per second.
func (n *node) work(seconds int) (reports []*Report) {
	for range seconds {
		for range 500 {
			n.monitor.Appended(time.Millisecond)
		}
		reports = append(reports, n.tick())
	}
	return reports
}

func countWarned(reports []*Report) (warned int) {
	for _, r := range reports {
		warned += len(r.Warnings)
	}
	return warned
}

func TestRecurringStalls(t *testing.T) {
	for _, c := range []struct {
		hangs, every int
		isSlow       bool
	}{{4, 15, true}, {1, 4, true}, {8, 35, true}, {1, 15, false}, {8, 120, false}} {
		n := newNode()
		var reports []*Report
		for len(reports) < 300 {
			reports = append(reports, n.hang(c.hangs)...)
			reports = append(reports, n.work(c.every-c.hangs)...)
		}

		require.Zero(t, countWarned(reports[:29]), "%+v", c)
		if c.isSlow {
			require.Equal(t, 240, countWarned(reports[60:300]), "%+v", c)
		} else {
			require.Zero(t, countWarned(reports), "%+v", c)
		}
		require.Zero(t, countWarned(n.work(70)[60:]), "%+v", c)
	}
}

func TestOneStallNeverWarns(t *testing.T) {
	for _, seconds := range []int{8, 40, 200} {
		n := newNode()
		n.monitor.Appended(300 * time.Millisecond)
		reports := n.work(35)

		reports = append(reports, n.hang(seconds)...)
		require.Greater(t, *reports[len(reports)-1].LogSync, 7*time.Second, "the running sync")

		reports = append(reports, n.work(35)...)
		n.monitor.Appended(300 * time.Millisecond)
		require.Zero(t, countWarned(append(reports, n.work(100)...)), "%d s", seconds)
	}
}

func TestRunningSyncNeverLowersTheMean(t *testing.T) {
	n := newNode()
	n.monitor.Appended(time.Second)

	n.reading.RunningSync = 300 * time.Millisecond
	require.Equal(t, time.Second, *n.tick().LogSync)

	n.reading.RunningSync = 1300 * time.Millisecond
	require.Equal(t, 1300*time.Millisecond, *n.tick().LogSync)
}
