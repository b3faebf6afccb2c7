package custody

import (
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// In TestUpkeep, the teams are applications, so their files outlive all rules. No step ends that: one that deletes a file
// also restores it or writes it again.

// thenEndRules returns a step that, in half of the runs, checks afterwards that the file still outlives its rules.
func (u *upkeep) thenEndRules(step func(*result)) func(*result) {
	return func(f *result) {
		step(f)
		if u.oneIn(2) {
			u.endRules(f)
		}
	}
}

// endRules ends all rules of a file, and lets movers evict greedily. The file must not only survive, but stay
// outside the trash. The team then adds its rule at the RSE out again.
func (u *upkeep) endRules(f *result) {
	u.moveAll()
	u.endRulesOf(f.team, f.dataset(), false)
	u.endRulesOf(f.team, resultName, false)
	f.hasCopy = false

	u.moveAll()
	u.moveAll() // a copy on which the deletion of another has relied can go only now
	if found := u.versionOf(f); found != f.present {
		u.fail("protection", "after the end of its rules, %s has %v instead of %v", f, found, f.present)
	}
	u.count("upkeep: files that have outlived their rules", 1)

	u.keepAt(u.out, f.team, f.team, f.dataset())
	u.wait()
	u.moveAll()
	f.place = u.placesOf(f)[u.out]
}

// rollBackOverwrite has a team overwrite its file in place, with content of the same size. Root then rolls the file back
// from the rule's copy, which alone has the earlier content.
func (u *upkeep) rollBackOverwrite(f *result) {
	if !f.hasCopy {
		u.toggleCopy(f)
	}
	u.moveAll()
	before, outdated := f.present, u.placesOf(f)[u.backup]
	u.overwriteInPlace(f, strings.ToUpper(before.data))
	u.outdated[outdated] = time.Now()
	u.moveAll()

	said, ok := u.command(root, "trash", "restore", "--replace", f.String())
	u.moveAll()
	if found := u.versionOf(f); !ok || found != before {
		u.fail("restore", "after the rollback of an overwrite, %s has %v instead of %v: %s", f, found, before, said)
	}
	u.count("upkeep: rollbacks of an overwrite", 1)
	u.noteRollback(f, before, outdated)
	u.endRules(f)
}

// overwriteInPlace writes the stored file at the RSE out, and registers its new content, as the manual says.
func (u *upkeep) overwriteInPlace(f *result, data string) {
	ctx, name := u.t.Context(), client.DIDName{Scope: f.team, Name: resultName}
	listed, err := client.Collect(u.clients[f.team].ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{name}, Versions: true}))
	u.must(err)

	u.observe()
	u.scan()
	u.write(u.placesOf(f)[u.out], data, time.Now())
	u.overwritten, u.unregistered = f.present.data, data
	u.must(u.clients[f.team].AddReplicas(ctx, u.out.name, []client.NewFile{{
		Scope: f.team, Name: resultName, PFN: listed[0].RSEs[u.out.name][0], Bytes: uint64(len(data)), MD5: checksumsOf(data)["md5"].(string),
		Replace: true, IfVersion: listed[0].Versions[u.out.name],
	}}))
	u.note("%s has overwritten %s with %q", f.team, f, data)

	u.supersede(f.present.data, data)
	delete(u.successors, data)
	f.present.data, u.unregistered = data, ""
}
