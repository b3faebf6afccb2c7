package custody

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// In these runs, each step is one of the scenes of scenes_test.go. The other copies may then be damaged, and movers of all
// kinds get several days to purge the unwanted file. The ledger stays empty: guarantee_test.go and last_phase_test.go
// judge the runs.

// scenesPerRun is how many different scenes a seed plays.
const scenesPerRun = 7

// keepingPairs has the protections of A_DISK and B_DISK, with which the seeds take turns.
var keepingPairs = [][2]protection{{byDefault, untilEmptied}, {byDefault, byDefault}, {untilEmptied, untilEmptied}, {untilEmptied, byDefault}}

// scene is one step of such a run.
type scene struct {
	*run
	// from keeps last copies, and will hold the unwanted file. to is any other RSE, and cache keeps nothing.
	from, to, cache *rse
	// snapshot has the content of the disks at snapshotTime, by place.
	snapshot     map[string]string
	snapshotTime time.Time
}

func TestLastCopies(t *testing.T) {
	runs := countRuns()
	if *runsFlag == 0 {
		runs = min(runs, exFATSeeds)
	}
	total := playSeeds(t, newCommandTemplate(t), runs, (*run).playScenes)
	if runs > 1 && !t.Failed() {
		require.GreaterOrEqual(t, total["guarantee: destroyed beside another copy"], runs)
	}
}

func (r *run) playScenes() {
	r.buildKeepingSite()
	for step, i := range r.rand.Perm(len(scenes))[:scenesPerRun] {
		if r.omit[step] {
			continue
		}
		r.begin(step)
		s := &scene{run: r, from: pick(r, r.targets[:2]...), cache: r.targets[2]}
		s.to = pick(r, those(r.targets, func(e *rse) bool { return e != s.from })...)
		r.note("SCENE %s, from %s to %s", funcName(scenes[i]), s.from.name, s.to.name)
		r.count("scene: "+funcName(scenes[i]), 1)
		s.takeSnapshot()
		s.expire(scenes[i](s))
	}
	r.begin(steps)
	r.playLastPhase()
}

// buildKeepingSite adds A_DISK and B_DISK, which keep last copies, the cache C_DISK, and the catalogued folder LAB.
func (r *run) buildKeepingSite() {
	r.note("exFAT: %t", r.ignoresCase)
	pair := keepingPairs[r.seed%uint64(len(keepingPairs))]
	for _, d := range []*disk{{name: "a", protection: pair[0]}, {name: "b", protection: pair[1]}, {name: "c", protection: scratchSpace}} {
		d.web = r.oneIn(2) && !r.ignoresCase
		d.foldsCase = d.web && d.name == "a"
		algorithm := pick(r, "hash", "identity")
		if d.keeps() {
			d.trashDays = pick(r, 0, 1, 1)
		}
		if d.name == "a" {
			algorithm = "identity"
		}
		e := r.addRSE(strings.ToUpper(d.name)+"_DISK", d, d.name, algorithm, "")
		r.disks, r.targets = append(r.disks, d), append(r.targets, e)
		r.must(r.clients[root].SetRSEAttribute(r.t.Context(), e.name, "application_accounts", ann))
	}
	if r.oneIn(2) { // a full disk is no reason to destroy a last copy
		for _, e := range r.targets {
			r.crowded[e] = true
			r.must(r.clients[root].SetRSEAttribute(r.t.Context(), e.name, "greedyDeletion", true))
		}
	}
	// The oracle holds dapple free to the guarantee too.
	lab := &rse{name: "LAB", disk: &disk{name: "lab", protection: untilEmptied}, folder: "lab", url: "file://localhost" + r.onDisk("lab") + "/"}
	r.disks, r.rses, r.homes = append(r.disks, lab.disk), append(r.rses, lab), append(slices.Clone(r.targets), lab)
	r.scan()

	s := &scene{run: r}
	r.create(root, "lab/first", "gives each disk a marker")
	s.succeed("add", r.onDisk("lab"), "lab:all")
	s.protect(root, object{"scope": "lab", "name": "all"}, 0, r.targets...)
	r.runFullMover()
}

// expire may damage the other copies of an unwanted file, before or after its deletion or a verification. Days then pass.
func (s *scene) expire(unwanted outcome) {
	if s.oneIn(2) {
		s.runSomeMovers()
	}
	if s.oneIn(4) {
		s.skip(25 * time.Hour)
		s.runPurgingMovers(true)
		s.verifyAll()
	}
	mishap := pick(s.run, nil, nil, nil, s.rotAll, s.rotAll, s.loseAll, s.restoreSnapshots)
	others := those(s.copies(unwanted.latest), func(place string) bool { return place != unwanted.place || unwanted.data != unwanted.latest })
	if mishap != nil {
		mishap(others)
	}
	for range 2 {
		s.runSomeMovers()
		s.skip(31 * time.Hour)
	}
	for round := 1; ; round++ {
		s.runFullMover()
		if mishap == nil && unwanted.latest != "" && len(s.holders(unwanted.latest)) == 0 {
			s.fail("guarantee", "%q is gone, because a purge has relied on a copy that did not last", unwanted.latest)
		}
		left := those(s.holders(unwanted.data), func(place string) bool { return place == unwanted.place || place != origin(place) })
		if mishap != nil || !unwanted.expires || len(left) == 0 {
			return
		}
		if round == 3 {
			s.fail("deletion", "%v stays, although a mover can read another copy", left)
		}
		s.skip(25 * time.Hour)
	}
}

