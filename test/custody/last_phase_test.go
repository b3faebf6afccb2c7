package custody

import (
	"maps"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// This is the oracle for a whole history. The one in guarantee_test.go accepts a purge beside any other copy, and so
// cannot see that this copy expires later. Like that one, it uses only the disks and the test's record of its own acts.

// deposits follows each content that was ever on a keeping disk, which here is one with at least some protection. The
// catalogued folder counts as such a disk.
type deposits struct {
	least protection
	// deposited has all these contents, and present those that were on a keeping disk at the last look.
	deposited, present map[string]bool
	// forfeited names, by content, the act of the test that has taken its last copy from the keeping disks.
	forfeited map[string]string
}

func newDeposits(least protection) *deposits {
	return &deposits{least: least, deposited: map[string]bool{}, forfeited: map[string]string{}}
}

// lookAtDeposits records the contents of the keeping disks, and returns those that have left them since the last look.
func (r *run) lookAtDeposits(d *deposits, files map[string]string) (gone map[string]bool) {
	gone, d.present = d.present, map[string]bool{}
	for place, data := range files {
		if r.diskOf(mounted(place)).protection >= d.least && !temporaryFile.MatchString(place) {
			d.deposited[data], d.present[data] = true, true
			delete(d.forfeited, data)
			delete(gone, data)
		}
	}
	return gone
}

// followDeposits runs with each scan. The test enters its own writes and removals in r.onDisks at once, so all further
// differences in found are the work of movers and commands.
func (r *run) followDeposits(d *deposits, found map[string]string) {
	for data := range r.lookAtDeposits(d, r.onDisks) {
		d.forfeited[data] = "damage or an overwrite"
	}

	gone := r.lookAtDeposits(d, found)
	for place, data := range r.onDisks {
		switch from := r.diskOf(mounted(place)); {
		case !gone[data] || from.protection < d.least:
		case r.discarded[lowerCase.Replace(mounted(place))]:
			d.forfeited[data] = "trash empty"
		case r.isDeleted(place):
			d.forfeited[data] = "a deliberate deletion"
		case r.freeing && from.name == "lab":
			d.forfeited[data] = "free"
		case r.wasVerifiedAndLost(append(r.latest(data), data), r.trashed[entryFolder.FindString(place)]):
			d.forfeited[data] = "damage after a verification"
		}
	}
}

// playLastPhase lets all lifetimes pass, all storage evict what it may, and all trash fall due. It then checks the deposits.
func (r *run) playLastPhase() {
	r.note("LAST PHASE")
	for _, e := range those(r.rses, func(e *rse) bool { return !e.disk.keeps() }) {
		r.must(r.clients[root].UpdateRSE(r.t.Context(), e.name, client.RSEUpdate{Deletable: new(true)}))
	}
	for range 3 { // the first round outlasts every lifetime, and the other two the longest trash_days
		r.skip(4 * day) // a node that was stopped for more than a week distrusts its clock
		r.runFullMover()
	}

	r.scan()
	for _, d := range r.deposits {
		r.checkDeposits(d)
	}
}

func (r *run) checkDeposits(d *deposits) {
	for _, data := range slices.Sorted(maps.Keys(d.deposited)) {
		fate := r.fateOf(d, data)
		if fate == "" {
			r.fail("deposit", "%q was on a disk with keep_last_copies=%q, and is now only at %v", data, d.least.attribute(), r.holders(data))
		}
		r.count("last phase: "+fate, 1)
	}
}

// fateOf says what has become of a content, and returns "" if nothing explains its absence. New content explains it only
// if that has reached a keeping disk too.
func (r *run) fateOf(d *deposits, data string) string {
	switch {
	case d.present[data], r.isCatalogued(data):
		return "still kept"
	case d.forfeited[data] != "":
		return "gone by " + d.forfeited[data]
	case slices.ContainsFunc(r.successors[data], func(next string) bool { return r.fateOf(d, next) != "" }):
		return "superseded"
	}
	return ""
}
