package custody

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"

	"github.com/dapple-catalogue/dapple/client"
)

// input is a file that root has uploaded to the RSE backup, and that put has reported as stored.
type input struct{ name, data string }

// putBesideDeletion has root end the rule of a dataset, and upload its files again while a mover deletes them.
func (u *upkeep) putBesideDeletion(*result) {
	dataset := client.DIDName{Scope: scopeOf(ann), Name: fmt.Sprint("inputs", u.step)}
	folder := filepath.Join(u.bridge.home, dataset.Name)
	u.must(os.Mkdir(folder, 0o755))
	var inputs []input
	for i := range 3 {
		f := input{fmt.Sprintf("input%d-%d", u.step, i), u.newData("file")}
		u.must(os.WriteFile(filepath.Join(folder, f.name), []byte(f.data), 0o644))
		inputs = append(inputs, f)
	}
	put := []string{"put", folder, dataset.Scope + ":" + dataset.Name, "--rse", u.backup.name}
	if said, ok := u.command(root, put...); !ok {
		u.fail("harness", "the upload of %s fails: %s", dataset.Name, said)
	}

	u.finishMovers()
	for rule, err := range u.clients[root].RulesOf(u.t.Context(), dataset) {
		u.must(err)
		u.mustSend(root, "PUT /rules/{}", object{"options": object{"lifetime": 0, "purge_replicas": u.oneIn(2)}}, rule.ID)
	}
	u.startGreedyMover()
	if !u.oneIn(4) {
		u.awaitDeletionLease(inputs[0])
	}
	u.advance(pick(u.run, 0, 0, 5))

	var ok bool
	if u.oneIn(3) {
		_, ok = u.command(root, put...)
	} else {
		_, ok = u.putWithSlowWrite(put...)
	}
	u.count(fmt.Sprint("upkeep: uploads beside a deletion, succeeded at once: ", ok), 1)
	u.moveAll()
	if !ok {
		if said, finished := u.command(root, put...); !finished {
			u.fail("content", "a second put does not finish the upload of %s: %s", dataset.Name, said)
		}
	}
	u.count("upkeep: uploads beside a deletion", 1)
	u.inputs = append(u.inputs, inputs...)
}

// checkInputs fails the run unless each file that put has reported is available, and lies at its path.
func (u *upkeep) checkInputs() {
	for _, f := range u.inputs {
		state := u.stateOf(f)
		if stored := u.onDisks[u.backup.place(scopeOf(ann), f.name)]; state != "AVAILABLE" || stored != f.data {
			u.fail("content", "put has reported %s, but its replica has the state %q, and its path has %q", f.name, state, stored)
		}
	}
}

func (u *upkeep) startGreedyMover() {
	cfg := u.duties()
	cfg.Greedy = true
	u.startMover(cfg)
}

// awaitDeletionLease lets the running movers work until one of them has leased the deletion of an input, or none is left.
func (u *upkeep) awaitDeletionLease(f input) {
	for len(u.movers) > 0 && u.stateOf(f) == "AVAILABLE" {
		u.advance(1)
	}
}

func (u *upkeep) stateOf(f input) string {
	return u.listed(&output{name: f.name}).States[u.backup.name]
}

// putWithSlowWrite runs put as root. The running movers rest until its registration, and finish before that arrives. So
// they work between the command's look at the storage and the write that relies on that look.
func (u *upkeep) putWithSlowWrite(args ...string) (said string, ok bool) {
	u.bridge.beforeAnswer = func(request *http.Request) {
		if request.Method == http.MethodPost && request.URL.Path == "/replicas" {
			u.finishMovers()
		}
	}
	defer func() { u.bridge.beforeAnswer = nil }()
	return u.commandWith(u.endAwaitedLeases, root, args...)
}
