package health

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
)

func TestHealth(t *testing.T) {
	alarms := func(reasons ...string) (all []alarm.Alarm) {
		for _, reason := range reasons {
			all = append(all, alarm.Alarm{Reason: reason})
		}
		return all
	}
	low := Report{Free: 5 << 20, Wanted: 10 << 20, Low: true}
	for name, tt := range map[string]struct {
		signs Signs
		want  Grade
		fault string
	}{
		"healthy":              {Signs{Answers: true}, Healthy, ""},
		"silent":               {Signs{Report: low}, Silent, "n cannot be reached"},
		"log":                  {Signs{Answers: true, Report: Report{Low: true, Log: "no space"}}, Stuck, "the log of n takes no entries (no space)"},
		"behind":               {Signs{Answers: true, Behind: 461}, Stuck, "the log of n does not keep up (461 entries behind)"},
		"reserve":              {Signs{Answers: true, Report: Report{Reserve: true}}, Healthy, ""},
		"full":                 {Signs{Answers: true, Report: low}, Full, "the disk of n is nearly full (5 MiB free, 10 MiB wanted)"},
		"leaving":              {Signs{Answers: true, Report: Report{Leaving: true}}, Leaving, "n is stopping"},
		"leaving and full":     {Signs{Answers: true, Report: Report{Low: true, Leaving: true}}, Full, "the disk of n is nearly full (0 MiB free, 0 MiB wanted)"},
		"clock":                {Signs{Answers: true, Alarms: alarms(alarm.Backup, alarm.Clock)}, WrongClock, "n has the alarm clock_differs"},
		"other alarm":          {Signs{Answers: true, Alarms: alarms(alarm.RolledBack)}, Alarmed, "n has the alarm rolled_back"},
		"settings":             {Signs{Answers: true, Alarms: alarms(alarm.Settings)}, Healthy, ""},
		"alarms of any leader": {Signs{Answers: true, Alarms: alarms(alarm.OtherCluster, alarm.LogTime, alarm.ClockJump)}, Healthy, ""},
		"alarm that is old":    {Signs{Answers: true, Alarms: alarms(alarm.Disk, alarm.Replication)}, Healthy, ""},
	} {
		t.Run(name, func(t *testing.T) {
			tt.signs.Name = "n"
			require.Equal(t, Health{tt.want, tt.fault}, tt.signs.Health())
		})
	}
	require.False(t, Health{}.Answers())
	require.Equal(t, []bool{true, false, false}, []bool{Health{Grade: Full}.Commits(), Health{Grade: Full}.Writes(), Health{Grade: Full}.Leads()})
	for _, grade := range []Grade{Leaving, WrongClock} {
		require.Equal(t, []bool{true, false}, []bool{Health{Grade: grade}.Writes(), Health{Grade: grade}.Leads()})
	}
}

func TestWatermark(t *testing.T) {
	var zero Report
	tib := uint64(1) << 40
	require.Equal(t, Report{Free: tib / 2, Wanted: minFreeMost}, zero.Next(Space{Free: tib / 2, Size: tib}, 0))
	require.Equal(t, Report{Free: 4, Wanted: 5, Low: true, Tight: true}, zero.Next(Space{Free: 4, Size: 100}, 0))
	low := zero.Next(Space{Free: 99, Size: 1000}, 100)
	require.True(t, low.Low)
	require.True(t, low.Next(Space{Free: 124, Size: 1000}, 100).Low)
	require.False(t, low.Next(Space{Free: 125, Size: 1000}, 100).Low)
	require.False(t, zero.Next(Space{Free: 100, Size: 1000}, 100).Low)

	held := func(r Report, free uint64) Report { return r.Next(Space{Free: free, Held: 150, Size: 1000}, 100) }
	require.False(t, held(zero, 250).Tight)
	tight := held(zero, 249)
	require.True(t, tight.Tight, "the reserve does not count")
	require.False(t, tight.Low)
	require.Contains(t, tight.DiskFault("n"), "the disk of n is nearly full")
	require.Equal(t, Healthy, Signs{Answers: true, Report: tight}.Health().Grade)
	require.NotEmpty(t, held(tight, 274).DiskFault("n"))
	require.Empty(t, held(tight, 275).DiskFault("n"))

	s, err := FreeSpace(t.TempDir())
	require.NoError(t, err)
	require.Positive(t, s.Size)
	require.LessOrEqual(t, s.Free, s.Size)
	_, err = FreeSpace("/nowhere/at/all")
	require.Error(t, err)
}

// The report has the end of the last write of the log, and keeps it while the disk is measured.
func TestOwnReport(t *testing.T) {
	var o Own
	o.Appended(errors.New("read-only file system"))
	o.Measured(Space{Free: 99, Size: 1000}, 100, false)
	require.Equal(t, Report{Free: 99, Wanted: 100, Low: true, Tight: true, Log: "read-only file system"}, o.Report())
	o.Appended(nil)
	require.Empty(t, o.Report().Log)
}

func TestPace(t *testing.T) {
	var p Pace
	start := time.Now()
	at := func(seconds int) time.Time { return start.Add(time.Duration(seconds) * time.Second) }
	p.Look(10, 10, at(0))
	require.False(t, p.CaughtUp, "one look says nothing")
	require.False(t, p.Late(start, at(5)))
	require.True(t, p.Late(start, at(6)))
	p.Look(10, 20, at(1))
	require.True(t, p.CaughtUp)
	p.Look(15, 30, at(2))
	require.False(t, p.CaughtUp)
	require.False(t, p.Late(start, at(6)))
	require.True(t, p.Late(start, at(7)), "it lags though it advances")
	p.Look(30, 40, at(3))
	require.Equal(t, at(1), p.Steady, "the break was short")
	p.Look(40, 50, at(9))
	require.Equal(t, at(9), p.Steady)
}

// A member that is always one second behind keeps up, however often the leader looks. One that falls back does not.
func TestPaceOfDistantMember(t *testing.T) {
	for _, pause := range []time.Duration{100 * time.Millisecond, 500 * time.Millisecond, time.Second} {
		var distant, slow Pace
		start := time.Now()
		now := start
		for ; now.Sub(start) < time.Minute; now = now.Add(pause) {
			written := uint64(now.Sub(start).Milliseconds()) // one entry per millisecond
			distant.Look(1000+written, 2000+written, now)
			slow.Look(2000+written/2, 2000+written, now)
			require.False(t, distant.Late(start, now), "every %s", pause)
		}
		require.True(t, slow.Late(start, now), "every %s", pause)
	}
}
