package custody

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// These steps of TestUpkeep leave files without rules, and let copies rot. Nobody deletes the files, so the steps demand
// nothing themselves: guarantee_test.go and last_phase_test.go fail the run if a last good copy is destroyed.

// batch is a dataset of bob, who is an ordinary account.
type batch struct {
	name  string
	files []input
	// at is the RSE of the upload, and elsewhere another one.
	at, elsewhere *rse
}

func (b *batch) String() string { return scopeOf(bob) + ":" + b.name }

func (f input) ofBob() string { return scopeOf(bob) + ":" + f.name }

func (u *upkeep) mustRun(account string, args ...string) {
	if said, ok := u.command(account, args...); !ok {
		u.fail("harness", "dapple %v has failed: %s", args, said)
	}
}

// uploadBatch has bob put three files. No mover runs afterwards.
func (u *upkeep) uploadBatch() *batch {
	b := &batch{name: fmt.Sprint("batch", u.step), at: u.backup, elsewhere: u.archive}
	if u.oneIn(2) {
		b.at, b.elsewhere = b.elsewhere, b.at
	}

	folder := filepath.Join(u.bridge.home, b.name)
	u.must(os.Mkdir(folder, 0o755))
	for i := range 3 {
		f := input{fmt.Sprintf("part%d-%d", u.step, i), u.newData("file")}
		u.must(os.WriteFile(filepath.Join(folder, f.name), []byte(f.data), 0o644))
		u.claim(scopeOf(bob), f.name)
		b.files = append(b.files, f)
	}

	u.mustRun(bob, "put", folder, b.String(), "--rse", b.at.name)
	u.finishMovers()
	return b
}

func (u *upkeep) rulesOf(scope, name string) []client.Rule {
	rules, err := client.Collect(u.clients[root].RulesOf(u.t.Context(), client.DIDName{Scope: scope, Name: name}))
	u.must(err)
	return rules
}

func (u *upkeep) endRulesOf(scope, name string, purges bool) {
	for _, rule := range u.rulesOf(scope, name) {
		u.mustSend(root, "PUT /rules/{}", object{"options": object{"lifetime": 0, "purge_replicas": purges}}, rule.ID)
	}
	u.wait()
}

// runMover runs a mover to its end, and reads the disks.
func (u *upkeep) runMover(cfg mover.Config) {
	u.startMover(cfg)
	u.finishMovers()
	u.scan()
}

// rotCopy lets the copy of a batch's first file at an RSE rot.
func (u *upkeep) rotCopy(b *batch, e *rse) {
	f := b.files[0]
	place := e.place(scopeOf(bob), f.name)
	if len(u.copies(f.data)) != 2 {
		u.fail("copies", "%s should have two copies, and is at %v", f.name, u.holders(f.data))
	}

	u.rotAt(place)
	u.count("upkeep: rotten copies", 1)
}

// moveAndRot moves the rule of a batch. A new copy rots, and movers evict the old ones.
func (u *upkeep) moveAndRot(b *batch) {
	u.mustRun(root, "rule", "move", u.rulesOf(scopeOf(bob), b.name)[0].ID, b.elsewhere.name)
	u.runMover(mover.Config{Copy: true})
	u.rotCopy(b, b.elsewhere)
	u.wait()
	u.moveAll()
}

// copyAndRot gives a batch a second rule, and lets one of the two copies of a file rot.
func (u *upkeep) copyAndRot(b *batch) {
	u.keepAt(b.elsewhere, bob, scopeOf(bob), b.name)
	u.runMover(mover.Config{Copy: true})
	u.rotCopy(b, pick(u.run, b.at, b.elsewhere))
}

func (u *upkeep) moveBatch(*result) { u.moveAndRot(u.uploadBatch()) }

// abandonBatch takes the files of a new batch from their rules, in one of the ways that delete no file.
func (u *upkeep) abandonBatch(*result) {
	b := u.uploadBatch()
	if u.oneIn(2) {
		u.copyAndRot(b)
	}

	abandon := pick(u.run, u.endBatchRules, u.detachFiles, u.expireBatch, u.replaceDeletion, u.deleteForeignDataset, u.undoDeletion)
	u.note("%s is abandoned by %s", b, funcName(abandon))
	abandon(b)
	u.wait()
	u.moveAll()
	u.count("upkeep: abandoned datasets", 1)
}

