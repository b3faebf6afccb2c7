package overload

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// limitedNode drives a limiter by a clock of its own, for a node that has so much pending.
type limitedNode struct {
	limiter
	now     time.Time
	pending Load
}

const soonEnough, tooLate = slowResponse / 8, 2 * slowResponse

// newLimited has seen how fast answers can be.
func newLimited() *limitedNode {
	l := &limitedNode{now: time.Unix(1, 0)}
	l.answers(soonEnough, 1)
	l.pending = Load{1000, 1 << 20}
	return l
}

// answers simulates a number of windows in which each answer takes the given time.
func (l *limitedNode) answers(took time.Duration, windows int) {
	for range windows {
		l.now = l.now.Add(windowLength)
		l.recordResponse(l.now, took, false, l.pending)
	}
}

// lowest brings the limit down as far as it goes.
func (l *limitedNode) lowest() { l.answers(tooLate, 100) }

// passes reports whether one more command is admitted with this much already pending.
func (l *limitedNode) passes(commands, bytes int) bool {
	return !l.refusesCommand(l.now, Load{commands, bytes}, Load{})
}

// When answers stay late a limit begins below what is pending, and goes down to what keeps the log
// busy.
func TestLateAnswersLimit(t *testing.T) {
	l := newLimited()
	l.answers(tooLate, overloadWindows-1)
	l.answers(soonEnough, 1)
	l.answers(tooLate, overloadWindows-1)
	require.True(t, l.passes(100_000, 1<<30), "a stall is no overload")
	l.answers(tooLate, 1)
	require.True(t, l.passes(799, 800<<10))
	require.False(t, l.passes(800, 0))
	require.False(t, l.passes(minAnySize, 1<<20))
	l.lowest()
	require.True(t, l.passes(minCommands-1, 0))
	require.False(t, l.passes(minCommands, 0))
	require.True(t, l.passes(minAnySize-1, 60<<20), "a few large ones are late by themselves")
	require.False(t, l.passes(minAnySize, minBytes))
	require.True(t, l.passes(minAnySize, minBytes-1))
}

// A node whose clients have little pending is not what makes answers slow.
func TestNodesWithLittlePendingAreNotLimited(t *testing.T) {
	for _, little := range []Load{{2*minCommands - 1, 0}, {minAnySize - 1, 1 << 30}, {minAnySize, 2*minBytes - 1}} {
		l := newLimited()
		l.pending = little
		l.lowest()
		require.True(t, l.passes(1000, 1<<30))
	}
	l := newLimited()
	l.lowest()
	l.pending = Load{minCommands - 1, minBytes - 1}
	l.answers(tooLate, int(calmTime/windowLength))
	require.True(t, l.passes(1000, 1<<30), "others keep answers late")
}

// Late answers that are seconds apart do not add up.
func TestRareLateAnswersAreNoOverload(t *testing.T) {
	l := newLimited()
	for range 2 * overloadWindows {
		l.now = l.now.Add(calmTime)
		l.answers(tooLate, 1)
	}
	require.True(t, l.passes(8191, 0))
	l.lowest()
	l.now = l.now.Add(time.Hour)
	require.True(t, l.passes(8191, 0))
	l.answers(tooLate, overloadWindows-1)
	require.True(t, l.passes(8191, 0))
}

// While answers are in time more is let pending, until they are late again.
func TestLimitFindsWhatCanBeDone(t *testing.T) {
	l := newLimited()
	l.lowest()
	for step := 1; step < 20; step++ {
		l.answers(soonEnough, 1)
		require.False(t, l.passes(minCommands+step*increaseCommands, 0))
		require.True(t, l.passes(minCommands+step*increaseCommands-1, 0))
	}
	l.answers(tooLate, 1)
	require.False(t, l.passes(minCommands+15*increaseCommands, 0))
	require.True(t, l.passes(minCommands+10*increaseCommands, 0))
}

