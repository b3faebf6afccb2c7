package custody

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

const (
	// steps is how many random actions a run has before its ending.
	steps = 80
	// firstFiles is how many of them are uploads, so that the others have something to act on.
	firstFiles = 6
)

// run is the life of one seed.
type run struct {
	t     *testing.T
	seed  uint64
	omit  map[int]bool // steps that are left out
	rand  *rand.Rand   // of the current step, so that the others stay the same if one is left out
	step  int
	focus *file // see pickFile
	ids   idSource

	server  *server
	tokens  map[string]string
	clients map[string]*client.Client
	backup  *backup // the last one
	bridge  *bridge // nil in a short test, which starts no processes

	site
	ledger
	purges
	record
	scheduler
	deposits []*deposits

	mu      sync.Mutex // for history, counts and changes of step, which movers use too
	history []string
	counts  map[string]int
	failure *failure
}

// failure is a check that has failed. It ends the run as a panic.
type failure struct{ check, text string }

// kind returns the check and the first words of the text, which tell a lost edit from a lost file.
func (f *failure) kind() string {
	return fmt.Sprintf("%s %.4s", f.check, strings.TrimPrefix(f.text, "the "))
}

func newRun(t *testing.T, seed uint64, dir string, omit map[int]bool) *run {
	return &run{
		t: t, seed: seed, omit: omit, counts: map[string]int{}, clients: map[string]*client.Client{},
		server: &server{dir: filepath.Join(dir, "node")},
		site:   site{base: filepath.Join(dir, "disks"), spellings: map[string]string{}, binds: map[string]bool{}},
		purges: purges{
			trashed: map[string]time.Time{}, emptied: map[string]bool{}, evicted: map[string]bool{}, outdated: map[string]time.Time{},
			crowded: map[*rse]bool{}, greedy: map[*rse]bool{},
		},
		record: record{
			successors: map[string][]string{}, discarded: map[string]bool{}, deleted: map[string]bool{}, verified: map[string]sighting{},
		},
		deposits: []*deposits{newDeposits(byDefault), newDeposits(untilEmptied)},
	}
}

// action is a kind of step. It does nothing if the run has nothing that it could act on.
type action struct {
	weight int
	do     func(*run)
}

// funcName returns the name of a method.
func funcName(method any) string {
	return strings.TrimPrefix(filepath.Ext(runtime.FuncForPC(reflect.ValueOf(method).Pointer()).Name()), ".")
}

// startCluster starts the node from a copy of the template.
func (r *run) startCluster(start *template) {
	r.ids.install(r.t)
	time.Sleep(time.Until(start.made))
	r.tokens = start.tokens
	r.must(os.CopyFS(r.server.dir, os.DirFS(start.dir)))
	r.must(os.Chmod(r.server.dir, 0o700))
	r.must(r.server.start())
	for account := range r.tokens {
		r.clients[account] = r.newClient(account, r.server)
	}
	r.begin(-1)
}

// playActions builds a site, and performs random actions.
func (r *run) playActions() {
	r.buildSite()
	actions := r.chooseActions()
	for step := range steps {
		if r.omit[step] {
			continue
		}
		r.begin(step)
		switch {
		case step < firstFiles, len(those(r.wanted(), func(f *file) bool { return !f.troubled })) < 3 && r.oneIn(2):
			r.upload()
		case step == firstFiles:
			for range pick(r, 0, 0, 2, 4) {
				r.limitSpace()
			}
			r.startMover(mover.Config{Copy: true})
			r.advance(pick(r, 5, 100, 100))
		default:
			r.act(actions)
		}
	}
	r.finish()
}

// chooseActions gives each seed a mix of its own. A fault that needs a few particular steps is rare in an even mix of all.
func (r *run) chooseActions() (mix []action) {
	for _, group := range [][]action{ownerActions, strangerActions, operatorActions, faultActions, diskActions, commandActions} {
		for _, a := range group {
			a.weight *= pick(r, 0, 1, 1, 3)
			mix = append(mix, a)
		}
	}
	if r.bridge != nil && r.bridge.previous != "" {
		mix = append(mix, action{15, (*run).runOldMover})
	}
	return append(mix, moverActions...)
}

func (r *run) begin(step int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.step, r.rand = step, rand.New(rand.NewPCG(r.seed, uint64(step)))
	r.ids.seed(r.rand.Uint64())
}

// act performs one of the actions, and lets the movers that are running continue a little.
func (r *run) act(actions []action) {
	total := 0
	for _, a := range actions {
		total += a.weight
	}
	n := r.rand.IntN(total)
	for _, a := range actions {
		if n -= a.weight; n < 0 {
			if !slices.Contains(strings.Split(*withoutFlag, ","), funcName(a.do)) {
				a.do(r)
			}
			break
		}
	}
	r.advance(r.rand.IntN(6))
}

