package custody

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// A scene makes one stored file at an RSE that keeps last copies unwanted. Bob owns ordinary files, ann is an
// application, and root catalogues the folder lab.

var scenes = []func(*scene) outcome{
	(*scene).move,
	(*scene).repair,
	(*scene).replace,
	(*scene).accept,
	(*scene).undoFreedEdit,
	(*scene).rename,
	(*scene).renameCase,
	(*scene).free,
	(*scene).freeBesideCache,
	(*scene).relyOnCache,
	(*scene).relyOnPausedCache,
	(*scene).relyOnExpiringOriginal,
	(*scene).relyOnSubstitute,
	(*scene).protectForAWhile,
	(*scene).meetUnknownFile,
	(*scene).editMovedFile,
	(*scene).reuseName,
	(*scene).forgetFreedFile,
	(*scene).forgetMove,
	(*scene).forgetReplacement,
}

// outcome describes the file that a scene has made unwanted.
type outcome struct {
	// place is the path of the unwanted file, and data is its content.
	place, data string
	// latest is the content that must survive, unless the storage loses it.
	latest string
	// expires is set if the file must leave the trash by itself, provided that the other copies are intact.
	expires bool
}

func (s *scene) move() outcome {
	f, id := s.uploadWithRule(s.from)
	s.moveRuleTo(id, s.to)
	return outcome{s.from.place(f.scope, f.name), f.data, f.data, s.canRelyOnMove()}
}

// canRelyOnMove reports whether a copy at s.to may take the place of one at s.from.
func (s *scene) canRelyOnMove() bool { return s.to.disk.protection >= s.from.disk.protection }

func (s *scene) repair() outcome {
	f, _ := s.uploadWithRule(s.from)
	s.takeSnapshot()
	s.protect(bob, f.did(), 0, s.to)
	place := s.from.place(f.scope, f.name)
	return outcome{place, s.rotAndRepair(f, place), f.data, true}
}

// rotAndRepair returns the damaged content.
func (s *scene) rotAndRepair(f *file, place string) string {
	damaged := s.rotAt(place)
	s.require(root, "POST /replicas/bad/dids", object{"rse": s.from.name, "dids": []object{f.did()}, "reason": "rot", "expires_at": nil}, nil)
	s.copyFiles()
	return damaged
}

func (s *scene) replace() outcome {
	o, app := s.newReplaceable()
	first := o.data
	for range pick(s.run, 1, 1, 2) {
		s.takeSnapshot()
		if app.overwrite(o, s.to, false); s.oneIn(2) {
			s.copyFiles()
		}
	}
	return outcome{s.from.place(scopeOf(ann), o.name), first, o.data, true}
}

// newReplaceable has the application write a file to s.to, and keep a copy at s.from. A replacement needs a trash there.
func (s *scene) newReplaceable() (*output, *pipeline) {
	s.giveTrash(s.from)
	o, app := s.newOutput(s.to)
	s.protect(ann, object{"scope": scopeOf(ann), "name": o.name}, 0, s.from, s.to)
	return o, app
}

func (s *scene) accept() outcome {
	first, edit := s.acceptEdit()
	if s.oneIn(2) {
		s.copyFiles()
	}
	return outcome{s.copyOf("day"), first, edit, true}
}

// acceptEdit catalogues a file, edits it, and accepts the edit. It returns both contents.
func (s *scene) acceptEdit() (first, edit string) {
	first, _ = s.catalogue()
	s.takeSnapshot()
	s.wait()
	edit = s.newData("edit")
	s.write(s.original("day"), edit, time.Now())
	s.supersede(first, edit)
	s.succeed("add", s.onDisk(s.folder()), s.dataset(), "day/f", "--accept", "--yes")
	return first, edit
}

// undoFreedEdit frees an accepted edit, and restores the earlier content. Only the trash then has the edit.
func (s *scene) undoFreedEdit() outcome {
	s.giveTrash(s.from)
	_, edit := s.acceptEdit()
	s.copyFiles()
	s.succeed("free", s.onDisk(s.original("day")), "--yes")
	s.succeed("trash", "restore", "--replace", "lab:"+s.name()+"/day/f")
	return outcome{s.copyOf("day"), edit, edit, false}
}

func (s *scene) giveTrash(e *rse) {
	e.disk.trashDays = 1
	s.must(s.clients[root].SetRSEAttribute(s.t.Context(), e.name, "trash_days", "1"))
}

// rename renames a catalogued folder once or twice, and may free it.
func (s *scene) rename() outcome {
	data, _ := s.catalogue()
	name := "day"
	for _, next := range pick(s.run, []string{"night"}, []string{"night", "week"}) {
		s.succeed(s.prepareRename(name, next)...)
		name = next
	}
	if s.oneIn(2) {
		s.succeed("free", s.onDisk(s.original(name)), "--yes")
	}
	return outcome{s.copyOf("day"), data, data, true}
}

