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

// usersSetup is what root does for the users.
func usersSetup(users []*user) []request {
	dataset := map[string]any{"type": "DATASET"}
	requests := []request{post("/accounts/root/scopes/"+scope, nil)}
	for _, rse := range rses {
		requests = append(requests, post("/rses/"+rse, map[string]any{"deterministic": true}))
	}
	for i := range settingRegister {
		requests = append(requests, post(registerPath(i), dataset))
	}
	for _, u := range users {
		requests = append(requests, post("/dids/"+scope+"/"+u.name+".set", dataset))
	}
	return requests
}

// run works until stop is closed.
func (u *user) run(stop <-chan struct{}) {
	for pass(stop, u.pause()) {
		if u.world.resting.Load() {
			continue
		}
		switch f := u.pick(); u.rand.IntN(16) {
		case 0, 1, 2:
			u.access()
		case 3, 4, 5:
			u.read(f)
		case 6, 7:
			if versions := u.read(f); len(versions) > 0 {
				u.write(f, f.changeIf(u.rand, versions), stop)
			}
		default:
			u.write(f, f.next(u.rand), stop)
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
	return upTo(u.rand, u.world.stretch(calmPause))
}

// rush makes the users hurry, and returns when they all do.
func (w *world) rush() {
	w.rushing.Store(true)
	time.Sleep(calmPause)
	w.rushing.Store(false)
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

func (u *user) node() *member { return u.world.anyMachine(u.rand) }

// write changes a file. With a key, it repeats the request until it has an answer.
func (u *user) write(f *file, q write, stop <-chan struct{}) {
	keyed := u.rand.IntN(2) == 0
	if keyed {
		q.header = http.Header{"Idempotency-Key": {fmt.Sprintf("%s-%d", u.name, u.rand.Uint64())}}
	}
	for {
		a, err := u.send(u.node(), q.request)
		switch outcomeOf(a, err) {
		case done, refused:
			if a.status != q.status {
				u.world.fail("answer", "%s %s %v gets %d %s instead of %d, and %s is %+v", q.method, q.path, q.body, a.status, a.body, q.status, f.name, f.is)
				f.maybe = &q.then
				return
			}
			f.is = q.then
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
		if !pass(stop, 200*time.Millisecond) {
			f.maybe = &q.then
			return
		}
	}
}

// read reads a file at any node, and finds what the user has written there. It returns the versions of
// its replicas by RSE, or none without an answer.
func (u *user) read(f *file) map[string]uint64 {
	level := [...]string{"session", "default"}[u.rand.IntN(2)]
	header := http.Header{}
	least := u.world.newest.Load()
	if level == "session" {
		least = u.index
		header.Set("X-Dapple-Consistency", level)
		header.Set("X-Dapple-Min-Index", fmt.Sprint(least))
	}
	a, err := u.send(u.node(), request{http.MethodPost, "/replicas/list", map[string]any{"dids": []any{f.did()}, "all_states": true, "versions": true}, header})
	switch outcome := outcomeOf(a, err); {
	case outcome == undone || outcome == unknown:
		return nil
	case outcome == refused && a.status != http.StatusNotFound: // which shows no replicas
		u.world.fail("answer", "a %s read of %s is refused with %d %s", level, f.name, a.status, a.body)
		return nil
	case a.index() < least:
		u.world.fail("stale read", "a %s read shows index %d after an answer with %d", level, a.index(), least)
	}
	found, versions := replicasIn(a.body)
	if found != f.is.states {
		u.world.fail("own writes", "a %s read of %s shows %q, and the user has written %q", level, f.name, found, f.is.states)
		return nil
	}
	return versions
}

// replicasIn returns the states and versions of the file in a list of replicas.
func replicasIn(list []byte) (states [len(rses)]string, versions map[string]uint64) {
	for line := range strings.Lines(string(list)) {
		var row struct {
			States   map[string]string
			Versions map[string]uint64
		}
		if json.Unmarshal([]byte(line), &row) == nil {
			for i, rse := range rses {
				states[i] = row.States[rse]
			}
			versions = row.Versions
		}
	}
	return states, versions
}
