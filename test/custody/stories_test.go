package custody

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// The stories are fixed sequences of steps that have lost files. The oracle of the random runs judges them too.

// playStory plays a story with the RSEs A_DISK and B_DISK, each on a local disk of its own.
func playStory(t *testing.T, exFAT bool, story func(r *run, a, b *rse)) {
	t.Helper()
	if !canMount {
		t.Skip("SKIP: the tests may not mount")
	}
	playFrom(t, newTemplate(t), exFAT, story)
}

// playFrom is playStory with a given template, for stories that may need no mounts.
func playFrom(t *testing.T, start *template, exFAT bool, story func(r *run, a, b *rse)) {
	t.Helper()
	dir, programs := memoryFolder(t), newBridge(t, start.program)
	defer programs.close()
	defer os.RemoveAll(dir)
	if exFAT {
		unmount := mountExFAT(t, filepath.Join(dir, "disks"))
		if unmount == nil {
			t.SkipNow()
		}
		defer unmount()
	}
	var r *run
	synctest.Test(t, func(t *testing.T) {
		r = newRun(t, 0, dir, nil)
		r.ignoresCase, r.trash, r.bridge = exFAT, true, programs
		defer r.end()
		r.startCluster(start)
		for _, name := range []string{"a", "b"} {
			d := &disk{name: name, trashDays: 7}
			r.disks, r.homes = append(r.disks, d), append(r.homes, r.addRSE(strings.ToUpper(name)+"_DISK", d, name, "identity", ""))
		}
		r.scan()
		story(r, r.homes[0], r.homes[1])
	})
	require.Nil(t, r.failure, strings.Join(r.history, "\n"))
}

// put has ann upload and register a file.
func (r *run) put(e *rse, name, data string) *file {
	f := newFile(ann, name, data)
	if !r.create(ann, e.spelledPlace(f.scope, name), data) || !r.register(f, e, "A") {
		r.fail("harness", "%s is not uploaded", f)
	}
	r.claim(f.scope, name)
	r.keep(f, e)
	return f
}

// makeScratchSpace ends the protection of last copies at an RSE, so that only the check before a purge guards its files.
func (r *run) makeScratchSpace(e *rse) {
	e.disk.protection = scratchSpace
	r.must(r.clients[root].SetRSEAttribute(r.t.Context(), e.name, "keep_last_copies", scratchSpace.attribute()))
}

// requireAt runs movers until the trash has expired, and fails unless a file is then still at an RSE.
func (r *run) requireAt(f *file, e *rse) {
	for _, pause := range []time.Duration{4 * day, 4 * day, 0} {
		r.startMover(mover.Config{Copy: true, Delete: true, Quarantined: time.Second})
		r.finishMovers()
		r.skip(pause)
	}
	if !r.isAt(f, e.place(f.scope, f.name)) {
		r.fail("loss", "%s is not at %s any more", f, e.name)
	}
}

func TestQuarantineSparesTheFileOfASecondMount(t *testing.T) {
	playStory(t, false, func(r *run, _, b *rse) {
		r.addMirror(b)
		f := r.put(b, "f", "content")
		r.send(root, "POST /replicas/quarantine", object{"rse": mirrorRSE, "replicas": []object{{"path": "user/ann/f"}}}, nil)
		r.requireAt(f, b)
	})
}

// The second file has the same bytes, so that nothing but its spelling tells it from the first.
func TestDiskThatIgnoresCaseKeepsTheFileOfAnotherSpelling(t *testing.T) {
	for _, other := range []string{"d/F", "D/f"} {
		t.Run(other, func(t *testing.T) {
			playStory(t, true, func(r *run, a, b *rse) {
				f := r.put(a, "d/f", "content")
				u := &rule{account: ann, file: r.put(b, other, "content"), rses: []*rse{a}, copies: 1}
				r.addRuleFor(u)
				r.requireAt(f, a)
				r.send(root, "PUT /rules/{}", object{"options": object{"lifetime": 0, "purge_replicas": true}}, nil, u.id)
				r.requireAt(f, a)
			})
		})
	}
}

// A copy in a folder of another spelling would be a dark file to a check.
func TestDiskThatIgnoresCaseGetsNoCopyInAFolderOfAnotherSpelling(t *testing.T) {
	playStory(t, true, func(r *run, a, b *rse) {
		first := r.put(a, "d/f1", "first")
		second := r.put(b, "D/f2", "second")
		r.addRuleFor(&rule{account: ann, file: second, rses: []*rse{a}, copies: 1})
		r.requireAt(first, a)
		if r.isAt(second, a.place(second.scope, second.name)) || !strings.Contains(strings.Join(r.history, "\n"), "the disk ignores case") {
			r.fail("copies", "the mover has not refused the copy")
		}
	})
}

