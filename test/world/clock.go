package world

import (
	"slices"
	"time"
)

// A clock jumps up to mostAhead forward, and up to mostBehind back. Log time never goes back, so the
// final checks must wait for what a leader has dated too late.
const mostAhead, mostBehind = 40 * time.Second, 24 * time.Hour

// setClock makes the clock of a machine wrong by so much. Timers are monotonic and do not notice.
func (m *member) setClock(ahead time.Duration) {
	m.world.log.Info("FAULT", "what", "clock", "at", m.name, "ahead", ahead)
	m.clockError.Store(int64(ahead))
}

const year = 365 * 24 * time.Hour

// jumpYears makes the clock of a node wrong by years: for a moment, for good, or from the next start of the node.
func (w *world) jumpYears(m *member) func() {
	ahead := year + upTo(w.rand, 10*year)
	if w.rand.IntN(4) == 0 {
		ahead = -ahead
	}
	switch w.rand.IntN(3) {
	case 0:
		m.setClock(ahead)
		time.Sleep(upTo(w.rand, 3*time.Second))
		m.setClock(0)
	case 1:
		m.setClock(ahead)
	default:
		m.crash(killed, 100)
		m.setClock(ahead)
		m.start()
	}
	return func() { m.setClock(0) }
}

// checkLogTime checks that an entry is not dated in the future. Only if several clocks are wrong at a time,
// the cluster cannot know better.
func (w *world) checkLogTime(dated time.Time, index uint64) {
	allowed := time.Second
	if w.plan.clocks {
		allowed += mostAhead
	}
	if ahead := time.Until(dated); ahead > allowed {
		w.fail("log time", "entry %d is dated %s ahead", index, ahead.Round(time.Second))
	}
}

// clockSteps let clocks jump, and set them right in the end.
func (w *world) clockSteps() []step {
	jump := step{"let a clock jump", func() bool {
		jumps := []time.Duration{upTo(w.rand, mostAhead), -upTo(w.rand, mostAhead), -upTo(w.rand, mostBehind)}
		w.target().setClock(jumps[w.rand.IntN(len(jumps))])
		return true
	}}
	return append(slices.Repeat([]step{jump}, 5), step{"set the clocks right", func() bool {
		w.setClocksRight()
		return true
	}})
}

func (w *world) setClocksRight() {
	for _, m := range w.machines {
		m.setClock(0)
	}
}

// misleadLeader checks that a leader hands over if only its clock is wrong.
func (w *world) misleadLeader() {
	m := w.leader()
	m.setClock([]time.Duration{mostAhead / 2, -mostBehind}[w.rand.IntN(2)])
	defer m.setClock(0)
	if !w.within(recoveryTime, func() bool {
		leader := w.operator.leaderKnownTo(m)
		return leader != nil && leader != m
	}) {
		w.fail("clocks", "%s still leads %s after its clock has jumped", m.name, recoveryTime)
	}
}
