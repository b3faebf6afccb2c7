package world

import (
	"encoding/json"
	"net/http"
	"net/netip"
	"slices"
	"time"
)

// trouble is a kind of fault. begin returns what ends it.
type trouble struct {
	name  string
	begin func(w *world, m *member) (end func())
}

// troubles are all kinds, as often as they come.
var troubles = []trouble{
	{"kill", (*world).kill},
	{"power cut", func(w *world, m *member) func() { m.crash(unplugged, []int{0, 50}[w.rand.IntN(2)]); return m.start }},
	{"restart", func(w *world, m *member) func() { m.stop(); return m.start }},
	{"isolate", (*world).isolate},
	{"isolate", (*world).isolate},
	{"cut what it sends", func(w *world, m *member) func() { return w.cutOff(m, true, false) }},
	{"cut what it receives", func(w *world, m *member) func() { return w.cutOff(m, false, true) }},
	{"cut one link", (*world).cutLink},
	{"slow network", func(w *world, m *member) func() { return w.spoil(fault{delay: 30 * time.Millisecond, lossy: true}) }},
	{"hanging disk", func(_ *world, m *member) func() { m.disk.hang(); return m.disk.recover }},
	{"freeze", (*world).freeze},
	{"freeze", (*world).freeze},
	{"slow disk", func(_ *world, m *member) func() {
		m.disk.slow.Store(int64(300 * time.Millisecond))
		return m.disk.recover
	}},
	{"full disk", (*world).fillDisk},
}

func (*world) kill(m *member) func() {
	m.crash(killed, 100)
	return m.start
}

func (w *world) isolate(m *member) func() { return w.cutOff(m, true, true) }

func (*world) fillDisk(m *member) func() {
	m.disk.full.Store(true)
	return m.disk.recover
}

// cutOff cuts a node off from the others, but not from the users.
func (w *world) cutOff(m *member, sends, receives bool) func() {
	set := func(cut bool) {
		for _, other := range w.members {
			if other != m && sends {
				w.network.set(m.name, other.name, fault{cut: cut})
			}
			if other != m && receives {
				w.network.set(other.name, m.name, fault{cut: cut})
			}
		}
	}
	set(true)
	return func() { set(false) }
}

// freeze hangs the disk of a node, and then cuts it off from the others. Raft waits for the disk, so a leader goes on
// believing that it leads, for as long as this lasts.
func (w *world) freeze(m *member) func() {
	disk := m.disk
	disk.hang()
	time.Sleep(50 * time.Millisecond) // in which it writes
	heal := w.cutOff(m, true, true)
	return func() {
		heal()
		disk.recover()
	}
}

// cutLink cuts a node off from one other.
func (w *world) cutLink(m *member) func() {
	at := slices.Index(w.members, m)
	return w.cutBetween(m, w.members[(at+1+w.rand.IntN(len(w.members)-1))%len(w.members)])
}

func (w *world) cutBetween(a, b *member) func() {
	set := func(f fault) {
		w.network.set(a.name, b.name, f)
		w.network.set(b.name, a.name, f)
	}
	set(fault{cut: true})
	return func() { set(fault{}) }
}

// spoil puts a fault on all links.
func (w *world) spoil(f fault) func() {
	set := func(f fault) {
		for _, a := range w.members {
			for _, b := range w.members {
				w.network.set(a.name, b.name, f)
			}
		}
	}
	set(f)
	return func() { set(fault{}) }
}

// disturb begins and ends faults. Up to two last at a time, each at a node of its own. One node may lose its disk: with a
// second one, a write could be lost that only these two have.
func (w *world) disturb() {
	operator := newSession(w, w.network.start("disturber", netip.AddrFrom4([4]byte{127, 0, 2, 2})))
	operator.token = w.users[0].token
	w.rush()
	if w.rand.IntN(2) == 0 { // while all nodes are voters
		w.blackout()
	} else {
		w.endure(operator)
	}
	ends, wiped := map[*member]func(){}, false
	for end := time.Now().Add(faultTime); time.Now().Before(end); {
		time.Sleep(upTo(w.rand, 3*time.Second-2*calmPause))
		w.rush()
		w.restartFailed()
		if len(ends) == 0 && w.rand.IntN(5) == 0 {
			w.blackout()
			continue
		}
		m := w.members[w.rand.IntN(len(w.members))]
		if w.rand.IntN(2) == 0 {
			m = operator.leaderKnownTo(m)
		}
		if len(ends) == 0 && !wiped && w.rand.IntN(2) == 0 {
			w.log.Info("FAULT", "what", "new disk", "at", m.name)
			wiped = true
			m.wipe()
			continue
		}
		if finish := ends[m]; finish != nil {
			w.log.Info("FAULT ENDS", "at", m.name)
			finish()
			delete(ends, m)
			continue
		}
		if len(ends) < 2 {
			t := troubles[w.rand.IntN(len(troubles))]
			w.log.Info("FAULT", "what", t.name, "at", m.name)
			ends[m] = t.begin(w, m)
		}
	}
	for _, m := range w.members {
		if finish := ends[m]; finish != nil {
			finish()
		}
	}
}

// leaderKnownTo returns the node that leads as far as another one knows, or that one.
func (s *session) leaderKnownTo(m *member) *member {
	if m.boot == nil {
		return m
	}
	ctx, cancel := deadline(time.Second)
	defer cancel()
	a, err := s.sendWithin(ctx, m, request{method: http.MethodGet, path: "/cluster/status"})
	var status struct{ Leader struct{ HTTP string } }
	if outcomeOf(a, err) != done || json.Unmarshal(a.body, &status) != nil {
		return m
	}
	for _, leader := range s.world.members {
		if status.Leader.HTTP == "http://"+leader.httpAddress() {
			return leader
		}
	}
	return m
}

// blackout cuts the power of all nodes at a time. Often the first two that come back can't reach each other: then both ask
// the third one for its vote in the same term.
func (w *world) blackout() {
	w.log.Info("FAULT", "what", "blackout")
	for _, m := range w.members {
		m.crash(unplugged, 0)
	}
	at := w.rand.IntN(memberCount)
	first, second, last := w.members[at], w.members[(at+1)%memberCount], w.members[(at+2)%memberCount]
	if w.rand.IntN(3) > 0 {
		w.spoil(fault{delay: 50 * time.Millisecond})
		w.cutBetween(first, second)
		defer w.network.heal()
	}
	first.start()
	second.start()
	time.Sleep(time.Duration(w.rand.Int64N(int64(3 * time.Second))))
	last.start()
	time.Sleep(4 * time.Second)
}

// repair ends every fault that is left.
func (w *world) repair() {
	w.log.Info("ALL FAULTS END")
	w.network.heal()
	w.restartFailed()
	for _, m := range w.members {
		if m.boot == nil {
			m.start()
		}
		m.disk.recover()
	}
}

// restartFailed starts nodes again that have stopped by themselves, as a service manager does.
func (w *world) restartFailed() {
	for _, m := range w.members {
		if m.boot != nil && m.node.Err() != nil {
			m.crash(killed, 100)
			m.start()
		}
	}
}
