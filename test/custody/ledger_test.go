package custody

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// The ledger is the oracle. It knows what the people of a run did and meant, and what is on the disks. Every file has content
// of its own, so a copy is any file on any disk with these bytes.

// trashFolder is where movers keep deleted files.
const trashFolder = ".dapple-trash"

type ledger struct {
	files    []*file
	rules    []*rule
	datasets []*dataset
	uploads  []*upload // that are not complete
	// onDisks has the content of each file on the disks by its place, as last seen.
	onDisks map[string]string
	// names has all names that anybody has tried to register, by each place where they would be stored.
	names map[string]map[string]bool
	// mistaken is set while root's mistaken order is in force. Wanted files are then in the trash.
	mistaken bool
}

// file is a file that an owner has registered.
type file struct {
	owner, scope, name string
	data               string
	checksums          object // that the owner tells
	// pins are the RSEs where the owner has put the file without a rule. It stays wanted there until a rule of the owner or of root
	// takes it over, or root deletes it.
	pins map[*rse]bool
	// tombstone is set while the pin has one: an upload that only the owner's quota permits gets its rule after a day.
	tombstone time.Time
	// givenUp is set when nothing keeps the file any more. It can be wanted again only while safe is set: no mover has run since.
	givenUp, safe bool
	// edits has the content of copies that the owner has edited, by place.
	edits map[string]string
	// alibis are copies that the storage has destroyed or the owner has edited, by place.
	alibis map[string]*alibi
	// loose has the places of copies that the catalogue may not know, or that only eve answers for.
	loose map[string]bool
	// troubled is set if something has happened to the file that an operator has to resolve. It need not make progress then.
	troubled bool
	// declared is set if root has declared a replica of the file bad.
	declared bool
}

// rule is a rule of an owner or of root that has not been ended.
type rule struct {
	id, account string
	file        *file    // either this
	dataset     *dataset // or this
	rses        []*rse
	copies      int
}

type dataset struct {
	owner, name string
	files       []*file
}

func (f *file) String() string { return f.scope + ":" + f.name }

func (f *file) did() object { return object{"scope": f.scope, "name": f.name} }

func (u *rule) files() []*file {
	if u.dataset != nil {
		return u.dataset.files
	}
	return []*file{u.file}
}

func (l *ledger) wanted() []*file { return those(l.files, func(f *file) bool { return !f.givenUp }) }

// usable returns the files that a new rule can still keep.
func (l *ledger) usable() []*file {
	return those(l.files, func(f *file) bool { return !f.givenUp || f.safe })
}

// review updates which files are wanted, after a change of rules, datasets or pins.
func (r *run) review() {
	for _, f := range r.files {
		ruled := false
		for _, u := range r.rules {
			if !slices.Contains(u.files(), f) {
				continue
			}
			ruled = true
			if u.account == f.owner || u.account == root {
				maps.DeleteFunc(f.pins, func(e *rse, _ bool) bool { return slices.Contains(u.rses, e) })
			}
		}
		switch kept := ruled || len(f.pins) > 0; {
		case !kept && !f.givenUp:
			f.givenUp, f.safe, f.edits = true, len(r.movers) == 0, map[string]string{}
			r.note("    so %s is given up", f)
		case kept && f.givenUp && f.safe:
			f.givenUp = false
			r.note("    so %s is wanted again", f)
		}
	}
}

// release records an order to delete a file at some RSEs. It gives up the edits there. If it comes from the owner or root, no
// copy that the storage has destroyed keeps the file wanted, and an upload there is cancelled.
func (r *run) release(f *file, account string, rses ...*rse) {
	for _, e := range rses {
		delete(f.edits, e.place(f.scope, f.name))
	}
	if account != f.owner && account != root {
		return
	}
	maps.DeleteFunc(f.pins, func(e *rse, _ bool) bool { return !r.isAt(f, e.place(f.scope, f.name)) })
	if slices.ContainsFunc(r.uploads, func(u *upload) bool { return u.file == f && slices.Contains(rses, u.rse) }) {
		r.note("    so the upload of %s is cancelled", f)
		f.troubled = true
	}
}

// reviewUploads ends the pins of uploads that have turned bad before they got their rule. All replicas of such a file may have
// a tombstone, and then it is not wanted.
func (r *run) reviewUploads() {
	for _, f := range those(r.wanted(), func(f *file) bool { return !f.tombstone.IsZero() }) {
		if f.troubled && len(f.pins) > 0 {
			states := r.states(f)
			maps.DeleteFunc(f.pins, func(e *rse, _ bool) bool {
				return !slices.Contains([]string{"AVAILABLE", "COPYING"}, states[e.place(f.scope, f.name)])
			})
			r.review()
		}
		if time.Now().After(f.tombstone) {
			f.tombstone = time.Time{}
		}
	}
}

// claim remembers that an account has tried to register a name.
func (r *run) claim(scope, name string) {
	for _, e := range r.rses {
		r.claimPlace(e.place(scope, name), scope, name)
		if e.algorithm == "" { // a mover's copy gets the hashed path there
			r.claimPlace((&rse{folder: e.folder, algorithm: "hash"}).place(scope, name), scope, name)
		}
	}
}