// Where nothing is late and nothing refused any more, the limit has no purpose.
func TestLimitEnds(t *testing.T) {
	const calmSteps = int(calmTime / windowLength)
	l := newLimited()
	l.lowest()
	l.answers(soonEnough, calmSteps-1)
	require.False(t, l.passes(1000, 0), "this prolongs it")
	l.answers(soonEnough, calmSteps-1)
	require.False(t, l.passes(1000, 0))
	l.answers(soonEnough, calmSteps)
	require.True(t, l.passes(1000, 0))

	l.lowest()
	require.False(t, l.passes(1000, 0))
	l.disengage()
	require.True(t, l.passes(1000, 0))
}

// Bodies that come slowly may fill what the limit leaves, and no answer comes that would raise it:
// they do not keep it up.
func TestSlowBodiesDoNotProlongTheLimit(t *testing.T) {
	l := newLimited()
	l.lowest()
	slow := Load{minCommands, minBytes}
	require.True(t, l.refusesCommand(l.now, Load{}, slow))
	require.True(t, l.refusesCommand(l.now.Add(calmTime/2), Load{minAnySize - 1, 0}, slow))
	require.False(t, l.refusesCommand(l.now.Add(calmTime), Load{}, slow))
}

// One answer in time shows that what came late did not wait for others: a large command is late by
// itself.
func TestSoonestAnswerOfAStepDecides(t *testing.T) {
	l := newLimited()
	for range 100 {
		l.recordResponse(l.now.Add(windowLength/4), tooLate, false, l.pending)
		l.recordResponse(l.now.Add(windowLength/2), soonEnough, false, l.pending)
		l.answers(tooLate, 1)
	}
	require.True(t, l.passes(8191, 0))
}

// Small commands overtake large ones, so their answers say nothing about those.
func TestLateAnswersToLargeCommandsLimit(t *testing.T) {
	l := newLimited()
	l.recordResponse(l.now, soonEnough, true, l.pending)
	for range 100 {
		l.recordResponse(l.now.Add(windowLength/2), soonEnough, false, l.pending)
		l.now = l.now.Add(windowLength)
		l.recordResponse(l.now, tooLate, true, l.pending)
	}
	require.False(t, l.passes(minCommands, 0))
}

// Where each answer takes long, by the distance of the sites or by the disk, that is no overload.
func TestSlowClusterIsNotLimited(t *testing.T) {
	const slow = alwaysSlow / slowRatio / 2
	l := &limitedNode{now: time.Unix(1, 0), pending: Load{1000, 0}}
	l.answers(slow, 100)
	l.answers(slow*slowRatio-1, 100)
	require.True(t, l.passes(8191, 0))
	l.answers(slow*slowRatio, 100)
	require.False(t, l.passes(8191, 0))

	l = &limitedNode{now: time.Unix(1, 0), pending: Load{1000, 0}}
	l.answers(alwaysSlow, 100)
	require.False(t, l.passes(8191, 0), "but there are bounds")
}

// A node that was fast once learns that it is slow now, when it sees answers to little.
func TestFastestAnswerIsForgotten(t *testing.T) {
	minute := int(baselineTime / windowLength)
	for name, c := range map[string]struct {
		pass    func(*limitedNode)
		limited bool
	}{
		"one period":  {func(l *limitedNode) { l.answers(tooLate, minute+1) }, true},
		"two periods": {func(l *limitedNode) { l.answers(tooLate, 2*minute+1) }, false},
		"idle time":   {func(l *limitedNode) { l.now = l.now.Add(2 * baselineTime); l.answers(tooLate, 1) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLimited()
			l.pending = Load{1, 1}
			c.pass(l)
			l.pending = Load{1000, 0}
			l.lowest()
			require.Equal(t, c.limited, !l.passes(8191, 0))
		})
	}
}

// The baseline for a fast answer does not adapt to an overload that lasts or builds up slowly.
func TestLastingOverloadStaysLimited(t *testing.T) {
	l := newLimited()
	for range int(10 * baselineTime / windowLength) {
		l.answers(tooLate, 1)
		l.passes(1000, 0)
	}
	require.False(t, l.passes(minCommands, 0))

	l = newLimited()
	for took := soonEnough; took < tooLate; took *= 2 {
		l.answers(took, int(2*baselineTime/windowLength))
	}
	l.lowest()
	require.False(t, l.passes(minCommands, 0))
}