// end stops everything, and keeps the failure that has ended the run.
func (r *run) end() {
	if cause := recover(); cause != nil {
		failed, ours := cause.(*failure)
		if !ours {
			panic(cause)
		}
		r.failure = failed
	}
	r.stopMovers()
	err := r.server.stop()
	for at := range r.binds {
		err = errors.Join(err, r.unbind(at))
	}
	if err != nil && r.failure == nil {
		r.failure = &failure{"harness", err.Error()}
	}
	time.Sleep(time.Hour) // the goroutines of Raft and of the movers end
}

func (r *run) fail(check, format string, args ...any) {
	panic(&failure{check, r.short(fmt.Sprintf(format, args...))})
}

func (r *run) must(err error) {
	if err != nil {
		r.fail("harness", "%v", err)
	}
}

// short writes the folder of the disks as $D.
func (r *run) short(text string) string { return strings.ReplaceAll(text, r.base, "$D") }

// note adds a line to the history.
func (r *run) note(format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.history = append(r.history, fmt.Sprintf("%3d %s  %s", r.step, time.Now().UTC().Format("02 15:04:05"), r.short(fmt.Sprintf(format, args...))))
}

func (r *run) count(what string, n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.counts[what] += n
}

func (r *run) newClient(account string, transport http.RoundTripper) *client.Client {
	c, err := client.New(client.Config{URLs: []string{"http://" + nodeAddress}, Token: r.tokens[account], Transport: transport, Attempts: 2})
	r.must(err)
	return c
}

// object is a JSON object.
type object = map[string]any

// send sends a request as an account, notes it in the history and reports whether it has succeeded. The route is a method and a path,
// in which each {} stands for one of args.
func (r *run) send(account, route string, body, into any, args ...string) bool {
	method, path, _ := strings.Cut(route, " /")
	parts := strings.Split(path, "/")
	for i := range parts {
		if parts[i] == "{}" {
			parts[i], args = args[0], args[1:]
		}
	}
	err := r.clients[account].Call(r.t.Context(), method, parts, body, into)
	text, _ := json.Marshal(body)
	result, detail := "ok", ""
	var refusal *client.Error
	switch {
	case errors.As(err, &refusal) && refusal.Status != http.StatusInternalServerError:
		result, detail = "refused", fmt.Sprintf(" %d %.160s", refusal.Status, refusal.Message)
	case err != nil:
		r.fail("harness", "%s: %s %s: %v", account, route, text, err)
	}
	r.note("%s: %s /%s %s -> %s%s", account, method, strings.Join(parts, "/"), strings.ReplaceAll(string(text), `"`, ""), result, detail)
	r.count(fmt.Sprintf("%s: %s %s", strings.NewReplacer(ann, "owner", bob, "owner").Replace(account), route, result), 1)
	return err == nil
}

// skip lets a long time pass. The node is stopped meanwhile, because an idle node costs processor time for each simulated second.
func (r *run) skip(d time.Duration) {
	r.finishMovers()
	for len(r.uploads) > 0 {
		r.finishUpload()
	}
	r.note("%s pass", d)
	r.must(r.server.stop())
	time.Sleep(d)
	r.must(r.server.start())
	r.wait()
}

// wait lets the node do the work that is due, such as ending rules.
func (r *run) wait() { time.Sleep(2200 * time.Millisecond) }

func (r *run) oneIn(n int) bool { return r.rand.IntN(n) == 0 }

// pick returns one of the choices, or the zero value if there is none.
func pick[T any](r *run, choices ...T) (one T) {
	n := r.rand.Uint32()
	if len(choices) > 0 {
		one = choices[int(n>>1)%len(choices)]
	}
	return one
}

// pickFile returns one of some files, most often the one that it returned last: a fault needs several steps on one file.
func (r *run) pickFile(files []*file) *file {
	files = those(files, func(f *file) bool { return f.data != "" })
	if other, moves := pick(r, files...), r.oneIn(4); moves || !slices.Contains(files, r.focus) {
		r.focus = other
	}
	return r.focus
}

// pickRule returns one of the rules, most often one of the file that pickFile returned last.
func (r *run) pickRule() *rule {
	near := those(r.rules, func(u *rule) bool { return slices.Contains(u.files(), r.focus) })
	if r.oneIn(4) || len(near) == 0 {
		near = r.rules
	}
	return pick(r, near...)
}

// those returns the items for which a condition holds.
func those[T any](all []T, holds func(T) bool) (some []T) {
	for _, one := range all {
		if holds(one) {
			some = append(some, one)
		}
	}
	return some
}
