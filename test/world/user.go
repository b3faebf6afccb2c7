package world

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"
)

// user registers, changes and deletes files of its own, through all nodes.
type user struct {
	*session
	number int
	name   string
	rand   *rand.Rand
	files  []*file
	writes int // of registers
}

// run works until stop is closed.
func (u *user) run(stop <-chan struct{}) {
	for {
		select {
		case <-stop:
			return
		case <-time.After(u.pause()):
		}
		switch u.rand.IntN(8) {
		case 0:
			u.access()
		case 1, 2:
			u.read(u.pick())
		default:
			u.write(u.pick(), stop)
		}
	}
}

// Users pause for up to calmPause between requests, and for up to rushPause just before a fault. So a
// fault finds requests in flight, and the time between faults costs little.
const calmPause, rushPause = 160 * time.Millisecond, 10 * time.Millisecond

func (u *user) pause() time.Duration {
	if u.world.rushing.Load() {
		return upTo(u.rand, rushPause)
	}
	return upTo(u.rand, calmPause)
}

// rush makes the users hurry, and returns when they all do.
func (w *world) rush() {
	w.rushing.Store(true)
	time.Sleep(calmPause)
	w.rushing.Store(false)
}

// upTo returns a random time below most.
func upTo(r *rand.Rand, most time.Duration) time.Duration {
	return time.Duration(r.Int64N(int64(most)))
}

// pick returns a file whose content is known, and often a new one.
func (u *user) pick() *file {
	if len(u.files) > 0 && u.rand.IntN(5) > 0 {
		if f := u.files[u.rand.IntN(len(u.files))]; f.maybe == nil {
			return f
		}
	}
	f := &file{name: fmt.Sprintf("%s/%04d", u.name, len(u.files)), dataset: u.name + ".set"}
	u.files = append(u.files, f)
	return f
}

func (u *user) node() *member { return u.world.members[u.rand.IntN(len(u.world.members))] }

// write changes a file. With a key, it repeats the request until it has an answer.
func (u *user) write(f *file, stop <-chan struct{}) {
	q := f.next(u.rand)
	keyed := u.rand.IntN(2) == 0
	if keyed {
		q.header = http.Header{"Idempotency-Key": {fmt.Sprintf("%s-%d", u.name, u.rand.Uint64())}}
	}
	for {
		a, err := u.send(u.node(), q.request)
		switch outcomeOf(a, err) {
		case done:
			if a.status != q.status {
				u.world.fail("answer", "%s %s: %d instead of %d: %s", q.method, q.path, a.status, q.status, a.body)
			}
			f.is = q.then
			return
		case refused:
			u.world.fail("answer", "%s %s %v is refused with %d %s, and %s is %+v", q.method, q.path, q.body, a.status, a.body, f.name, f.is)
			f.maybe = &q.then
			return
		case undone:
			if !keyed {
				return
			} // net/http may have sent it twice, since it has a key, and this is the answer to the second copy
		case unknown:
			if !keyed {
				f.maybe = &q.then
				return
			}
		}
		select {
		case <-stop:
			f.maybe = &q.then
			return
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// read reads a file at any node, and finds what the user has written there.
func (u *user) read(f *file) {
	if f.maybe != nil {
		return
	}
	level := [...]string{"session", "linearizable"}[u.rand.IntN(2)]
	header := http.Header{"X-Dapple-Consistency": {level}}
	least := u.world.newest.Load()
	if level == "session" {
		least = u.index
		header.Set("X-Dapple-Min-Index", fmt.Sprint(least))
	}
	a, err := u.send(u.node(), request{http.MethodPost, "/replicas/list", map[string]any{"dids": []any{f.did()}, "all_states": true}, header})
	if outcomeOf(a, err) != done {
		return
	}
	if a.index() < least {
		u.world.fail("stale read", "a %s read shows index %d after an answer with %d", level, a.index(), least)
	}
	if found := statesIn(a.body); found != f.is.states {
		u.world.fail("own writes", "a %s read of %s shows %q, and the user has written %q", level, f.name, found, f.is.states)
	}
}

// statesIn returns the states of the file in a list of replicas.
func statesIn(list []byte) (states [len(rses)]string) {
	for line := range strings.Lines(string(list)) {
		var row struct{ States map[string]string }
		if json.Unmarshal([]byte(line), &row) == nil {
			for i, rse := range rses {
				states[i] = row.States[rse]
			}
		}
	}
	return states
}
