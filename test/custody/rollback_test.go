package custody

import (
	"fmt"
	"net/http"
	"strings"
)

// These steps of TestUpkeep roll a file back while movers work. test/kills kills a rollback at every write, but in an
// order of events that is always the same.

// maxRollbackWrites is a little more than the number of writes that a rollback of two copies sends.
const maxRollbackWrites = 20

// rollBackBesideMovers has root undo a replacement, while a greedy mover works between the command's requests.
func (u *upkeep) rollBackBesideMovers(f *result) {
	before, outdated := f.present, f.place
	u.put(f, u.newData("out"))
	u.moveAll()

	u.startGreedyMover()
	said, ok := u.command(root, "trash", "restore", "--replace", f.String())
	u.moveAll()
	if found := u.versionOf(f); !ok || found != before {
		u.fail("restore", "after a rollback beside a mover, %s has %v instead of %v: %s", f, found, before, said)
	}
	u.count("upkeep: rollbacks beside a mover", 1)
	u.noteRollback(f, before, outdated)
}

// killRollback kills a rollback after one of its writes. Sooner or later, root restores the file as the manual says.
func (u *upkeep) killRollback(f *result) {
	before, outdated := f.present, f.place
	u.put(f, u.newData("out"))
	u.moveAll()

	if u.oneIn(2) {
		u.startGreedyMover()
	}
	u.runUpToWrite(1+u.rand.IntN(maxRollbackWrites), "trash", "restore", "--replace", f.String())
	u.killed = true
	u.moveAll()
	for range pick(u.run, 0, 2) {
		u.passDays(nil)
	}
	if len(u.holders(before.data))+len(u.holders(f.present.data)) == 0 {
		u.fail("loss", "after a killed rollback, no disk has %q or %q", before.data, f.present.data)
	}

	said, _ := u.command(root, "trash", "restore", f.String()) // it fails if nothing is left to do
	u.moveAll()
	switch found := u.versionOf(f); found {
	case before:
		u.count("upkeep: killed rollbacks that have taken effect", 1)
		u.noteRollback(f, before, outdated)
	case f.present:
		u.count("upkeep: killed rollbacks that were undone", 1)
		f.place = u.placesOf(f)[u.out]
	default:
		u.fail("restore", "after a killed rollback, %s has %v instead of %v or %v: %s", f, found, before, f.present, said)
	}
	u.count("upkeep: killed rollbacks", 1)
}

// noteRollback records that a file has some version again, whose copy at the place outdated had become outdated.
func (u *upkeep) noteRollback(f *result, restored version, outdated string) {
	delete(u.earlier, outdated)
	delete(u.successors, restored.data)
	f.present, f.place = restored, u.placesOf(f)[u.out]
	u.wait()
}

// runUpToWrite runs a command of root, and kills it once the node has carried out its nth write.
func (u *upkeep) runUpToWrite(n int, args ...string) {
	u.observe()
	u.scan()
	cmd, writes := u.newCommand(root, args...), 0
	said := u.serveProgramWith(cmd, func(c call) {
		if isCatalogueWrite(c.request) {
			if writes++; writes == n {
				u.note("root's command is killed after %s %s", c.request.Method, c.request.URL.Path)
				u.must(cmd.Process.Kill())
			}
		}
		u.letMoversWork(c)
	})
	u.note("root: dapple %s -> %d %.1500s", strings.Join(args, " "), cmd.ProcessState.ExitCode(), said)
	u.count(fmt.Sprint("upkeep: commands that have ended before their kill: ", writes < n), 1)
	u.observe()
	u.scan()
}

func isCatalogueWrite(request *http.Request) bool {
	isStorage := strings.HasSuffix(request.URL.Hostname(), ".test")
	isRead := request.Method == http.MethodGet || request.URL.Path == "/replicas/list"
	return !isStorage && !isRead
}