func (s *scene) runSomeMovers() {
	if s.bridge.previous != "" {
		s.runOldMover()
	}
	switch s.rand.IntN(4) {
	case 0:
		s.runPurgingMovers(true)
	case 1:
		s.startMover(s.someDuties())
		s.startMover(s.someDuties())
		pick(s.run, s.killMover, s.freezeMover)()
		s.finishMovers()
	default:
		s.runFullMover()
	}
}

// verifyAll verifies the files of the scene, whoever owns them.
func (s *scene) verifyAll() {
	for _, did := range []string{s.dataset(), scopeOf(ann) + ":" + s.name(), scopeOf(bob) + ":" + s.name()} {
		scope, name, _ := strings.Cut(did, ":")
		if s.send(root, "GET /dids/{}/{}/status", nil, nil, scope, name) {
			s.verify(did)
		}
	}
}

func (s *scene) rotAll(places []string) {
	for _, place := range places {
		s.rotAt(place)
	}
}

func (s *scene) loseAll(places []string) {
	for _, place := range places {
		s.removeAt(place)
	}
}

func (s *scene) takeSnapshot() {
	s.scan()
	s.snapshot, s.snapshotTime = maps.Clone(s.onDisks), time.Now()
}

// restoreSnapshots returns the disks that have one of the places to their state in the snapshot.
func (s *scene) restoreSnapshots(places []string) {
	for _, d := range s.disks {
		if !slices.ContainsFunc(places, func(place string) bool { return s.diskOf(place) == d }) {
			continue
		}
		s.note("the disk %s is restored from a snapshot", d.name)
		s.count("storage: snapshots restored", 1)
		for _, place := range slices.Sorted(maps.Keys(s.onDisks)) {
			if s.diskOf(place) == d && s.snapshot[place] != s.onDisks[place] {
				s.removeAt(place)
			}
		}
		for _, place := range slices.Sorted(maps.Keys(s.snapshot)) {
			if s.diskOf(place) == d && s.snapshot[place] != s.onDisks[place] {
				s.must(os.MkdirAll(filepath.Dir(s.onDisk(place)), 0o755))
				s.write(place, s.snapshot[place], s.snapshotTime)
			}
		}
	}
}

// require sends a request that must succeed.
func (s *scene) require(account, route string, body, into any, args ...string) {
	if !s.send(account, route, body, into, args...) {
		s.fail("harness", "%s is refused", route)
	}
}

// attempt runs a command, and checks what it has destroyed. It reports whether the command has succeeded.
func (s *scene) attempt(args ...string) bool {
	_, ok := s.dapple(args...)
	s.freeing = args[0] == "free"
	s.scan()
	s.freeing = false
	return ok
}

func (s *scene) succeed(args ...string) {
	if !s.attempt(args...) {
		s.fail("harness", "dapple %s has failed", args[0])
	}
}

// copyFiles runs a mover that deletes nothing.
func (s *scene) copyFiles() {
	s.startMover(mover.Config{Copy: true})
	s.finishMovers()
	s.wait()
}

// protect adds a rule for a copy at each of some RSEs, and has a mover make the copies. It returns the rule's id.
func (s *scene) protect(account string, did object, lifetime time.Duration, rses ...*rse) string {
	var ids []string
	body := object{"dids": []object{did}, "account": account, "copies": len(rses), "rse_expression": expression(rses), "purge_replicas": s.oneIn(3)}
	if lifetime > 0 {
		body["lifetime"] = int(lifetime.Seconds())
	}
	s.require(account, "POST /rules", body, &ids)
	s.copyFiles()
	return ids[0]
}

func (s *scene) endRuleWith(id string) {
	s.require(root, "PUT /rules/{}", object{"options": object{"lifetime": 0}}, nil, id)
	s.wait()
}

func (s *scene) moveRuleTo(id string, e *rse) {
	s.takeSnapshot()
	s.require(root, "POST /rules/{}/move", object{"rule_id": id, "rse_expression": e.name}, nil, id)
	s.copyFiles()
}

// uploadWithRule has bob upload a file, and add a rule that keeps it at its RSE. It returns the rule's id too.
func (s *scene) uploadWithRule(e *rse) (*file, string) {
	f := newFile(bob, s.name(), s.newData("file"))
	if s.oneIn(2) {
		delete(f.checksums, "md5")
	}
	s.claim(f.scope, f.name)
	if !s.create(bob, e.place(f.scope, f.name), f.data) || !s.register(f, e, "A") {
		s.fail("harness", "%s is not uploaded", f)
	}
	return f, s.protect(bob, f.did(), 0, e)
}

// newOutput has the application write and register a file.
func (s *scene) newOutput(e *rse) (*output, *pipeline) {
	o, app := &output{name: s.name(), kinds: pick(s.run, []string{"sha256"}, []string{"md5"}, []string{"adler32", "md5", "sha256"})}, &pipeline{run: s.run}
	s.claim(scopeOf(ann), o.name)
	app.overwrite(o, e, false)
	return o, app
}

// catalogue has root catalogue a subfolder of lab with one file, and keep a copy by a rule. It returns the content and the rule's id.
func (s *scene) catalogue() (data, id string) {
	data = s.newData("file")
	for _, subfolder := range []string{"day", "night", "week"} {
		s.claim("lab", s.name()+"/"+subfolder+"/f")
	}
	s.create(root, s.original("day"), data)
	s.succeed("add", s.onDisk(s.folder()), s.dataset())
	return data, s.protect(root, object{"scope": "lab", "name": "set" + s.name()}, 0, s.from)
}