func (r *run) claimPlace(place, scope, name string) {
	if r.names == nil {
		r.names = map[string]map[string]bool{}
	}
	if r.names[place] == nil {
		r.names[place] = map[string]bool{}
	}
	r.names[place][scope+":"+name] = true
}

// copies returns the places that had some content at the last scan. It leaves out the trash.
func (l *ledger) copies(data string) []string {
	return those(l.holders(data), func(place string) bool { return !strings.Contains(place, trashFolder) })
}

// holders is copies with the trash.
func (l *ledger) holders(data string) (places []string) {
	for place, content := range l.onDisks {
		if content == data && !strings.HasSuffix(place, ".part") { // that is a dark file of a mover that has died
			places = append(places, place)
		}
	}
	slices.Sort(places)
	return places
}

// readDisks returns the content of each file by its place, also on the disks that are not mounted.
//
// A command's process may rename a file during a walk, which can then miss it at both places. So a change counts only once
// two walks in a row agree.
func (r *run) readDisks() map[string]string {
	previous := r.onDisks
	for {
		found := r.walkDisks()
		if maps.Equal(found, previous) {
			return found
		}
		previous = found
	}
}

func (r *run) walkDisks() map[string]string {
	found := map[string]string{}
	clear(r.spellings)
	r.dropCache()
	r.must(filepath.WalkDir(r.base, func(name string, entry fs.DirEntry, err error) error {
		if r.binds[name] {
			return fs.SkipDir
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || !entry.Type().IsRegular() {
			return err
		}

		data, err := os.ReadFile(name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		found[r.noteSpelling(strings.TrimPrefix(name, r.base+"/"))] = string(data)
		return err
	}))
	return found
}

// scan reads all disks, and checks what movers have removed.
func (r *run) scan() {
	found := r.readDisks()
	r.noteChanges(found)
	r.noteEntries(found)
	r.checkGuarantee(found)
	emptied := r.checkRemovals(found)
	r.onDisks = found
	for _, f := range those(r.files, func(f *file) bool { return emptied[f.data] }) {
		r.writeOff(f)
	}
}

// noteChanges adds the differences between the last scan and the disks to the history.
func (r *run) noteChanges(found map[string]string) {
	for _, place := range slices.Sorted(maps.Keys(r.onDisks)) {
		if data, there := found[place]; !there || data != r.onDisks[place] {
			r.note("    disk: - %s %q", place, r.onDisks[place])
		}
	}
	for _, place := range slices.Sorted(maps.Keys(found)) {
		if data, there := r.onDisks[place]; !there || data != found[place] {
			r.note("    disk: + %s %q", place, found[place])
		}
	}
}

// hasCopy reports whether some content is on a disk now, also in a trash. It scans the disks only if the known copies are gone.
func (r *run) hasCopy(data string) bool {
	for _, place := range r.holders(data) {
		if now, err := os.ReadFile(r.onDisk(place)); err == nil && string(now) == data {
			return true
		}
	}
	r.scan()
	return len(r.holders(data)) > 0
}

// checkCustody fails the run if wanted content has no copy. It is called whenever movers have worked, before anybody else acts.
func (r *run) checkCustody() {
	r.dropCache()
	r.reviewUploads()
	for _, f := range r.wanted() {
		for _, place := range slices.Sorted(maps.Keys(f.edits)) {
			if !r.hasCopy(f.edits[place]) {
				r.fail("edit", "the edit %q that %s has made to %s at %s is gone", f.edits[place], f.owner, f, place)
			}
		}
		if f.data == "" || r.hasCopy(f.data) {
			continue
		}
		if f.data == "" { // the scan has found that root has emptied the last copy
			continue
		}
		if !r.hasAlibi(f) && !r.isOustedByForgery(f) {
			r.fail("loss", "the last copy of %s (%q) is gone, and %s has not given it up", f, f.data, f.owner)
		}
		r.note("    %s is lost, within a stated limit: its other copy has the right size, or is out of the mover's reach", f)
		r.count("oracle: losses within the stated limits", 1)
		f.data = ""
	}
}

// checkTrashed looks for wanted content that is only in the trash. No mover may be running. An edit may end there, and so
// may a file whose other copy is damaged. For a file to which nothing has happened, it is a fault: the trash is only the
// second line of defence.
func (r *run) checkTrashed() {
	for _, f := range r.wanted() {
		maps.DeleteFunc(f.edits, func(_, data string) bool { return len(r.copies(data)) == 0 })
		if f.data != "" && len(r.copies(f.data)) == 0 && !f.troubled && !r.mistaken {
			r.fail("loss", "only the trash has a copy of %s (%q), and %s has not given it up", f, f.data, f.owner)
		}
	}
}

// moversMayRead records that movers are at work, and can read or delete whatever is on the disks.
func (r *run) moversMayRead() {
	for _, f := range r.files {
		f.safe = false
	}
}
