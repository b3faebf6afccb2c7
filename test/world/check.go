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

	"github.com/dapple-catalogue/dapple/catalogue/changes"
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
	w.follower.catchUp()
	if w.archivist != nil {
		w.archivist.catchUp()
	}
	w.compareMembers()
	w.compareDigests()
	w.awaitIdle()
	m := w.anyMember()
	for m.damaged.Load() { // it has the digest of the others, but may yet find its damage
		m = w.anyMember()
	}
	for _, other := range w.members {
		other.stop()
	}
	w.compareLogs()
	w.checkMemory()
	state, feed, err := w.inspect(m.name, fsm.Config{Dir: filepath.Join(m.dir, "state")}.On(m.state))
	if err != nil {
		w.abort("state", "%s: %v", m.name, err)
	}
	w.compareFiles(state)
	w.compareSites(state)
	if err := compareFeed(feed, w.follower.seen, w.follower.through); err != nil {
		w.fail("follower", "%v", err)
	}
	if w.archivist != nil {
		if err := w.archivist.restore(feed); err != nil {
			w.fail("backup", "%v", err)
		}
	}
}

// mostMemory is what the process of a run may take from the system, for all nodes and clients.
const mostMemory = 1 << 30

// checkMemory checks the most memory that the run has had at any time.
func (w *world) checkMemory() {
	var taken runtime.MemStats
	runtime.ReadMemStats(&taken)
	w.log.Info("MEMORY", "bytes", taken.Sys)
	if taken.Sys > mostMemory {
		w.fail("bounds", "the run has taken %d MiB of memory", taken.Sys>>20)
	}
}

// digest is the answer of /cluster/digest.
type digest struct {
	Index  uint64
	Digest string
}

// compareDigests checks that all members have the same state at one index.
func (w *world) compareDigests() {
	var digests []digest
	var err error
	if !w.supervise(time.Minute, func() bool { digests, err = w.digests(); return err == nil }) {
		w.fail("digest", "%v", err)
		return
	}
	for i, d := range digests {
		if d != digests[0] {
			w.fail("digest", "%s has %+v, and %s has %+v", w.members[0].name, digests[0], w.members[i].name, d)
		}
	}
}

// digests asks the first member for a digest, and the others for theirs at the same index.
func (w *world) digests() ([]digest, error) {
	u, path, digests := w.users[0], "/cluster/digest", make([]digest, len(w.members))
	for i, m := range w.members {
		if err := u.logIn(m); err != nil {
			return nil, fmt.Errorf("%s refuses a login: %w", m.name, err)
		}
		a, err := u.send(m, request{method: http.MethodGet, path: path})
		if outcomeOf(a, err) != done || json.Unmarshal(a.body, &digests[i]) != nil {
			return nil, fmt.Errorf("%s has no digest: %s", m.name, fmt.Sprint(a, err))
		}
		path = fmt.Sprint("/cluster/digest?index=", digests[0].Index)
	}
	return digests, nil
}

// inspect opens a state that no node uses, checks that it agrees with itself, and returns what it has.
func (w *world) inspect(name string, cfg fsm.Config) (state *replaytest.State, feed []event, err error) {
	cfg.CacheBytes = 1 << 20
	machine, err := fsm.Open(cfg)
	if err != nil {
		return nil, nil, err
	}
	v, err := machine.View()
	if err != nil {
		return nil, nil, errors.Join(err, machine.Close())
	}
	if err := invariants.Check(v); err != nil {
		w.fail("invariants", "%s: %v", name, err)
	}
	kept, err := changes.GetFeed(v)
	w.must(err)
	if text := attempt(func(t *testResult) {
		if kept.Through == 0 { // a restore or a recovery empties the feed, and nothing else trims it here
			replaytest.Require(t, v)
		}
		state = replaytest.Scan(t, v)
	}); text != "" {
		w.abort("feed", "%s: the replay of the feed is not the catalogue: %s", name, text) // a scan is still open
	}
	feed, err = storedFeed(v)
	return state, feed, errors.Join(err, v.Close(), machine.Close())
}

// compareFiles checks that the catalogue has what the users have written, and nothing else.
func (w *world) compareFiles(state *replaytest.State) {
	known := map[string]bool{canaryName: true}
	for i := range settingRegister {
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
		if name.Scope == scope && !known[name.Name] && !strings.HasPrefix(name.Name, bulkName) {
			w.fail("files", "%s is in the catalogue, and no user has written it: %+v", name, d)
		}
	}
}

// compareSites checks that the sites have every replica that the catalogue calls available.
func (w *world) compareSites(state *replaytest.State) {
	for at, r := range state.Replicas {
		name, kept := strings.CutPrefix(at[0], keptScope+":")
		if kept && stateNames[r.State] == "AVAILABLE" && !w.storages.has(storedFile{at[1], name}) {
			w.fail("copies", "%s has no file %s, which is available there in the catalogue", at[1], name)
		}
	}
}

// stateNames are the names of states that users see, by the letters of the catalogue.
var stateNames = map[string]string{"A": "AVAILABLE", "U": "UNAVAILABLE"}

// in returns what a catalogue has of the file.
func (f *file) in(state *replaytest.State) (found content) {
	name := did.FullName{Scope: scope, Name: f.name}
	for i, rse := range rses {
		found.suspicions[i] = strings.Count(state.Bad[[2]string{name.String(), rse}], "S")
	}
	d, exists := state.DIDs[name]
	if !exists {
		return found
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