// Each mishap runs with a mover that can look at the new copy, and with movers that know only what the command has recorded.
func TestPurgeKeepsTheOldCopyIfTheNewOneIsLost(t *testing.T) {
	start := newCommandTemplate(t)
	for name, m := range map[string]struct {
		mishap
		unmarked bool
	}{
		"unnoticed":               {mishap: mishap{left: otherFiles}},
		"with its disk":           {mishap: mishap{left: emptyDisk}},
		"above max-lost":          {mishap: mishap{left: otherFiles, notice: (*run).checkCopy}},
		"the report expires":      {mishap: mishap{left: otherFiles, notice: (*run).reportCopy}},
		"emptied share, verified": {mishap{left: emptyDisk, notice: (*run).verifyCopy}, true},
		"emptied share, checked":  {mishap{left: emptyDisk, notice: (*run).checkCopy}, true},
		"errors beside a cache":   {mishap: mishap{left: erringDisk, notice: (*run).verifyCopy, early: true}},
	} {
		for _, m.confined = range slices.Compact([]bool{false, m.notice != nil}) {
			t.Run(fmt.Sprintf("%s, confined %t", name, m.confined), func(t *testing.T) {
				playFrom(t, start, false, func(r *run, a, b *rse) {
					r.makeScratchSpace(a)
					if m.unmarked { // a prefix that two RSEs have gets no marker
						r.addRSE("TWIN_DISK", b.disk, b.folder, "hash", "")
					}
					f := r.put(a, "f", "content")
					r.addRuleFor(&rule{account: root, file: r.put(b, "other", "gives the disk a marker"), rses: []*rse{b}, copies: 1})
					if m.early {
						r.makeCache(f, a)
					}
					r.moveAndLose(f, b, m.mishap)
					r.addRuleFor(&rule{account: ann, file: f, rses: []*rse{a}, copies: 1})
					r.restoreKept()
					if place := a.place(f.scope, f.name); r.onDisks[place] != "content" || r.states(f)[place] != "AVAILABLE" {
						r.fail("loss", "%s is not available at %s", f, a.name)
					}
				})
			})
		}
	}
}

// makeCache gives a file a rule at an RSE that evicts the file as soon as that rule ends.
func (r *run) makeCache(f *file, e *rse) {
	r.crowded[e] = true
	r.must(r.clients[root].SetRSEAttribute(r.t.Context(), e.name, "greedyDeletion", true))
	ids, err := r.clients[root].AddRules(r.t.Context(), []client.DIDName{{Scope: f.scope, Name: f.name}}, client.NewRule{Copies: 1, RSEExpression: e.name})
	r.must(err)
	r.rules = append(r.rules, &rule{id: ids[0], account: root, file: f, rses: []*rse{e}, copies: 1})
	r.review()
}

func TestDrainLooksAtTheOtherDisk(t *testing.T) {
	playFrom(t, newCommandTemplate(t), false, func(r *run, a, b *rse) {
		r.addRuleFor(&rule{account: ann, file: r.put(a, "f", "content"), rses: []*rse{b}, copies: 1})
		if r.runFullMover(); !r.drain(a) {
			r.fail("drain", "there is no all-clear although %s works", b.name)
		}
		r.destroy(b.disk, erringDisk)
		r.drain(a)
	})
}

func TestTrashExpiresBetweenSitesWithDailyMovers(t *testing.T) {
	playFrom(t, newTemplate(t), false, func(r *run, a, b *rse) {
		r.makeScratchSpace(a)
		f := r.put(a, "f", "content")
		r.addRuleFor(&rule{account: ann, file: f, rses: []*rse{b}, copies: 1})
		r.runFullMover()
		r.orderDeletion(f, a)
		r.runFullMover()
		r.skip(6*day + 12*time.Hour)
		for _, copies := range []int{2, 1} { // the first sighting precedes the end of trash_days
			for _, e := range []*rse{b, a} {
				r.startMover(mover.Config{Delete: true, Folders: []string{r.onDisk(e.folder)}})
				r.skip(13 * time.Hour)
			}
			if holders := r.holders("content"); len(holders) != copies {
				r.fail("deletion", "%s should have %d copies, and is at %v", f, copies, holders)
			}
		}
	})
}
