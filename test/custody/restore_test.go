package custody

import (
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// undoMistake has root delete everything by mistake. Days later, with eve and dying movers at work, the trash must restore it.
func (r *run) undoMistake() {
	r.note("ENDING: root deletes everything by mistake")
	r.mistaken = true
	delay := pick(r, time.Hour, 5*day)
	for _, e := range those(r.rses, func(e *rse) bool { return r.crowded[e] && delay > day }) { // the trash would yield after a day
		r.send(root, "PUT /rses/{}/limits", object{"name": "MaxSpaceAvailable", "value": 1 << 30}, nil, e.name)
		r.crowded[e] = r.greedy[e]
	}
	doubted := r.deleteEverything()
	files := those(r.wanted(), r.isPlain)
	for _, f := range those(r.wanted(), func(f *file) bool { return !r.isPlain(f) }) {
		f.givenUp, f.safe = true, false // root's order ends the wish, and an intact copy may be in an older entry
	}
	for range 2 {
		r.startMover(mover.Config{Copy: true, Delete: true, Greedy: true})
	}
	r.killMover()
	r.finishMovers()
	time.Sleep(lease)
	r.settleDeletions(doubted)
	r.checkStorage()
	r.tryTrash()
	r.skip(delay)
	r.startMover(mover.Config{Delete: true, Greedy: true, Quarantined: time.Second})
	r.finishMovers()

	r.note("ENDING: the files are restored")
	for _, f := range files {
		r.restore(f)
	}
	r.startMover(mover.Config{Copy: true, Delete: true})
	r.killMover()
	r.finishMovers()
	time.Sleep(lease)
	r.settle("restore", func() string {
		for _, f := range files {
			if lacks := r.lacks(f); lacks != "" {
				return fmt.Sprintf("%s lacks %s", f, lacks)
			}
		}
		return ""
	})
	r.count("oracle: files restored", len(files))
}

// restoreKept has root restore the last copies that the purge has kept, and fails unless they return. The manual leaves it
// to root if a stored file or another name has the path, or if the catalogue calls a replica there available.
func (r *run) restoreKept() {
	// An entry whose mover was killed cannot be restored until another mover has reported whether the file is still there.
	if slices.ContainsFunc(r.listTrash(root, client.TrashQuery{}), func(e client.TrashEntry) bool { return e.State == client.TrashPurging }) {
		r.startMover(mover.Config{Delete: true})
		r.finishMovers()
	}
	r.scan()
	var kept []copyAt
	for _, f := range those(r.wanted(), func(f *file) bool { return f.data != "" && len(r.copies(f.data)) == 0 }) {
		for _, entry := range r.listTrash(root, client.TrashQuery{Scope: f.scope, Name: f.name}) {
			c := copyAt{f, pick(r, those(r.homes, func(e *rse) bool { return e.name == entry.RSE && !e.disk.mirrored })...)}
			if c.rse == nil || !entry.Replica || !r.isAt(f, path.Join(c.rse.folder, lowerCase.Replace(entry.TrashPath))) || !r.isVacant(c) {
				continue
			}
			// The manual's step for RSEs that share storage. Usually there is no such replica, and the request fails.
			for _, twin := range those(r.rses, func(e *rse) bool { return e != c.rse && e.folder == c.rse.folder }) {
				r.send(root, "DELETE /replicas", object{"rse": twin.name, "files": []object{f.did()}}, nil)
			}
			if !r.send(root, "POST /trash/restore", object{"ids": []uint64{entry.ID}}, nil) {
				r.fail("restore", "the last copy of %s cannot return from entry %d", f, entry.ID)
			}
			kept = append(kept, c)
			break
		}
	}
	if len(kept) == 0 {
		return
	}
	r.startMover(mover.Config{Restore: true})
	r.finishMovers()
	for _, c := range kept {
		if len(r.copies(c.file.data)) == 0 || r.states(c.file)[c.place()] == "" {
			r.fail("restore", "the last copy of %s has not returned to %s", c.file, c.rse.name)
		}
	}
	r.count("oracle: last copies restored", len(kept))
}

func (r *run) isVacant(c copyAt) bool {
	place := c.place()
	return r.onDisks[place] == "" && len(r.names[place]) == 1 && !c.file.loose[place] && r.states(c.file)[place] != "AVAILABLE"
}

func (r *run) listTrash(account string, q client.TrashQuery) (entries []client.TrashEntry) {
	for entry, err := range r.clients[account].ListTrash(r.t.Context(), q) {
		r.must(err)
		entries = append(entries, entry)
	}
	return entries
}

// restore has root or the owner restore the latest replica of a file at each RSE. They cannot see which ones are forged.
func (r *run) restore(f *file) {
	account, restored := pick(r, root, f.owner), map[string]bool{}
	for _, entry := range slices.Backward(r.listTrash(account, client.TrashQuery{Scope: f.scope, Name: f.name})) {
		r.note("%s sees entry %d for %s at %s: %s, %s", account, entry.ID, f, entry.RSE, entry.State, entry.Reason)
		if entry.Replica && !restored[entry.RSE] {
			restored[entry.RSE] = r.send(account, "POST /trash/restore", object{"ids": []uint64{entry.ID}}, nil)
		}
	}
}

// lacks describes what a restored file does not have, and returns "" if it is as it was.
func (r *run) lacks(f *file) string {
	ctx, c, did := r.t.Context(), r.clients[f.owner], client.DIDName{Scope: f.scope, Name: f.name}
	if !slices.ContainsFunc(r.listed(f), func(place string) bool { return r.onDisks[place] == f.data }) {
		return "an available replica with its bytes"
	}
	if meta, err := c.AllMetadata(ctx, did); err != nil || meta["colour"] != f.data {
		return fmt.Sprintf("its metadata (it has %v, error %v)", meta, err)
	}
	for _, d := range those(r.datasets, func(d *dataset) bool { return slices.Contains(d.files, f) }) {
		attached := false
		for child := range c.ListContent(ctx, client.DIDName{Scope: f.scope, Name: d.name}) {
			attached = attached || child.Name == f.name
		}
		if !attached {
			return "its attachment to " + d.name
		}
		r.count("oracle: attachments restored", 1)
	}
	return ""
}

// tryTrash has eve empty and restore the entries of others. She can guess their ids.
func (r *run) tryTrash() {
	if !r.trash {
		return
	}
	for _, entry := range r.listTrash(root, client.TrashQuery{}) {
		if r.mistaken || r.oneIn(3) {
			r.send(eve, pick(r, "POST /trash/empty", "POST /trash/empty", "POST /trash/restore"), object{"ids": []uint64{entry.ID}}, nil)
		}
	}
}
