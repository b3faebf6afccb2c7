package world

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"sync"
	"time"
)

// trial is a fault of a field run that takes more than one node, or a load of its own. It ends its faults itself.
type trial struct {
	name string
	run  func(*world)
}

var trials = []trial{
	{"slow disks", (*world).slowDisks},
	{"lone start", (*world).startAlone},
	{"slow link", (*world).slowLink},
	{"faltering hand-over", (*world).falterHandOver},
	{"distant member", (*world).outrunDistantMember},
}

// slowDisks makes all disks slow, and then kills the leader.
func (w *world) slowDisks() {
	slow := min(50*time.Millisecond+upTo(w.rand, 350*time.Millisecond), 300*time.Millisecond)
	w.syncTime.Store(int64(slow))
	defer w.syncTime.Store(0)
	w.expectService(fmt.Sprint("syncs have slowed to ", slow))
	m := w.leader()
	m.mend = w.kill(m)
	w.expectService(fmt.Sprintf("the death of the leader %s, with syncs of %s", m.name, slow))
	w.repair()
	w.expectService(fmt.Sprintf("the return of %s, with syncs of %s", m.name, slow))
}

// rememberTime is how long a node may take until it has noted on its disk that an entry is committed.
const rememberTime = 3 * time.Second

// startAlone cuts the power of all nodes, and starts only one. It may refuse reads at first, but must then serve a state
// that is at least as new as one that it served some time before.
func (w *world) startAlone() {
	m, read := w.anyMember(), request{method: http.MethodGet, path: canaryPath, header: http.Header{"X-Dapple-Consistency": {"local"}}}
	var served uint64
	w.require("progress", "a local read at "+m.name, func() bool {
		a, err := w.operator.ask(m, read)
		if outcomeOf(a, err) == done {
			served = a.index()
		}
		return served > 0
	})
	time.Sleep(rememberTime)
	for _, other := range w.members {
		other.crash(unplugged, 0)
	}
	m.start()
	w.require("old state", "a local read at "+m.name+", which has started alone", func() bool {
		a, err := w.operator.ask(m, read)
		if outcome := outcomeOf(a, err); outcome == refused || outcome == done && a.index() < served {
			w.abort("old state", "%s served index %d %s before a power cut, and then answers %s", m.name, served, rememberTime, a)
		}
		return outcomeOf(a, err) == done
	})
	end := time.Now().Add(w.bound())
	w.expect(end, "readiness", m, "a lone start", func() error { return w.compareReadiness(m, nil) })
	w.expect(end, "status", m, "a lone start", func() error { return w.compareStatus(m, nil) })
	for _, other := range w.without(m) {
		other.start()
	}
}

// bulkName begins the names of the datasets that hold large metadata.
const bulkName = "bulk"

// slowLink lets a follower miss large entries, and brings it back behind a slow link. If clients write meanwhile, it needs
// a snapshot, and the log moves on while the snapshot is sent. Their writes take a small part of the link.
func (w *world) slowLink() {
	const entries, entryBytes, rate = 24, 40 << 10, 64 << 10
	leader := w.leader()
	m, busy := w.anyOf(w.without(leader)), w.plan.field.busyLink
	w.resting.Store(true)
	defer w.resting.Store(false)
	m.stop()
	w.writeAll(leader, entries, 0, func(i int) request {
		noise := make([]byte, entryBytes)
		for j := range noise {
			noise[j] = byte(w.rand.Uint32())
		}
		meta := map[string]any{"noise": base64.StdEncoding.EncodeToString(noise)}
		return post(fmt.Sprintf("/dids/%s/%s%d", scope, bulkName, i), map[string]any{"type": "DATASET", "meta": meta})
	})
	if busy {
		w.writeAll(leader, 2*keptEntries, 10*time.Millisecond, smallWrite("before"))
		time.Sleep(2 * snapshotInterval)
		s := w.newSession("writer")
		defer startAll([]func(<-chan struct{}){func(stop <-chan struct{}) {
			var writing sync.WaitGroup
			defer writing.Wait()
			for i := 0; pass(stop, 60*time.Millisecond); i++ {
				writing.Go(func() { _, _ = s.fork().send(leader, smallWrite("meanwhile")(i)) })
			}
		}})()
	}
	var links []link
	for _, other := range w.without(m) {
		links = append(links, link{other.name, m.name})
	}
	defer w.network.disturb(fault{rate: rate}, links...)()
	m.start()
	// The state has the noise as text, and its change feed may have it again.
	most := 4*entries*entryBytes/rate*time.Second + w.bound()
	if !w.supervise(most, func() bool { time.Sleep(time.Second); return w.operator.caughtUp(m) }) {
		w.abort("catching up", "%s has missed %d KiB, and does not catch up within %s at %d KiB per second (clients write: %t)",
			m.name, entries*entryBytes>>10, most, rate>>10, busy)
	}
}