// renameCase changes only the case of a name. Where the storage ignores case, both names have one stored file, and the
// commands may refuse.
func (s *scene) renameCase() outcome {
	s.from = s.homes[0]
	data, _ := s.catalogue()
	s.attempt(s.prepareRename("day", "Day")...)
	s.attempt("free", s.onDisk(s.folder()), "--yes")
	return outcome{s.copyOf("day"), data, data, !s.ignoresCase && !s.from.disk.foldsCase}
}

// prepareRename renames a subfolder, and has the new name copied. It returns the command that gives up the old name.
func (s *scene) prepareRename(old, next string) []string {
	s.takeSnapshot()
	s.note("root renames %s/%s to %s", s.folder(), old, next)
	folder := filepath.Join(s.base, s.folder())
	s.must(os.Rename(filepath.Join(folder, old), filepath.Join(folder, "aside"))) // exFAT ignores a direct change of case
	s.must(os.Rename(filepath.Join(folder, "aside"), filepath.Join(folder, next)))
	s.onDisks = s.readDisks()
	s.attempt("add", folder, s.dataset()) // it reports the old name as missing
	s.copyFiles()
	return []string{"did", "rename", "lab:" + s.name() + "/" + old, "lab:" + s.name() + "/" + next, "--yes"}
}

// free frees an original. The rule that has permitted that is then moved, or ends.
func (s *scene) free() outcome {
	data, id := s.catalogue()
	s.succeed("free", s.onDisk(s.original("day")), "--yes")
	freed := outcome{s.copyOf("day"), data, data, false}
	switch s.rand.IntN(3) {
	case 0:
		s.moveRuleTo(id, s.to)
		freed.expires = s.canRelyOnMove()
	case 1:
		s.endRuleWith(id)
	default:
		s.deleted[data] = true
		s.succeed("did", "delete", s.dataset(), "--yes")
		if s.from.disk.protection == byDefault {
			freed.latest = ""
		}
	}
	return freed
}

// relyOnCache ends the owner's rule while another account has a copy at the cache, which is evicted sooner or later.
func (s *scene) relyOnCache() outcome {
	f, id := s.uploadWithRule(s.from)
	s.protect(pick(s.run, eve, root), f.did(), pick(s.run, time.Minute, 60*time.Hour), s.cache)
	s.endRuleWith(id)
	return outcome{s.from.place(f.scope, f.name), f.data, f.data, false}
}

// freeBesideCache moves the copy of a catalogued file to the cache, and frees the original before or after the purge.
func (s *scene) freeBesideCache() outcome {
	data, id := s.catalogue()
	s.moveRuleTo(id, s.cache)
	s.runFullMover()
	s.succeed("free", s.onDisk(s.original("day")), "--yes")
	return outcome{s.copyOf("day"), data, data, false}
}

// relyOnPausedCache deletes a file everywhere, while the cache allows no deletions for a day.
func (s *scene) relyOnPausedCache() outcome {
	s.require(root, "PUT /rses/{}", object{"availability_delete": false}, nil, s.cache.name)
	unwanted := s.relyOnCache()
	s.runFullMover()
	s.skip(25 * time.Hour)
	s.runFullMover()
	s.require(root, "PUT /rses/{}", object{"availability_delete": true}, nil, s.cache.name)
	return unwanted
}

// relyOnExpiringOriginal ends the rule for the backup of an original that the application lets expire at the cache.
func (s *scene) relyOnExpiringOriginal() outcome {
	o, _ := s.newOutput(s.cache)
	did := object{"scope": scopeOf(ann), "name": o.name}
	s.require(ann, "POST /rules", object{
		"dids": []object{did}, "account": ann, "copies": 1, "rse_expression": s.cache.name, "purge_replicas": true, "lifetime": 90 * 3600,
	}, nil)
	s.endRuleWith(s.protect(ann, did, 0, s.from))
	return outcome{s.from.place(scopeOf(ann), o.name), o.data, o.data, false}
}

// relyOnSubstitute declares an intact original bad, while a rule with a lifetime has a copy at the cache.
func (s *scene) relyOnSubstitute() outcome {
	o, _ := s.newOutput(s.from)
	did := object{"scope": scopeOf(ann), "name": o.name}
	s.protect(root, did, 90*time.Hour, s.cache)
	s.require(root, "POST /replicas/bad/dids", object{"rse": s.from.name, "dids": []object{did}, "reason": "a mistake", "expires_at": nil}, nil)
	return outcome{s.from.place(scopeOf(ann), o.name), o.data, o.data, false}
}

