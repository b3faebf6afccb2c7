package world

import (
	"math/rand/v2"
	"runtime"
	"slices"
	"time"
)

// fieldPlan is the plan of a field run. Such a run has few requests and one fault at a time, but each fault lasts, and
// the cluster must serve meanwhile. Its nodes may be far apart, and an operator works on them.
type fieldPlan struct {
	voters    int
	roundTrip time.Duration // the longest one between two sites
	key       bool          // nodes prove a cluster key, which takes two more round trips per connection
	names     bool          // nodes know each other by names in DNS
	busyLink  bool          // clients write during the trial of the slow link
	trials    []int         // indexes of trials
}

// trialsPerRun is as few as let the default runs have every trial.
const trialsPerRun = 2

// fieldPlanOf returns the plan of the field run with a number. Consecutive runs take turns with the trials.
func fieldPlanOf(number uint64, r *rand.Rand) *fieldPlan {
	roundTrips := []time.Duration{0, 0, upTo(r, 200*time.Millisecond), 200*time.Millisecond + upTo(r, 200*time.Millisecond), 400 * time.Millisecond}
	p := &fieldPlan{
		voters: []int{3, 3, 3, 5}[r.IntN(4)], roundTrip: roundTrips[r.IntN(len(roundTrips))],
		key: r.IntN(2) == 0, names: r.IntN(3) == 0, busyLink: number%2 == 1,
	}
	for i := range uint64(trialsPerRun) {
		p.trials = append(p.trials, int((number*trialsPerRun+i)%uint64(len(trials))))
	}
	return p
}

// tolerated are the faults of one node that a cluster must bear for any time, whatever its operator does meanwhile.
var tolerated = []trouble{
	{"kill", (*world).kill},
	{"power cut", func(_ *world, m *member) func() { m.crash(unplugged, 0); return m.start }},
	{"isolate", (*world).isolate},
	{"cut one link", (*world).cutLink},
	{"closed port", (*world).closePort},
	{"blocked dials", (*world).blockDials},
	{"stalled connections", (*world).stallConnections},
	{"full disk", (*world).fillDisk},
	{"wrong clock", (*world).jumpYears},
	{"wrong clock", (*world).jumpYears},
	{"blocked log", (*world).blockLog},
}

// liveInField takes a cluster that has formed through the operator's actions and the trials of its plan.
func (w *world) liveInField() {
	w.setUp([]request{post(canaryPath, map[string]any{"type": "DATASET", "lifetime": int(canaryLifetime.Seconds())})})
	stopClients := w.startClients()
	w.expectService("the cluster has formed")
	w.expectCalm()
	var rounds []func()
	for i, t := range w.rand.Perm(len(tolerated))[:len(actions)] {
		rounds = append(rounds, func() { w.act(actions[i], tolerated[t]) })
	}
	for _, i := range w.plan.field.trials {
		rounds = append(rounds, func() {
			w.log.Info("FAULT", "what", trials[i].name)
			trials[i].run(w)
			w.expectService("the end of the trial '" + trials[i].name + "'")
		})
	}
	w.rand.Shuffle(len(rounds), func(i, j int) { rounds[i], rounds[j] = rounds[j], rounds[i] })
	for _, round := range rounds {
		round()
	}
	stopClients()
	w.check()
	w.recoverCluster()
}

// act carries out an action of the operator beside a fault. The cluster must serve while the fault lasts, and afterwards.
func (w *world) act(a action, t trouble) {
	faulty := w.target()
	event := "'" + a.name + "' beside the fault '" + t.name + "' of " + faulty.name
	w.log.Info("STEP", "what", event)
	a.run(w, faulty, func() {
		w.log.Info("FAULT", "what", t.name, "at", faulty.name, "lasting", true)
		faulty.mend = t.begin(w, faulty)
	})
	w.expectService(event)
	w.repair()
	w.expectService("the end of " + event)
}

// require ends the run unless something becomes true within the bound. Later checks would only repeat the failure.
func (w *world) require(check, what string, is func() bool) {
	if bound := w.bound(); !w.supervise(bound, is) {
		w.fail(check, "%s: not within %s", what, bound)
		runtime.Goexit()
	}
}

// stretch returns the pause of a client. A field run lasts several times as long as another one, so its clients are slower.
func (w *world) stretch(pause time.Duration) time.Duration {
	if w.plan.field != nil {
		return 12 * pause
	}
	return pause
}

// anyOf returns one of some members.
func (w *world) anyOf(members []*member) *member { return members[w.rand.IntN(len(members))] }

// shuffled returns some members in a random order.
func (w *world) shuffled(members []*member) []*member {
	members = slices.Clone(members)
	w.rand.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	return members
}
