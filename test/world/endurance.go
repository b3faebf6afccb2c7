package world

import (
	"net/http"
	"time"
)

// endure gives one node one fault, and lets it last. The others must accept writes meanwhile, whatever an operator is
// allowed to do with the members.
func (w *world) endure() {
	m := w.target()
	t := lasting[w.rand.IntN(len(lasting))]
	w.log.Info("FAULT", "what", t.name, "at", m.name, "lasting", true)
	finish := t.begin(w, m)
	defer finish()
	others := w.without(m)
	if !w.acceptWrites(others, "the fault '"+t.name+"' of "+m.name+" has begun") {
		return
	}
	time.Sleep(noticeTime)
	demoted := others[w.rand.IntN(len(others))]
	change := request{method: http.MethodPut, path: "/cluster/members/" + demoted.name, body: map[string]any{"role": "learner", "force": true}}
	result := outcomeOf(w.operator.send(others[0], change))
	if result == refused || !w.acceptWrites(others, demoted.name+" was to become a learner beside the fault '"+t.name+"' of "+m.name) {
		return
	}
	// A restart may have ended the fault, so that the demotion was right. A later loss needs three voters.
	if result != undone && !w.supervise(recoveryTime, func() bool { return w.promote(demoted) }) {
		w.fail("progress", "%s does not get its vote back", demoted.name)
	}
}

// outliveLeader freezes the leader until the others have gone on without it. It believes that it
// still leads, and must not answer reads from its old state.
func (w *world) outliveLeader() {
	m := w.leader()
	w.log.Info("FAULT", "what", "freeze", "at", m.name, "lasting", true)
	thaw := w.freeze(m)
	w.acceptWrites(w.without(m), "the fault 'freeze' of "+m.name+" has begun")
	time.Sleep(time.Second)
	thaw()
	w.awaitCaughtUp("after the fault 'freeze' of " + m.name)
}

// leader returns the leader of a cluster without faults.
func (w *world) leader() (m *member) {
	if !w.within(recoveryTime, func() bool { m = w.operator.leaderKnownTo(w.anyMember()); return m != nil }) {
		w.abort("progress", "a cluster without faults has no leader")
	}
	return m
}

// noticeTime is how long the leader may take to notice that a member does not work.
const noticeTime = 3 * time.Second

// lasting are the faults of one node that a cluster must bear for any time.
var lasting = []trouble{
	{"kill", (*world).kill},
	{"isolate", (*world).isolate},
	{"full disk", (*world).fillDisk},
	{"full disk", (*world).fillDisk},
	{"failing disk", (*world).failDisk},
}