// protectForAWhile has another account add a rule with a lifetime to an application's original.
func (s *scene) protectForAWhile() outcome {
	o, _ := s.newOutput(s.from)
	s.protect(pick(s.run, eve, root, root), object{"scope": scopeOf(ann), "name": o.name}, pick(s.run, time.Minute, 30*time.Hour), s.from, s.to)
	return outcome{s.from.place(scopeOf(ann), o.name), o.data, o.data, false}
}

// meetUnknownFile has a copy fail because an unknown file has its path. The rule ends, and a check may quarantine that file.
func (s *scene) meetUnknownFile() outcome {
	f, _ := s.uploadWithRule(s.to)
	place, unknown := s.from.place(f.scope, f.name), s.newData("dark")
	s.create("a user", place, unknown)
	if s.endRuleWith(s.protect(bob, f.did(), 0, s.from)); s.oneIn(2) {
		s.runFullMover()
		s.checkGivenStorage(s.from)
	}
	return outcome{place, unknown, unknown, false}
}

// editMovedFile edits the old copy of a moved file. Nobody has called the edit bad, so it is a file of its own.
func (s *scene) editMovedFile() outcome {
	s.from, s.to = s.homes[0], s.homes[1] // at a hashed path, an edit is damage
	moved := s.move()
	edit := "edit" + moved.data[4:]
	s.note("bob edits %s: it is now %q", moved.place, edit)
	s.write(moved.place, edit, time.Now())
	return outcome{moved.place, edit, edit, false}
}

// reuseName deletes a file, and gives its name to another one. If the first was repaired, root empties only its intact copy.
func (s *scene) reuseName() outcome {
	f, id := s.uploadWithRule(s.from)
	place, last := s.from.place(f.scope, f.name), f.data
	if s.oneIn(2) {
		cached := s.protect(bob, f.did(), time.Hour, s.cache)
		last = s.rotAndRepair(f, place)
		s.endRuleWith(cached)
	}
	s.endRuleWith(id)
	s.runFullMover()
	for _, entry := range s.listTrash(root, client.TrashQuery{Scope: f.scope, Name: f.name}) {
		if last != f.data && s.onDisks[path.Join(s.from.folder, entry.TrashPath)] == f.data {
			s.emptyEntry(&entry)
		}
	}
	s.runFullMover()
	s.uploadWithRule(s.to)
	return outcome{place: place, data: last}
}

// forgetFreedFile restores a catalogue that is older than a freed file, whose only copy is then dark.
func (s *scene) forgetFreedFile() outcome {
	s.backUp()
	data, _ := s.catalogue()
	s.succeed("free", s.onDisk(s.original("day")), "--yes")
	s.restoreBackup()
	s.checkGivenStorage(s.from)
	return outcome{s.copyOf("day"), data, data, false}
}

// forgetMove restores a catalogue that is older than a move. It lists a copy that is gone, and not the one that exists.
func (s *scene) forgetMove() outcome {
	f, id := s.uploadWithRule(s.to)
	s.backUp()
	s.moveRuleTo(id, s.from)
	s.runFullMover()
	s.skip(25 * time.Hour)
	s.runFullMover()
	s.restoreBackup()
	s.checkGivenStorage(s.from)
	return outcome{s.from.place(f.scope, f.name), f.data, f.data, false}
}

// forgetReplacement restores a catalogue that is older than a replacement. The application repeats its request, as the manual says.
func (s *scene) forgetReplacement() outcome {
	o, app := s.newReplaceable()
	first := o.data
	s.backUp()
	app.overwrite(o, s.to, false)
	s.loadBackup()
	s.verifyAll()
	again := o.told
	again.Replace, again.IfVersion = true, app.listed(o).Versions[s.to.name]
	s.require(ann, "POST /replicas", object{"rse": s.to.name, "files": []client.NewFile{again}}, nil)
	s.resumeDeletions()
	return outcome{s.from.place(scopeOf(ann), o.name), first, o.data, true}
}

// name is the name of the scene's file, or of its subfolder of lab.
func (s *scene) name() string { return fmt.Sprint("s", s.step) }

func (s *scene) folder() string { return "lab/" + s.name() }

func (s *scene) dataset() string { return "lab:set" + s.name() }

// original returns the place of the catalogued file, and copyOf that of its copy, while its subfolder has a given name.
func (s *scene) original(subfolder string) string { return s.folder() + "/" + subfolder + "/f" }

func (s *scene) copyOf(subfolder string) string {
	return s.from.place("lab", s.name()+"/"+subfolder+"/f")
}
