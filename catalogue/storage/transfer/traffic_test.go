package transfer_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// Copies are summed up by week, and kept for a year.
func TestTraffic(t *testing.T) {
	tx := txtest.New()
	const first = 3000 * rse.Week
	for week := range int64(60) {
		var c transfer.TrafficChanges
		c.Add(transfer.Link{Source: 2, Destination: 1}, 10)
		c.Add(transfer.Link{Destination: 1}, 5)
		c.Add(transfer.Link{Source: 2, Destination: 1}, 20)
		writes := tx.Writes
		require.NoError(t, c.Write(tx, kv.Stamp{Time: first + week*rse.Week}))
		require.Equal(t, writes+2, tx.Writes, "one write for two RSEs")
	}
	all, err := kv.Collect(transfer.AllTraffic(tx))
	require.NoError(t, err)
	require.Len(t, all, 2)
	require.Len(t, all[0].Weeks, transfer.TrafficWeeks)
	require.Len(t, all[1].Weeks, transfer.TrafficWeeks)
	last := rse.WeekOf(first + 59*rse.Week)
	require.Equal(t, transfer.Link{Source: 0, Destination: 1}, all[0].Link)
	require.Equal(t, transfer.TrafficWeek{Start: last, Tally: rse.Tally{Files: 1, Bytes: 5}}, all[0].Weeks[51])
	require.Equal(t, transfer.Link{Source: 2, Destination: 1}, all[1].Link)
	require.Equal(t, transfer.TrafficWeek{Start: last, Tally: rse.Tally{Files: 2, Bytes: 30}}, all[1].Weeks[51])
	require.Equal(t, last-51*rse.Week, all[1].Weeks[0].Start)
	require.Len(t, all[1].Hours, 1, "only the last day is kept by hour")
}

// The last day has 24 hours, the running one included, and counts failures by cause.
func TestTrafficOfADay(t *testing.T) {
	tx := txtest.New()
	const hour = int64(3600 * 1_000_000)
	now := int64(500_000) * hour
	link := transfer.Link{Source: 2, Destination: 1}
	for range 30 {
		now += hour
		var c transfer.TrafficChanges
		c.Add(link, 10)
		c.Fail(link, command.CauseStalled)
		c.Fail(link, command.FailureCauses+7) // of a later version
		require.NoError(t, c.Write(tx, kv.Stamp{Time: now + hour/2}))
	}
	all, err := kv.Collect(transfer.AllTraffic(tx))
	require.NoError(t, err)
	require.Len(t, all, 1)
	require.Len(t, all[0].Hours, transfer.TrafficHours)
	days := func(at int64) []transfer.Day {
		t.Helper()
		all, err := kv.Collect(transfer.LastDays(tx, at))
		require.NoError(t, err)
		return all
	}
	require.Equal(t, []transfer.Day{{
		Link: link, Copied: rse.Tally{Files: 24, Bytes: 240}, Failed: transfer.Failures{command.CauseOther: 24, command.CauseStalled: 24},
	}}, days(now+hour/2))
	later := days(now + 20*hour)
	require.Equal(t, rse.Tally{Files: 4, Bytes: 40}, later[0].Copied)
	require.EqualValues(t, 8, later[0].Failed.Sum())
	require.Empty(t, days(now+24*hour))
}

// BenchmarkLastDay reads what all links did in the last day, as /reports/transfers does.
func BenchmarkLastDay(b *testing.B) {
	tx := txtest.New()
	const hour, links = int64(3600 * 1_000_000), 10_000
	t := &transfer.Traffic{}
	for i := range int64(transfer.TrafficWeeks) {
		t.Weeks = append(t.Weeks, transfer.TrafficWeek{Start: (3000 + i) * rse.Week, Tally: rse.Tally{Files: 1e4, Bytes: 1e13}})
	}
	for i := range int64(transfer.TrafficHours) {
		t.Hours = append(t.Hours, transfer.TrafficHour{Start: 3052*rse.Week + i*hour, Tally: rse.Tally{Files: 1e3, Bytes: 1e12}})
	}
	record := transfer.AppendTraffic(nil, t)
	for link := range uint32(links) {
		tx.Put(kv.AppendID(kv.IDKey(kv.TableTraffic, link/100), link%100), record)
	}
	for b.Loop() {
		for _, err := range transfer.LastDays(tx, 3052*rse.Week+23*hour) {
			if err != nil {
				b.Fatal(err)
			}
		}
	}
	b.ReportMetric(float64(len(record)), "B/link")
}