func (u *upkeep) endBatchRules(b *batch) { u.endRulesOf(scopeOf(bob), b.name, u.oneIn(2)) }

func (u *upkeep) detachFiles(b *batch) {
	u.mustRun(bob, "did", "detach", b.String(), b.files[0].ofBob(), b.files[1].ofBob())
}

func (u *upkeep) expireBatch(b *batch) {
	u.mustSend(bob, "POST /dids/{}/{}/meta/lifetime", object{"value": 0}, scopeOf(bob), b.name)
	u.wait()
}

// replaceDeletion has bob delete a batch in a month, and then give it a plain lifetime instead.
func (u *upkeep) replaceDeletion(b *batch) {
	u.mustRun(bob, "did", "delete", b.String(), "--after", "30d", "--yes")
	u.expireBatch(b)
}

// deleteForeignDataset has ann delete a dataset of hers, which is the last one that has bob's files.
func (u *upkeep) deleteForeignDataset(b *batch) {
	var children []object
	for _, f := range b.files {
		children = append(children, object{"scope": scopeOf(bob), "name": f.name})
	}
	u.mustSend(ann, "POST /dids/{}/{}", object{"type": "DATASET"}, scopeOf(ann), b.name)
	u.mustSend(root, "POST /dids/{}/{}/dids", object{"dids": children}, scopeOf(ann), b.name)
	u.keepAt(b.at, ann, scopeOf(ann), b.name)
	u.wait()

	u.expireBatch(b)
	u.mustRun(ann, "did", "delete", scopeOf(ann)+":"+b.name, "--yes")
}

// undoDeletion has bob delete a batch, and root restore it. Its replicas then get a tombstone, which deletes no file.
func (u *upkeep) undoDeletion(b *batch) {
	u.mustRun(bob, "did", "delete", b.String(), "--yes")
	u.wait()
	u.runMover(mover.Config{Delete: true})
	u.mustRun(root, "did", "restore", b.String())
	u.runMover(mover.Config{Restore: true})

	for _, f := range b.files {
		for _, e := range []*rse{b.at, b.elsewhere} { // the second one may have no replica
			u.send(root, "POST /replicas/tombstone", object{"replicas": []object{{"scope": scopeOf(bob), "name": f.name, "rse": e.name}}}, nil)
		}
	}
}

// rotResult lets one of the two copies of a team's file rot, and ends its rules. After the trash's time, the team writes
// the file again.
func (u *upkeep) rotResult(f *result) {
	if !f.hasCopy {
		u.toggleCopy(f)
	}
	u.moveAll()
	damaged := u.placesOf(f)[pick(u.run, u.out, u.backup)]
	u.rotAt(damaged)
	u.count("upkeep: rotten copies", 1)

	u.endRulesOf(f.team, f.dataset(), false)
	f.hasCopy = false
	u.moveAll()
	u.passDays(nil)
	u.passDays(nil)

	u.outdated[damaged] = time.Now()
	f.place = u.placesOf(f)[u.out]
	u.put(f, u.newData("out"))
}

// endAllRules ends the rules of all accounts, and has every RSE evict whatever it may.
func (u *upkeep) endAllRules() {
	rules, err := client.Collect(u.clients[root].ListRules(u.t.Context(), nil))
	u.must(err)
	for _, rule := range rules {
		u.mustSend(root, "PUT /rules/{}", object{"options": object{"lifetime": 0, "purge_replicas": u.oneIn(2)}}, rule.ID)
	}

	// An evicted replica is due at once, so a scan may miss its time in the trash.
	for _, f := range u.results {
		for _, place := range u.placesOf(f) {
			u.claimPlace(place, f.team, resultName)
		}
	}
	for _, o := range u.originals {
		u.claim(o.team, filepath.Base(o.path))
	}

	for _, e := range u.homes {
		u.crowded[e] = true
		u.must(u.clients[root].SetRSEAttribute(u.t.Context(), e.name, "greedyDeletion", true))
	}
	u.wait()
	u.moveAll()
}
