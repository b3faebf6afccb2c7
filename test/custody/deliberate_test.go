package custody

import (
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// These steps of TestUpkeep delete files deliberately. No copy of such a file may outlast the trash's time.

// deleteBatch deletes a new batch or two of its files. The third file is not deleted, because something else holds it.
func (u *upkeep) deleteBatch(account string, byName bool) {
	b := u.uploadBatch()
	pick(u.run, func(*batch) {}, u.copyAndRot, u.moveAndRot)(b)

	deleted, held := b.files[:2], b.files[2]
	if u.oneIn(2) {
		u.mustSend(bob, "POST /dids/{}/{}", object{"type": "DATASET"}, scopeOf(bob), b.name+"-selection")
		u.mustSend(bob, "POST /dids/{}/{}/dids", object{"dids": []object{{"scope": scopeOf(bob), "name": held.name}}}, scopeOf(bob), b.name+"-selection")
	} else {
		u.keepAt(b.at, bob, scopeOf(bob), held.name)
	}
	if u.oneIn(2) {
		u.endRulesOf(scopeOf(bob), b.name, false)
	}

	names := []string{b.String()}
	if byName {
		names = []string{deleted[0].ofBob(), deleted[1].ofBob()}
	}
	u.deleteDeliberately(account, names, deleted[0].data, deleted[1].data)
}

func (u *upkeep) deleteOwnDataset(*result) { u.deleteBatch(bob, false) }

func (u *upkeep) deleteAsRoot(*result) { u.deleteBatch(root, !u.oneIn(3)) }

// deleteForGood has root delete a team's file, whose earlier content still lies on the disks.
func (u *upkeep) deleteForGood(f *result) {
	earlier, last := u.newData("out"), u.newData("out")
	u.put(f, earlier)
	u.moveAll()
	u.put(f, last)
	u.moveAll()

	for _, v := range f.written {
		u.deleted[v.data], u.deleted[strings.ToUpper(v.data)] = true, true // the latter is that of an overwrite
	}
	u.deleteDeliberately(root, []string{f.String()}, earlier, last)
}

// deleteDeliberately runs dapple did delete, and a mover that is not greedy. That starts the trash's time for some contents.
func (u *upkeep) deleteDeliberately(account string, names []string, contents ...string) {
	for _, data := range contents {
		u.deleted[data] = true
	}
	u.mustRun(account, append([]string{"did", "delete", "--yes"}, names...)...)
	u.wait()
	u.runMover(mover.Config{Delete: true})

	for _, data := range contents {
		u.expiries[data] = time.Now().Add(7 * day)
	}
}

// checkExpiries fails the run if a disk has a copy of a deleted file after the trash's time, be it intact or rotten.
// A mover must just have run.
func (u *upkeep) checkExpiries() {
	for data, expiry := range u.expiries {
		if time.Now().Before(expiry) {
			continue
		}

		if left := append(u.holders(data), u.holders(rotten(data))...); len(left) > 0 {
			u.fail("deletion", "%q was deleted deliberately, and is still at %v after the trash's time", data, left)
		}
		delete(u.expiries, data)
		u.count("upkeep: deleted files that have left the disks", 1)
	}
}
