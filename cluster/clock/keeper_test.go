package clock

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

// host is a Keeper whose wall clock is ahead of the true time, which is time.Now of the bubble.
type host struct {
	*Keeper
	ahead time.Duration
}

func start(ahead time.Duration, saved Saved) *host {
	h := &host{ahead: ahead}
	h.Keeper = New(func() time.Time { return time.Now().Add(h.ahead) }, saved)
	return h
}

// poll lets a voter hear other voters whose clocks are ahead by so much.
func (h *host) poll(voters int, others ...time.Duration) {
	p := Poll{Voters: voters, Voter: true, Complete: true}
	for _, ahead := range others {
		p.Votes = append(p.Votes, Vote{Wall: h.Origin(time.Now().Add(ahead))})
	}
	h.Weigh(p)
}

// off returns how far the trusted time is ahead of the true time.
func (h *host) off() time.Duration { return time.Until(h.Read().Now) }

func ago(d time.Duration) Saved { return Saved{Time: time.Now().Add(-d)} }

func TestJumpAmongVoters(t *testing.T) {
	for _, jump := range []time.Duration{year, -year, 11 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			h := start(0, Saved{})
			h.poll(3, 0, 0)
			h.ahead = jump
			require.Zero(t, h.off(), "before any comparison")
			require.Len(t, h.Jumped(), 1)
			for _, others := range [][]time.Duration{{0, 0}, {0}, {}, {5 * year, 0}} {
				time.Sleep(2 * time.Hour)
				h.poll(3, others...)
				require.Zero(t, h.off(), others)
				require.True(t, h.Read().Wrong)
			}
			h.poll(5, jump, 0)
			require.Zero(t, h.off(), "two of five are no majority")
			h.poll(3, jump)
			require.Equal(t, jump, h.off(), "the clocks were corrected together")
			require.False(t, h.Read().Wrong)
		})
	}
}

func TestSmallStepsDoNotAddUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(0, Saved{})
		for range 100 {
			h.poll(3, 0, 0)
			h.ahead += 4 * time.Second
			require.LessOrEqual(t, h.off(), 2*Limit)
		}
	})
}

// No clock is preferred for being early or plausible: it may have stood still while the node was stopped.
func TestFirstTimeAfterARestart(t *testing.T) {
	for name, c := range map[string]struct {
		own, other, stopped, doubt time.Duration
	}{
		"ahead of the other":  {year, 0, day, year},
		"a little ahead":      {time.Hour, 0, day, time.Hour},
		"before the last run": {-year, 0, day, year},
		"the other is ahead":  {0, year, day, year},
		"it stood still":      {-30 * day, 0, 30 * day, 30 * day},
		"both are wrong":      {year, -year, day, 2 * year},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := start(c.own, ago(c.stopped))
				h.poll(3)
				require.False(t, h.Read().Known, "its own clock is not enough")
				h.poll(3, c.other)
				require.False(t, h.Read().Known)
				require.Equal(t, c.doubt, h.Read().Doubt)
				h.poll(3, 0, 0)
				require.True(t, h.Read().Sure())
				require.Zero(t, h.Read().Doubt)
				require.Zero(t, h.off())
			})
		})
	}
}

func TestTrustedTimeOfOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(-time.Hour, ago(day))
		now := h.Origin(time.Now())
		h.Weigh(Poll{Voters: 3, Voter: true, Complete: true, Votes: []Vote{{now, now, true}}})
		require.Zero(t, h.off(), "a confirmed time counts more than an earlier clock")
		require.True(t, h.Read().Sure())

		learner := start(0, Saved{})
		learner.Weigh(Poll{Voters: 1, Complete: true, Votes: []Vote{{now, now.Add(-year), false}}})
		require.False(t, learner.Read().Known, "a learner does not adopt a time that its voter doubts")
		learner.Weigh(Poll{Voters: 1, Complete: true, Votes: []Vote{{now, now, true}}})
		learner.ahead = year
		learner.Weigh(Poll{Voters: 1, Complete: true, Votes: []Vote{{now.Add(year), now, false}}})
		require.Zero(t, learner.off(), "a learner does not follow a jump that its voter holds back")
	})
}

func TestJumpAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(0, Saved{})
		step := func(ahead, wait time.Duration) {
			h.ahead = ahead
			h.WeighAlone(time.Time{})
			time.Sleep(wait)
			h.WeighAlone(time.Time{})
		}
		step(0, 0)
		for _, jump := range []time.Duration{year, -year, 7*day + time.Second} {
			step(jump, 30*day)
			require.Zero(t, h.off())
			require.Equal(t, jump.Abs(), h.Read().Doubt, "waiting confirms nothing")
			require.False(t, h.Read().Wrong, "it keeps serving")
			step(0, 0)
			require.True(t, h.Read().Sure())
		}

		step(-5*time.Minute, 3*time.Minute)
		require.True(t, h.Read().Held)
		step(-5*time.Minute, time.Minute)
		require.Equal(t, -5*time.Minute, h.off(), "the clock has caught up")

		for _, h.ahead = range []time.Duration{time.Hour, 7 * day, 14 * day} {
			require.Equal(t, h.ahead, h.off(), "a sleep is followed before any decision")
			h.WeighAlone(time.Time{})
			require.True(t, h.Read().Sure())
		}

		h.ahead = year
		require.True(t, h.Read().Held, "before any decision")
		require.False(t, h.Confirm(time.Now()))
		require.Equal(t, 14*day, h.off())
		require.True(t, h.Confirm(time.Now().Add(year)))
		require.Equal(t, year, h.off())
	})
}

func TestRestartAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for name, c := range map[string]struct {
			saved  Saved
			logged time.Duration // ago
			held   bool
		}{
			"a long weekend":          {ago(4 * day), 4 * day, false},
			"a year":                  {ago(year), year, true},
			"back":                    {ago(-time.Hour), -time.Hour, true},
			"an old folder or backup": {Saved{}, year, false},
			"an earlier release ran":  {ago(year), time.Hour, false},
			"only the log is ahead":   {ago(time.Hour), -year, false},
		} {
			h := start(0, c.saved)
			h.WeighAlone(time.Now().Add(-c.logged))
			require.Equal(t, c.held, h.Read().Held, name)
		}

		h := start(year, ago(day))
		require.True(t, h.Read().Wrong, "no tokens before the first decision")
		h.WeighAlone(time.Time{})
		require.Equal(t, -day, h.off())
		saved, worth := h.Save()
		require.True(t, worth)
		require.Equal(t, Saved{ago(day).Time.UTC()}, saved, "a restart must not confirm the jump")
		h.ahead = 0
		h.WeighAlone(time.Time{})
		require.Zero(t, h.off(), "the clock was set, and the stop explains the rest")

		h = start(-year, Saved{})
		for _, h.ahead = range []time.Duration{-year, 0} {
			h.WeighAlone(time.Now().Add(-day))
		}
		require.False(t, h.Read().Held, "a jump to the time of the log is a correction")
	})
}

// A clock that has stepped back far stays in doubt, even after it has passed the date of the last write.
func TestWaitingConfirmsOnlyASmallStepBack(t *testing.T) {
	for step, resumes := range map[time.Duration]bool{2 * time.Minute: true, 15 * time.Minute: true, time.Hour: false, 3 * day: false} {
		synctest.Test(t, func(t *testing.T) {
			h := start(0, Saved{})
			h.WeighAlone(time.Time{})
			h.ahead = -step
			h.WeighAlone(time.Time{})
			require.True(t, h.Read().Held)
			time.Sleep(step)
			h.WeighAlone(time.Time{})
			require.Equal(t, resumes, h.Read().Sure(), step)
		})
	}
}

// All hosts have slept, and the network is not back yet. The trusted time has slept too, so it must date nothing.
func TestFailedPollAfterASleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(0, Saved{})
		h.poll(5, 0, 0)
		h.poll(5)
		require.True(t, h.Read().Sure(), "its own clock agrees with the trusted time")
		h.ahead = time.Hour
		require.False(t, h.Read().Sure(), "other nodes must not adopt its time")
		for _, others := range [][]time.Duration{{}, {time.Hour}, {time.Hour, year}} {
			h.poll(5, others...)
			require.Equal(t, time.Hour, h.Read().Doubt, others)
		}
		h.poll(5, 0, year)
		require.Zero(t, h.Read().Doubt, "the clock of another voter agrees with the trusted time")
		h.poll(5, time.Hour, time.Hour)
		require.True(t, h.Read().Sure())
		require.Equal(t, time.Hour, h.off())
	})
}