// smallWrite returns a series of writes that leave the state as large as it is.
func smallWrite(value string) func(int) request {
	return func(i int) request {
		return post(canaryPath+"/meta", map[string]any{"meta": map[string]any{"project": fmt.Sprint(value, i)}})
	}
}

// writeAll sends writes to a node at a fixed pace, or one after the other if pause is 0. It returns when all have ended.
func (w *world) writeAll(m *member, count int, pause time.Duration, next func(int) request) {
	var writing sync.WaitGroup
	defer writing.Wait()
	for i := range count {
		r, s := next(i), w.operator.fork()
		writing.Go(func() {
			if a, err := s.send(m, r); outcomeOf(a, err) == refused {
				w.fail("answer", "%s %s is refused with %s", r.method, r.path, a)
			}
		})
		if time.Sleep(pause); pause == 0 {
			writing.Wait()
		}
	}
}

// outrunDistantMember moves one follower 400 ms away from the others, and lets the leader append 200 entries per second.
// The follower must have each entry a few round trips after its commit.
func (w *world) outrunDistantMember() {
	const roundTrip, writes, pause = 400 * time.Millisecond, 500, 5 * time.Millisecond
	leader := w.leader()
	m := w.anyOf(w.without(leader))
	var links []link
	for _, other := range w.without(m) {
		links = append(links, link{other.name, m.name}, link{m.name, other.name})
	}
	defer w.network.disturb(fault{delay: (roundTrip - w.plan.field.roundTrip) / 2}, links...)()
	w.writeAll(leader, writes, pause, smallWrite("burst"))
	most := 500*time.Millisecond + 3*roundTrip
	ctx, cancel := deadline(most)
	defer cancel()
	header := http.Header{"X-Dapple-Consistency": {"session"}, "X-Dapple-Min-Index": {fmt.Sprint(w.newest.Load())}}
	if outcomeOf(w.operator.sendWithin(ctx, m, request{method: http.MethodGet, path: canaryPath, header: header})) != done {
		w.fail("catching up", "%s is %s away, and lacks entries %s after their commit", m.name, roundTrip, most)
		runtime.Goexit()
	}
}

// falterHandOver stalls the connections from an idle leader to a follower, and transfers the leadership to that follower.
// The connections resume one by one. Then the link fails, the leader accepts one more write, and dies.
func (w *world) falterHandOver() {
	w.resting.Store(true)
	defer w.resting.Store(false)
	for range 2 {
		time.Sleep(time.Second + w.slack()/4)
		leader := w.leader()
		m := w.anyOf(w.without(leader))
		stall, spread := 1500*time.Millisecond+upTo(w.rand, time.Second), 50*time.Millisecond
		for _, f := range w.network.flows(leader.name, m.name) {
			f.stall(stall + upTo(w.rand, spread))
		}
		end := time.Now().Add(stall + spread)
		time.Sleep(stall - upTo(w.rand, 300*time.Millisecond))
		s := w.operator.fork()
		go func() { _, _ = s.send(leader, transferRequest(m)) }()
		time.Sleep(time.Until(end))
		w.network.disturb(fault{cut: true}, link{leader.name, m.name})
		others := slices.DeleteFunc(w.without(leader), func(other *member) bool { return other == m })
		w.acceptWrites(others, "a faltering hand-over to "+m.name)
		leader.mend = w.kill(leader)
		w.expectService("a faltering hand-over to " + m.name + " and the death of " + leader.name)
		w.repair()
		w.expectService("the return of " + leader.name)
	}
}
