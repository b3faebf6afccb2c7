package vitals

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// node feeds a Monitor with one reading per simulated second.
type node struct {
	monitor *Monitor
	now     time.Time
	reading Reading
	log     bytes.Buffer
}

func newNode() *node {
	start := time.Date(2030, time.March, 1, 12, 0, 0, 0, time.UTC)
	return &node{monitor: NewMonitor("n1", start), now: start}
}

func (n *node) tick() *Report {
	n.now = n.now.Add(time.Second)
	return n.monitor.Report(n.now, n.reading, slog.New(slog.NewTextHandler(&n.log, nil)))
}

func (n *node) wait(seconds int) (last *Report) {
	for range seconds {
		last = n.tick()
	}
	return last
}

// load returns the good and the bad events of one second.
type load func(second int) (good, bad int)

func steady(good, bad int) load { return func(int) (int, int) { return good, bad } }

// until is the load first before a second, and then the load then.
func until(end int, first, then load) load {
	return func(second int) (int, int) {
		if second < end {
			return first(second)
		}
		return then(second)
	}
}

// every is the load now in every nth second, and otherwise the load between.
func every(n int, now, between load) load {
	return func(second int) (int, int) {
		if second%n == 0 {
			return now(second)
		}
		return between(second)
	}
}

func TestOnlyLastingFaultsCauseWarnings(t *testing.T) {
	const seconds, never = 300, -1
	idle, healthy, broken := steady(0, 0), steady(100, 0), steady(0, 100)
	kinds := map[string]func(n *node, good, bad int){
		SlowDisk: func(n *node, good, bad int) {
			for range good {
				n.monitor.Appended(250 * time.Millisecond)
			}
			for range bad {
				n.monitor.Appended(251 * time.Millisecond)
			}
			// These loads have more appends than fit into a second. TestRecurringStalls covers their time.
			n.monitor.appends.badTime = 0
		},
		FailingRequests: func(n *node, good, bad int) {
			n.reading.Responses += uint64(good + bad)
			n.reading.Failures += uint64(bad)
		},
	}

	for name, c := range map[string]struct {
		load        load
		first, last int // the seconds with a warning
	}{
		"idle":                         {idle, never, never},
		"healthy":                      {healthy, never, never},
		"exactly 1 %":                  {steady(99, 1), never, never},
		"2 %":                          {steady(98, 2), 30, seconds - 1},
		"a burst of 29 s":              {until(29, broken, healthy), never, never},
		"a burst, then idle":           {until(29, broken, idle), never, never},
		"one event, then idle":         {until(1, steady(0, 1), idle), never, never},
		"a hiccup every 15 s":          {every(15, broken, healthy), never, never},
		"a hiccup every 5 s":           {every(5, broken, healthy), 30, seconds - 1},
		"rare events, all bad":         {every(20, steady(0, 1), idle), 40, seconds - 1},
		"too rare to show a duration":  {every(60, steady(0, 1), idle), never, never},
		"a fault that ends":            {until(60, broken, healthy), 30, 69},
		"a fault whose load ends":      {until(60, broken, idle), 30, 89},
		"a fault after a healthy time": {until(100, steady(1000, 0), broken), 130, seconds - 1},
	} {
		for reason, add := range kinds {
			n, first, last := newNode(), never, never
			for second := range seconds {
				good, bad := c.load(second)
				add(n, good, bad)
				for _, w := range n.tick().Warnings {
					require.Equal(t, reason, w.Reason, name)
					if first == never {
						first = second
					}
					last = second
				}
			}

			require.InDelta(t, c.first, first, 1, "%s: %s", reason, name)
			require.Equal(t, c.last, last, "%s: %s", reason, name)
			require.Equal(t, min(1, c.last+1), strings.Count(n.log.String(), "level=WARN"), "%s: %s", reason, name)
			hasEnded := c.last != never && c.last < seconds-1
			require.Equal(t, hasEnded, strings.Contains(n.log.String(), "warning is over"), "%s: %s", reason, name)
		}
	}
}

func TestLogSyncIsRecent(t *testing.T) {
	n := newNode()
	require.Nil(t, n.tick().LogSync, "before the first append")

	n.monitor.Appended(100 * time.Millisecond)
	n.monitor.Appended(300 * time.Millisecond)
	require.Equal(t, 200*time.Millisecond, *n.wait(60).LogSync, "an idle node keeps its last measurement")

	n.monitor.Appended(time.Millisecond)
	report := n.tick()
	require.Equal(t, time.Millisecond, *report.LogSync)
	require.Equal(t, 62*time.Second, report.Uptime)
}

func TestCertificateWarnings(t *testing.T) {
	n := newNode()
	in := func(d time.Duration) int64 { return n.now.Add(d).Unix() }
	const day = 24 * time.Hour

	n.reading.Certificates = map[string]int64{"https": in(14*day + time.Hour), "cluster": 0}
	require.Empty(t, n.wait(25).Warnings)
	n.reading.Certificates = map[string]int64{"https": in(14*day + time.Hour), "cluster": in(365 * day)}
	require.Empty(t, n.wait(60).Warnings)
	require.Empty(t, n.log.String(), "the files were unusable only during a renewal")

	n.reading.Certificates = map[string]int64{"https": in(14*day - time.Hour), "cluster": in(time.Minute)}
	require.Empty(t, n.wait(29).Warnings)
	warnings := n.wait(2).Warnings
	require.Len(t, warnings, 2)
	require.Contains(t, warnings[0].Message, "the cluster certificate of n1 expires on 1 Mar 2030 at 12:02 UTC")
	require.Contains(t, warnings[1].Message, "the https certificate of n1 expires on 15 Mar 2030 at 11:01 UTC")

	require.Contains(t, n.wait(60).Warnings[0].Message, "the cluster certificate of n1 expired on")
	require.Equal(t, 3, strings.Count(n.log.String(), "level=WARN"), "the log also has the expiry")
	require.NotContains(t, n.log.String(), "warning is over")

	n.reading.Certificates = map[string]int64{"https": 0, "cluster": in(365 * day)}
	warnings = n.tick().Warnings
	require.Len(t, warnings, 1)
	require.Contains(t, warnings[0].Message, "the https certificate of n1 cannot be used")
	require.Contains(t, n.log.String(), "warning is over")
}
