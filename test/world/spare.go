package world

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// steadyTime is how long the faults must have stayed the same before the status has to account for them.
const steadyTime = 3 * time.Minute

// hiddenFault is a fault that the traffic of a cluster with a leader need not reveal.
type hiddenFault struct {
	name   string
	voters int
	// spare is how many nodes the status must still allow to fail, so that caution alone does not pass.
	spare int
	// harmless faults must raise no alarm about links at any time.
	harmless bool
	begin    func(w *world, followers []*member)
}

var hiddenFaults = []hiddenFault{
	{"cut between followers", 3, 0, false, func(w *world, f []*member) { w.cutBetween(f[0], f[1]) }},
	{"cut between two of four followers", 5, 1, false, func(w *world, f []*member) { w.cutBetween(f[0], f[1]) }},
	{"all new connections refused", 3, 0, false, func(w *world, _ []*member) { w.spoil(fault{refuses: true}) }},
	{"new connections refused on random links", 3, 0, false, func(w *world, _ []*member) {
		for range 1 + w.rand.IntN(3) {
			ends := w.shuffled(w.members)
			w.network.disturb(fault{refuses: true}, link{ends[0].name, ends[1].name})
		}
	}},
	{"silent DNS", 3, 1, true, func(w *world, _ []*member) { w.network.dnsTimeout.Store(new(10 * time.Second)) }},
	{"failing DNS", 3, 1, true, func(w *world, _ []*member) { w.network.dnsTimeout.Store(new(time.Millisecond)) }},
	{"rolling restart", 3, 1, true, func(w *world, _ []*member) {
		for _, m := range w.shuffled(w.members) {
			m.stop()
			w.watchAlarms(upTo(w.rand, time.Minute))
			m.start()
			w.expectService("the restart of " + m.name)
		}
	}},
	{"long absence", 3, 1, true, func(w *world, f []*member) {
		end := []func(*member) func(){w.kill, w.isolate}[w.rand.IntN(2)](f[0])
		w.watchAlarms(steadyTime)
		end()
	}},
}

// sparePlanOf returns the plan of a seed. Consecutive seeds take turns with the faults.
func sparePlanOf(seed uint64) plan {
	hidden := &hiddenFaults[seed%uint64(len(hiddenFaults))]
	field := fieldPlanOf(seed, rand.New(rand.NewPCG(seed, 3)))
	field.voters, field.names, field.trials = hidden.voters, true, nil
	return plan{field: field, hidden: hidden}
}

// checkSpare lets a hidden fault last. If any node then says that a node may fail, it kills one, most often the
// leader, and the cluster must stay writable.
func (w *world) checkSpare() {
	hidden := w.plan.hidden
	w.setUp([]request{post(canaryPath, map[string]any{"type": "DATASET"})})
	w.watchAlarms(10*time.Second + upTo(w.rand, 20*time.Second))
	w.log.Info("FAULT", "what", hidden.name)
	hidden.begin(w, w.shuffled(w.without(w.leader())))
	w.watchAlarms(steadyTime)
	spare := -1
	for _, m := range w.members {
		if status := w.operator.status(m); status.Leader != nil {
			spare = max(spare, status.Voters.Tolerates)
		}
	}
	if spare < hidden.spare {
		w.abort("spare", "beside the fault '%s', the status lets %d nodes fail instead of %d", hidden.name, spare, hidden.spare)
	}
	if spare == 0 {
		return
	}
	victim := w.leader()
	if w.rand.IntN(4) == 0 {
		victim = w.anyMember()
	}
	victim.crash([]hostState{killed, unplugged}[w.rand.IntN(2)], 100)
	w.require("spare", "a write after the death of "+victim.name+", which the status allowed beside the fault '"+hidden.name+"'", func() bool {
		return outcomeOf(w.operator.ask(w.anyOf(w.without(victim)), smallWrite("spare")(0))) == done
	})
}

// watchAlarms lets time pass. If the run's fault is harmless, no node may report a broken link meanwhile.
func (w *world) watchAlarms(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second) {
		m := w.anyMember()
		if !w.plan.hidden.harmless || m.boot == nil {
			continue
		}
		if alarms := w.operator.status(m).Alarms; slices.ContainsFunc(alarms, func(a client.Alarm) bool { return a.Reason == "link_broken" }) {
			w.abort("false alarm", "%s reports %+v", m.name, alarms)
		}
	}
}
