package world

import (
	"math/rand/v2"
	"slices"
	"time"
)

// disturb begins and ends faults, and takes the steps of the plan between them. Then it ends
// all faults, checks that writes are accepted again, and takes the steps that are left.
func (w *world) disturb() {
	a := w.agenda()
	if w.plan.clocks {
		w.misleadLeader()
	}
	if w.plan.upgrade {
		w.leadOldNodes()
	}
	if w.rand.IntN(3) == 0 {
		w.outliveLeader()
	}
	if w.rand.IntN(2) == 0 {
		w.rush()
		w.tie()
	}
	for _, m := range w.members {
		w.breakConnections(m)
	}
	w.rush()
	if w.rand.IntN(2) == 0 { // while all nodes are voters
		w.blackout()
	} else {
		w.endure()
	}
	for end := time.Now().Add(faultTime); time.Now().Before(end); {
		time.Sleep(upTo(w.rand, 3*time.Second-2*calmPause))
		w.restartFailed()
		w.advance(a)
		w.rush()
		w.changeFaults()
	}
	w.repair()
	w.setClocksRight() // the steps may not be through yet, and without a majority of right clocks, nodes refuse writes
	staying := slices.DeleteFunc(slices.Clone(w.members), func(m *member) bool { return m.leaving.Load() })
	w.acceptWrites(staying, "the last fault has ended")
	w.finish(a)
}

// changeFaults begins or ends one fault. Up to two last at a time, each at a node of its own.
func (w *world) changeFaults() {
	if w.troubled() == 0 && w.rand.IntN(5) == 0 {
		w.blackout()
		return
	}
	switch m := w.target(); {
	case m.mend != nil:
		m.endFault()
	case w.troubled() < 2:
		t := troubles[w.rand.IntN(len(troubles))]
		w.log.Info("FAULT", "what", t.name, "at", m.name)
		m.mend = t.begin(w, m)
	}
}

func (m *member) endFault() {
	m.world.log.Info("FAULT ENDS", "at", m.name)
	m.mend()
	m.mend = nil
}

// troubled returns how many machines have a fault.
func (w *world) troubled() (count int) {
	for _, m := range w.machines {
		if m.mend != nil {
			count++
		}
	}
	return count
}

// anyMachine returns a machine that a client may try, whether or not it has a member.
func (w *world) anyMachine(r *rand.Rand) *member { return w.machines[r.IntN(len(w.machines))] }

func (w *world) anyMember() *member { return w.members[w.rand.IntN(len(w.members))] }

// target returns a member for a fault: the leader more often than others.
func (w *world) target() *member {
	m := w.anyMember()
	if w.rand.IntN(2) == 0 {
		if leader := w.operator.leaderKnownTo(m); leader != nil {
			return leader
		}
	}
	return m
}

// repair ends every fault that is left.
func (w *world) repair() {
	for _, m := range w.machines {
		if m.mend != nil {
			m.endFault()
		}
	}
	w.log.Info("ALL FAULTS END")
	w.network.heal()
}

// restartFailed starts members again that have stopped by themselves, as a service manager does.
func (w *world) restartFailed() {
	for _, m := range w.machines {
		if m.boot == nil || m.node.Err() == nil {
			continue
		}
		cause := m.node.Err()
		m.crash(killed, 100)
		switch {
		case !slices.Contains(w.members, m):
		case m.knowsDamage(cause):
			m.rejoin(cause)
		default:
			m.start()
		}
	}
}

// supervise is within, and restarts the nodes that stop meanwhile. A node may find damage at any time.
func (w *world) supervise(most time.Duration, is func() bool) bool {
	return w.within(most, func() bool {
		w.restartFailed()
		return is()
	})
}
