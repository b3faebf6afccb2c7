package custody

import (
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// This is the oracle for a whole history. The one in guarantee_test.go accepts a purge beside any other copy, and so
// cannot see that this copy expires later. Like that one, it uses only the disks and the test's record of its own acts.

// deposits follows each content that was ever on a keeping disk. The catalogued folder counts as such a disk.
type deposits struct {
	// deposited has all these contents, and present those that were on a keeping disk at the last look.
	deposited, present map[string]bool
	// forfeited names, by content, the act of the test that has taken its last copy from the keeping disks.
	forfeited map[string]string
	// freeing is set while root runs dapple free.
	freeing bool
}

// lookAtDeposits records the contents of the keeping disks, and returns those that have left them since the last look.
func (r *run) lookAtDeposits(files map[string]string) (gone map[string]bool) {
	gone, r.present = r.present, map[string]bool{}
	for place, data := range files {
		if r.diskOf(mounted(place)).keeps && !temporaryFile.MatchString(place) {
			r.deposited[data], r.present[data] = true, true
			delete(r.forfeited, data)
			delete(gone, data)
		}
	}
	return gone
}

// followDeposits runs with each scan. The test enters its own writes and removals in r.onDisks at once, so all further
// differences in found are the work of movers and commands.
func (r *run) followDeposits(found map[string]string) {
	for data := range r.lookAtDeposits(r.onDisks) {
		r.forfeited[data] = "damage or an overwrite"
	}
	gone := r.lookAtDeposits(found)
	for place, data := range r.onDisks {
		switch d := r.diskOf(mounted(place)); {
		case !gone[data] || !d.keeps:
		case r.discarded[lowerCase.Replace(mounted(place))]:
			r.forfeited[data] = "trash empty"
		case r.freeing && d.name == "lab":
			r.forfeited[data] = "free"
		case r.wasVerifiedAndLost(append(r.latest(data), data), r.trashed[entryFolder.FindString(place)]):
			r.forfeited[data] = "damage after a verification"
		}
	}
}

// playLastPhase lets all lifetimes pass, all storage evict what it may, and all trash fall due. It then checks the deposits.
func (r *run) playLastPhase() {
	r.note("LAST PHASE")
	for _, e := range those(r.rses, func(e *rse) bool { return !e.disk.keeps }) {
		r.must(r.clients[root].UpdateRSE(r.t.Context(), e.name, client.RSEUpdate{Deletable: new(true)}))
	}
	for range 3 { // the first round outlasts every lifetime, and the other two the longest trash_days
		r.skip(4 * day) // a node that was stopped for more than a week distrusts its clock
		r.runFullMover()
	}
	r.scan()
	for _, data := range slices.Sorted(maps.Keys(r.deposited)) {
		fate := r.fateOf(data)
		if fate == "" {
			r.fail("deposit", "%q was on a disk that keeps last copies, and is now only at %v", data, r.holders(data))
		}
		r.count("last phase: "+fate, 1)
	}
}

// fateOf says what has become of a content, and returns "" if nothing explains its absence. New content explains it only
// if that has reached a keeping disk too.
func (r *run) fateOf(data string) string {
	switch {
	case r.present[data]:
		return "still kept"
	case r.forfeited[data] != "":
		return "gone by " + r.forfeited[data]
	case slices.ContainsFunc(r.successors[data], func(next string) bool { return r.fateOf(next) != "" }):
		return "superseded"
	}
	return ""
}
