package world

import (
	"slices"
	"syscall"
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
	{"broken connections", (*world).breakConnections},
	{"stalled connections", (*world).stallConnections},
	{"closed port", (*world).closePort},
	{"blocked log", (*world).blockLog},
	{"slow network", func(w *world, m *member) func() { return w.spoil(fault{delay: 30 * time.Millisecond, lossy: true}) }},
	{"hanging disk", func(_ *world, m *member) func() { m.disk.hang(); return m.disk.recover }},
	{"freeze", (*world).freeze},
	{"freeze", (*world).freeze},
	{"slow disk", func(_ *world, m *member) func() {
		m.disk.slow.Store(int64(300 * time.Millisecond))
		return m.disk.recover
	}},
	{"full disk", (*world).fillDisk},
	{"failing disk", (*world).failDisk},
	{"error of the state's disk", (*world).failState},
	{"error of the state's disk", (*world).failState},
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

// failDisk makes a disk that has room fail, or turn read-only.
func (w *world) failDisk(m *member) func() {
	m.disk.failure.Store(uintptr([]syscall.Errno{syscall.EIO, syscall.EROFS}[w.rand.IntN(2)]))
	return m.disk.recover
}

// cutOff cuts a node off from the others, but not from the users.
func (w *world) cutOff(m *member, sends, receives bool) func() {
	var links []link
	for _, other := range w.machines {
		if other != m && sends {
			links = append(links, link{m.name, other.name})
		}
		if other != m && receives {
			links = append(links, link{other.name, m.name})
		}
	}
	return w.network.disturb(fault{cut: true}, links...)
}

// closePort drops what other nodes send to the cluster port of a node. The connections that it dials still work.
func (w *world) closePort(m *member) func() {
	var links []link
	for _, other := range w.machines {
		links = append(links, link{other.name, m.name})
	}
	return w.network.disturb(fault{firewall: true}, links...)
}

// blockDials drops what a node sends to the cluster ports of the others. The connections that they dial still work.
func (w *world) blockDials(m *member) func() {
	var links []link
	for _, other := range w.machines {
		links = append(links, link{m.name, other.name})
	}
	return w.network.disturb(fault{firewall: true}, links...)
}

// stallConnections holds back about half of the connections between a node and the others, each for up to 3 s.
func (w *world) stallConnections(m *member) func() {
	for _, other := range w.without(m) {
		for _, f := range slices.Concat(w.network.flows(m.name, other.name), w.network.flows(other.name, m.name)) {
			if w.rand.IntN(4) == 0 {
				f.stall(upTo(w.rand, 3*time.Second))
			}
		}
	}
	return func() {}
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
	others := w.without(m)
	return w.cutBetween(m, others[w.rand.IntN(len(others))])
}

func (w *world) cutBetween(a, b *member) func() {
	return w.network.disturb(fault{cut: true}, link{a.name, b.name}, link{b.name, a.name})
}

// breakConnections holds back what a node receives from the others, too briefly for an election, and then resets its
// connections. Then it does the same to what the node sends. So answers get lost to requests that were carried out.
func (w *world) breakConnections(m *member) func() {
	w.rushing.Store(true)
	defer w.rushing.Store(false)
	for _, sends := range []bool{false, true} {
		heal := w.cutOff(m, sends, !sends)
		time.Sleep(250 * time.Millisecond)
		w.network.reset(m.name)
		heal()
	}
	return func() {}
}

// spoil puts a fault on all links.
func (w *world) spoil(f fault) func() {
	var links []link
	for _, a := range w.machines {
		for _, b := range w.machines {
			links = append(links, link{a.name, b.name})
		}
	}
	return w.network.disturb(f, links...)
}

// blackout cuts the power of all nodes at a time. Often the first two that come back can't reach each other: then both ask
// the third one for its vote in the same term.
func (w *world) blackout() {
	w.log.Info("FAULT", "what", "blackout")
	for _, m := range w.members {
		m.crash(unplugged, 0)
	}
	order := slices.Clone(w.members)
	w.rand.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	first, second := order[0], order[1]
	if w.rand.IntN(3) > 0 {
		w.spoil(fault{delay: 50 * time.Millisecond})
		w.cutBetween(first, second)
		defer w.network.heal()
	}
	first.start()
	second.start()
	time.Sleep(upTo(w.rand, 3*time.Second))
	for _, m := range order[2:] {
		m.start()
	}
	time.Sleep(4 * time.Second)
}
