package custody

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/mover"
)

// The stories are fixed sequences of steps that have lost files. The oracle of the random runs judges them too.

// playStory plays a story with the RSEs A_DISK and B_DISK, each on a local disk of its own.
func playStory(t *testing.T, exFAT bool, story func(r *run, a, b *rse)) {
	t.Helper()
	if !canMount {
		t.Skip("SKIP: the tests may not mount")
	}
	start, dir := newTemplate(t), memoryFolder(t)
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
		r.ignoresCase, r.trash = exFAT, true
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

func TestPurgeKeepsTheOldCopyIfTheNewOneIsLost(t *testing.T) {
	for name, wholeDisk := range map[string]bool{"with its disk": true, "alone": false} {
		t.Run(name, func(t *testing.T) {
			playStory(t, false, func(r *run, a, b *rse) {
				f := r.put(a, "f", "content")
				r.put(b, "other", "gives the disk a marker")
				r.moveAndLose(f, b, false, wholeDisk)
				if holders := r.holders("content"); len(holders) != 1 || !strings.Contains(holders[0], trashFolder) {
					r.fail("loss", "the trash should have the only copy of %s, which is at %v", f, holders)
				}
			})
		})
	}
}
