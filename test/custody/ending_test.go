package custody

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// finish ends all faults, and checks that the movers make progress.
func (r *run) finish() {
	r.begin(steps)
	r.note("ENDING: all storages work")
	r.endDiskFaults()
	for _, e := range r.rses {
		r.must(r.clients[root].UpdateRSE(r.t.Context(), e.name, client.RSEUpdate{Readable: new(true), Writable: new(true), Deletable: new(true)}))
	}
	r.skip(25 * time.Hour)
	r.createTopFolders()
	r.restoreKept()
	r.settle("copies", r.missingCopy)
	if r.trash {
		r.begin(steps + 1)
		r.undoMistake()
	}
	r.begin(steps + 2)
	r.note("ENDING: everybody gives up everything")
	r.rules = nil
	for _, f := range r.files {
		clear(f.pins)
	}
	r.review()
	r.settleDeletions(r.deleteEverything())
	r.playLastPhase()
	r.settle("deletion", func() string {
		r.emptyKeptCopies()
		return r.leftover(r.holders)
	})
}

// settle runs a mover with all duties until nothing is amiss. Between its runs, leases and the pauses before retries pass.
func (r *run) settle(check string, amiss func() string) {
	const rounds = 6
	for round := 1; ; round++ {
		r.startMover(mover.Config{Copy: true, Delete: true, Greedy: true, Quarantined: time.Second})
		r.finishMovers()
		switch what := amiss(); {
		case what == "":
			return
		case round == rounds:
			r.fail(check, "%s after %d runs of a mover", what, rounds)
		case round > 1:
			r.skip(3 * time.Hour)
		}
	}
}

// settleDeletions runs movers until the files have left their RSEs. A mover makes a bad or UNAVAILABLE replica available again if
// it is the last copy and intact. Root then repeats the order, only for these replicas.
func (r *run) settleDeletions(doubted []object) {
	r.settle("deletion", func() string {
		left := r.leftover(r.copies)
		if left != "" {
			for _, replica := range doubted {
				r.send(root, "POST /replicas/tombstone", object{"replicas": []object{replica}}, nil)
			}
		}
		return left
	})
}

// isPlain reports whether nothing has happened to a file that excuses the movers, and no other name competes for its paths.
func (r *run) isPlain(f *file) bool {
	return !f.troubled && !slices.ContainsFunc(r.rses, func(e *rse) bool { return len(r.names[e.place(f.scope, f.name)]) > 1 })
}

// missingCopy describes a file or rule that lacks a copy, and returns "" if there is none.
func (r *run) missingCopy() string {
	for _, f := range those(r.wanted(), func(f *file) bool { return !f.troubled && len(r.copies(f.data)) == 0 }) {
		return fmt.Sprintf("%s has no copy outside the trash", f)
	}
	for _, u := range r.rules {
		for _, f := range those(u.files(), func(f *file) bool { return !f.givenUp && r.isPlain(f) }) {
			holding := those(u.rses, func(e *rse) bool { return r.onDisks[e.place(f.scope, f.name)] == f.data })
			// A first copy displaces no unknown file: a mover cannot tell eve's forgery from a user's work.
			blocked := those(u.rses, func(e *rse) bool {
				there, taken := r.onDisks[e.place(f.scope, f.name)]
				return taken && there != f.data || !taken && r.ignoresCase && !r.fitsExFAT(e.spelledPlace(f.scope, f.name))
			})
			if len(holding)+len(blocked) < u.copies {
				return fmt.Sprintf("rule %s of %s has %d of %d copies of %s at %s", u.id, u.account, len(holding), u.copies, f, expression(u.rses))
			}
			r.count("oracle: copies of rules found on the disks", len(holding))
		}
	}
	return ""
}

// leftover describes a file that is still at an RSE of the owners, and returns "" if there is none. It leaves out the scratch RSEs,
// where eve may have put a copy that she could not register, or a replica that makes a mover leave the file dark.
// A replica at a second mount does that too.
func (r *run) leftover(find func(data string) []string) string {
	for _, f := range those(r.files, r.isPlain) {
		for _, place := range find(f.data) {
			if !slices.ContainsFunc(r.rses, func(e *rse) bool {
				return (slices.Contains(r.scratch, e) || e.name == mirrorRSE) && strings.HasPrefix(place, e.folder+"/user/")
			}) {
				return fmt.Sprintf("%s is still at %s", f, place)
			}
		}
		r.count("oracle: files that have left the disks", 1)
	}
	return ""
}

// deleteEverything has root end all rules and mark all replicas of the owners' files for deletion. It returns those that were
// not available.
func (r *run) deleteEverything() (doubted []object) {
	ctx, admin := r.t.Context(), r.clients[root]
	var rules []client.Rule
	for u, err := range admin.ListRules(ctx, nil) {
		r.must(err)
		rules = append(rules, u)
	}
	for _, u := range rules {
		if u.ChildID != nil { // a rule that is being moved ends only when its successor is satisfied
			r.send(root, "PUT /rules/{}", object{"options": object{"child_rule_id": nil}}, nil, u.ID)
		}
	}
	for _, u := range rules {
		r.send(root, "PUT /rules/{}", object{"options": object{"lifetime": 0, "purge_replicas": true}}, nil, u.ID)
	}
	r.wait()
	for _, f := range r.files {
		var states map[string]string
		for listed := range admin.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{{Scope: f.scope, Name: f.name}}, AllStates: true, OnlyOwn: true}) {
			states = listed.States
		}
		twin := states["TWIN_SCRATCHDISK"]
		if states["B_DISK"] != "" && (states[mirrorRSE] != "" || twin != "" && twin != "AVAILABLE") { // either replica may take their one file to the trash
			f.troubled = true
		}
		for _, e := range those(r.rses, func(e *rse) bool { return states[e.name] != "" }) {
			if state := states[e.name]; state == "COPYING" || state == "TEMPORARY_UNAVAILABLE" { // movers would wait for it
				r.send(root, "PUT /replicas", object{"rse": e.name, "files": []object{{"scope": f.scope, "name": f.name, "state": "U"}}}, nil)
			}
			replica := object{"scope": f.scope, "name": f.name, "rse": e.name}
			r.send(root, "POST /replicas/tombstone", object{"replicas": []object{replica}}, nil)
			if states[e.name] != "AVAILABLE" {
				doubted = append(doubted, replica)
			}
		}
	}
	return doubted
}
