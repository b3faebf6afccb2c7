package world

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/replaytest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/fsm"
)

// check checks the whole cluster once the users have gone.
func (w *world) check() {
	if !w.history.linearizable() {
		w.fail("registers", "no order of the reads and writes of the registers explains what the users were told")
	}
	w.compareDigests()
	for _, m := range w.members {
		m.stop()
	}
	m := w.members[w.rand.IntN(len(w.members))] // the others have the same digest
	if err := w.checkState(m); err != nil {
		w.fail("state", "%s: %v", m.name, err)
	}
}

// compareDigests checks that all nodes have the same state at one index.
func (w *world) compareDigests() {
	u, first, index := w.users[0], "", uint64(0)
	for _, m := range w.members {
		path := "/cluster/digest"
		if index > 0 {
			path = fmt.Sprintf("%s?index=%d", path, index)
		}
		var digest struct {
			Index  uint64
			Digest string
		}
		var last string
		if !w.within(time.Minute, func() bool {
			if err := u.logIn(m); err != nil {
				last = err.Error()
				return false
			}
			a, err := u.send(m, request{method: http.MethodGet, path: path})
			last = fmt.Sprint(a, err)
			return outcomeOf(a, err) == done && json.Unmarshal(a.body, &digest) == nil
		}) {
			w.fail("digest", "%s has no digest: %s", m.name, last)
			return
		}
		if first == "" {
			first, index = digest.Digest, digest.Index
		}
		if digest.Digest != first || digest.Index != index {
			w.fail("digest", "%s has %s at index %d, and %s has %s at %d", w.members[0].name, first, index, m.name, digest.Digest, digest.Index)
		}
	}
}

// checkState opens the state of a node that is stopped.
func (w *world) checkState(m *member) error {
	machine, err := fsm.Open(fsm.Config{Dir: filepath.Join(m.dir, "state"), CacheBytes: 1 << 20}.On(m.state))
	if err != nil {
		return err
	}
	v, err := machine.View()
	if err != nil {
		return errors.Join(err, machine.Close())
	}
	if err := invariants.Check(v); err != nil {
		w.fail("invariants", "%s: %v", m.name, err)
	}
	if text := attempt(func(t *testResult) { replaytest.Require(t, v) }); text != "" {
		w.fail("feed", "%s: the replay of the feed is not the catalogue: %s", m.name, text)
		return nil // it has left a scan open, and the store can't be closed
	}
	if text := attempt(func(t *testResult) {
		state := replaytest.Scan(t, v)
		w.compareFiles(state)
		w.compareSites(state)
	}); text != "" {
		w.fail("state", "%s: %s", m.name, text)
		return nil
	}
	return errors.Join(v.Close(), machine.Close())
}

// compareFiles checks that the catalogue has what the users have written, and nothing else.
func (w *world) compareFiles(state *replaytest.State) {
	known := map[string]bool{}
	for i := range registerCount {
		known[fmt.Sprint("register", i)] = true
	}
	for _, u := range w.users {
		known[u.name+".set"] = true
		for _, f := range u.files {
			known[f.name] = true
			found := f.in(state)
			if found != f.is && (f.maybe == nil || found != *f.maybe) {
				w.fail("files", "%s is %+v, and its user knows %+v, or perhaps %+v", f.name, found, f.is, f.maybe)
			}
		}
	}
	for name, d := range state.DIDs {
		if name.Scope == scope && !known[name.Name] {
			w.fail("files", "%s is in the catalogue, and no user has written it: %+v", name, d)
		}
	}
}

// compareSites checks that the sites have every replica that the catalogue calls available.
func (w *world) compareSites(state *replaytest.State) {
	for at, r := range state.Replicas {
		name, kept := strings.CutPrefix(at[0], keptScope+":")
		if kept && stateNames[r.State] == "AVAILABLE" && !w.storages.has(place{at[1], name}) {
			w.fail("copies", "%s has no file %s, which is available there in the catalogue", at[1], name)
		}
	}
}

// stateNames are the names of states that users see, by the letters of the catalogue.
var stateNames = map[string]string{"A": "AVAILABLE", "U": "UNAVAILABLE"}

// in returns what a catalogue has of the file.
func (f *file) in(state *replaytest.State) (found content) {
	name := did.FullName{Scope: scope, Name: f.name}
	d, exists := state.DIDs[name]
	if !exists {
		return content{}
	}
	for i, rse := range rses {
		switch r, there := state.Replicas[[2]string{name.String(), rse}]; {
		case there:
			found.states[i] = stateNames[r.State]
		case d.Type != command.TypeFile:
			found.states[i] = "no file"
		}
	}
	_, found.attached = state.Attached[[2]string{did.FullName{Scope: scope, Name: f.dataset}.String(), name.String()}]
	found.project = strings.Trim(state.Metadata[[2]string{name.String(), "project"}], `"`)
	return found
}

// testResult gathers what a check of package require finds.
type testResult struct{ found strings.Builder }

func (t *testResult) Errorf(format string, args ...any) { fmt.Fprintf(&t.found, format, args...) }
func (t *testResult) FailNow()                          { runtime.Goexit() }

// attempt returns what a check finds, or "".
func attempt(check func(*testResult)) string {
	t, end := &testResult{}, make(chan struct{})
	go func() {
		defer close(end)
		check(t)
	}()
	<-end
	text := t.found.String()
	return text[:min(len(text), 3000)]
}
