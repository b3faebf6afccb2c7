package custody

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// upkeep is a run in which two teams replace their outputs, while root checks the storage, restores files and frees originals.
// An ordinary account abandons and deletes datasets. No RSE has the attribute keep_last_copies.
type upkeep struct {
	rewriter
	out, backup, archive *rse
	results              []*result
	originals            []*original
	inputs               []input
	// unknown has the places of the stored files that neither a replica nor a trash entry has.
	unknown map[string]bool
	// earlier has the time from which a place of the RSE out has held an outdated copy.
	earlier map[string]time.Time
	// expiries has the time by which each content of a deleted file must have left the disks.
	expiries map[string]time.Time
	// killed is set once a mover may have left a copy that it has not reported.
	killed bool
}

// result is the file that a team replaces.
type result struct {
	team string
	// present is what the team has written last, or what root has rolled back to. place is its stored file at the RSE out.
	present version
	place   string
	written []version
	// datasets counts the datasets that the file has been put into. Only the last one exists.
	datasets int
	hasCopy  bool
}

// version is a content with the metadata that came with it. Contents repeat, but the number of the write does not.
type version struct{ data, write string }

const resultName = "out/table.csv"

func (f *result) String() string { return f.team + ":" + resultName }

func (f *result) dataset() string { return fmt.Sprint("outputs", f.datasets) }

// upkeepSteps is the number of steps in a seed of TestUpkeep.
const upkeepSteps = 22

func TestUpkeep(t *testing.T) {
	start, runs, released := newCommandTemplate(t), cmp.Or(*runsFlag, 2), programOfLastRelease(t)
	total := playSeeds(t, start, runs, func(r *run) {
		u := &upkeep{
			rewriter: rewriter{pipeline: pipeline{run: r}}, unknown: map[string]bool{}, earlier: map[string]time.Time{}, expiries: map[string]time.Time{},
		}
		if r.seed%3 == 1 {
			u.released = released
		}
		u.play()
	})
	for _, what := range []string{
		"upkeep: checks beside outdated copies", "upkeep: restores by name", "upkeep: attempts to free",
		"upkeep: rollbacks beside a mover", "upkeep: killed rollbacks", "upkeep: uploads beside a deletion",
		"upkeep: rollbacks of an overwrite", "upkeep: files that have outlived their rules",
		"upkeep: rotten copies", "upkeep: abandoned datasets", "upkeep: deleted files that have left the disks",
	} {
		if !t.Failed() {
			require.GreaterOrEqual(t, total[what], runs, what)
		}
	}
}

func (u *upkeep) play() {
	u.buildSite()
	deleteAndRestore, rollBack, killRollback := u.thenEndRules(u.deleteAndRestore), u.thenEndRules(u.rollBack), u.thenEndRules(u.killRollback)
	actions := []func(*result){
		u.replace, u.replace, u.replace, u.replace, u.toggleCopy, u.toggleCopy, u.moveFiles, u.moveFiles, u.passDays,
		u.checkStorage, deleteAndRestore, deleteAndRestore, rollBack, u.freeOriginal, u.endForeignDataset,
		killRollback, u.putBesideDeletion, u.abandonBatch, u.abandonBatch, u.deleteOwnDataset, u.rotResult,
	}
	// Every seed has each of the commands, at a random step.
	plan := []func(*result){
		u.checkStorage, deleteAndRestore, rollBack, u.freeOriginal, u.thenEndRules(u.rollBackBesideMovers), killRollback,
		u.putBesideDeletion, u.rollBackOverwrite, u.moveBatch, u.abandonBatch, u.deleteOwnDataset, u.deleteAsRoot,
	}
	for len(plan) < upkeepSteps {
		plan = append(plan, pick(u.run, actions...))
	}
	u.rand.Shuffle(len(plan), func(i, j int) { plan[i], plan[j] = plan[j], plan[i] })
	for step, act := range plan {
		if u.omit[step] {
			continue
		}
		u.begin(step)
		act(pick(u.run, u.results...))
		u.advance(u.rand.IntN(12))
		u.checkDisks()
	}
	u.finish()
}

// finish checks that the files stay available while the trash expires. Then one team's file is deleted, and all rules end.
func (u *upkeep) finish() {
	u.begin(steps)
	for _, f := range u.results {
		u.endForeignDataset(f)
		u.endRules(f)
	}
	for range 2 {
		u.passDays(nil)
		u.checkDisks()
	}

	u.deleteForGood(pick(u.run, u.results...))
	u.endAllRules()
	u.playLastPhase()
	u.checkExpiries()
}

func (u *upkeep) buildSite() {
	u.trash = true
	u.addTeamAccounts()
	u.addHome(&disk{name: "a", web: u.seed%2 == 0, trashDays: 7}, "")
	u.addHome(&disk{name: "b", web: u.oneIn(2), trashDays: 7}, "identity")
	u.out, u.backup = u.homes[0], u.homes[1]
	for _, team := range []string{optics, genomes} {
		u.must(u.clients[root].SetRSEAttribute(u.t.Context(), u.out.name, "application_folder."+team, team))
	}
	for _, e := range u.homes {
		u.must(u.clients[root].SetRSEAttribute(u.t.Context(), e.name, "application_accounts", optics+","+genomes))
	}

	u.addHome(&disk{name: "c", trashDays: 7}, "hash")
	u.archive = u.homes[2]
	if u.oneIn(2) {
		u.makeShortOfSpace(u.archive)
	}

	u.scan()
	for _, team := range []string{optics, genomes} {
		f := &result{team: team}
		u.results = append(u.results, f)
		u.put(f, u.newData("out"))
	}
}

// makeShortOfSpace leaves an RSE room for one byte.
func (u *upkeep) makeShortOfSpace(e *rse) {
	u.crowded[e] = true
	u.must(u.clients[root].SetRSELimit(u.t.Context(), e.name, "MaxSpaceAvailable", 1<<20))
	u.must(u.clients[root].SetRSELimit(u.t.Context(), e.name, "MinFreeSpace", 1<<20-1))
}

// command runs dapple as an account, while the running movers work between its requests.
func (u *upkeep) command(account string, args ...string) (said string, ok bool) {
	return u.commandWith(u.letMoversWork, account, args...)
}

// commandWith runs dapple as an account, and calls meanwhile before it delivers each response.
func (u *upkeep) commandWith(meanwhile func(call), account string, args ...string) (said string, ok bool) {
	u.observe()
	u.scan()

	user := account
	if otherTeam(account) != "" { // the teams log in with root's identity
		user = root
	}
	cmd := u.newCommand(user, append(args, "--account", account)...)
	said = u.serveProgramWith(cmd, meanwhile)
	code := cmd.ProcessState.ExitCode()
	u.note("%s: dapple %s -> %d %.1500s", account, strings.Join(args, " "), code, said)
	if code < 0 || code == 2 || strings.Contains(said, "panic:") {
		u.fail("harness", "dapple %s has not worked: %s", args[0], said)
	}
	u.observe()
	u.scan()
	return said, code == 0
}

func (u *upkeep) mustSend(account, route string, body any, args ...string) {
	if !u.send(account, route, body, nil, args...) {
		u.fail("harness", "%s is refused", route)
	}
}

func (u *upkeep) replace(f *result) {
	if u.oneIn(2) {
		u.startMover(u.duties())
	}
	u.put(f, pick(u.run, u.newData("out"), u.newData("out"), pick(u.run, f.written...).data))
}

func (u *upkeep) duties() mover.Config {
	cfg := u.pipeline.duties()
	cfg.Quarantined, cfg.Folders = time.Second, []string{filepath.Dir(u.base)}
	return cfg
}

// put has a team write its file.
func (u *upkeep) put(f *result, data string) {
	source, began, next := filepath.Join(u.bridge.home, "source"), time.Now(), version{data, fmt.Sprint("w", len(f.written))}
	u.must(os.WriteFile(source, []byte(data), 0o644))
	u.observe()
	u.scan()
	replicas := u.placesOf(f)
	u.overwritten, u.unregistered = f.present.data, data
	if said, ok := u.command(f.team, "put", source, f.team+":"+f.dataset(), "--name", resultName, "--replace", "--rse", u.out.name, "--meta", "write="+next.write); !ok {
		u.fail("harness", "put --replace of %s fails: %s", f, said)
	}
	if len(replicas) > 0 && f.present.data != data {
		u.count("replaced", 1)
		if f.place != "" {
			u.earlier[f.place] = began
		}
		for _, place := range u.copies(f.present.data) {
			// A copy that has stayed outdated keeps its time, even if its content was written and replaced again.
			if u.outdated[place].IsZero() || place == replicas[u.backup] {
				u.outdated[place] = began
			}
		}
		u.supersede(f.present.data, data)
	}
	delete(u.successors, data) // it may have been an earlier content
	f.present, f.written, u.unregistered = next, append(f.written, next), ""
	f.place = u.placesOf(f)[u.out]
}

// placesOf returns the places at which the catalogue says that a file is available.
func (u *upkeep) placesOf(f *result) map[*rse]string {
	places, query := map[*rse]string{}, client.ReplicaQuery{DIDs: []client.DIDName{{Scope: f.team, Name: resultName}}}
	for file := range u.clients[root].ListReplicas(u.t.Context(), query) { // an unknown file has no states
		for _, e := range those(u.homes, func(e *rse) bool { return file.States[e.name] == "AVAILABLE" }) {
			_, below, _ := strings.Cut(file.RSEs[e.name][0], "/"+e.folder+"/")
			places[e] = path.Join(e.folder, below)
		}
	}
	return places
}

// versionOf returns the content that a reader of a file gets from the disks, and the file's metadata. It returns the zero
// value for a file without an available replica.
func (u *upkeep) versionOf(f *result) (found version) {
	u.observe()
	u.scan()
	for e, place := range u.placesOf(f) {
		if found.data != "" && found.data != u.onDisks[place] || u.onDisks[place] == "" {
			u.fail("content", "%s is available at %s with %q, and elsewhere with %q", f, e.name, u.onDisks[place], found.data)
		}
		meta, err := u.clients[root].AllMetadata(u.t.Context(), client.DIDName{Scope: f.team, Name: resultName})
		u.must(err)
		found = version{u.onDisks[place], fmt.Sprint(meta["write"])}
	}
	return found
}

// checkDisks fails the run unless each file has its present version, each outdated copy lies at its path until it is due,
// each input is stored, and each original or a copy of it exists.
func (u *upkeep) checkDisks() {
	for _, f := range u.results {
		if found := u.versionOf(f); found != f.present {
			u.fail("content", "%s has %v instead of %v", f, found, f.present)
		}
	}
	u.checkInputs()
	for place, since := range u.earlier {
		if u.onDisks[place] == "" && time.Since(since) < 7*day {
			u.fail("dark", "the outdated copy %s has left its path before it was due", place)
		}
	}
	for _, o := range u.originals {
		if _, err := os.Stat(o.path); err != nil && len(u.copies(o.data)) == 0 {
			u.fail("loss", "%s was freed, and has no copy outside the trash, although its team has not given it up", o.path)
		}
	}
}

// toggleCopy has a team add a rule for a second copy, or end that rule.
func (u *upkeep) toggleCopy(f *result) {
	if f.hasCopy = !f.hasCopy; f.hasCopy {
		u.keep(f.team, f.team, f.dataset())
	} else {
		for rule, err := range u.clients[root].RulesOf(u.t.Context(), client.DIDName{Scope: f.team, Name: f.dataset()}) {
			if u.must(err); rule.RSEExpression == u.backup.name {
				u.mustSend(f.team, "PUT /rules/{}", object{"options": object{"lifetime": 0}}, rule.ID)
			}
		}
	}
	u.wait()
	u.startMover(u.duties())
	u.advance(pick(u.run, 10, 1000, 1000))
}

func (u *upkeep) keep(account, scope, dataset string) { u.keepAt(u.backup, account, scope, dataset) }

func (u *upkeep) keepAt(e *rse, account, scope, dataset string) {
	u.mustSend(account, "POST /rules", object{"dids": []object{{"scope": scope, "name": dataset}}, "copies": 1, "rse_expression": e.name, "account": account})
}

func (u *upkeep) moveFiles(*result) {
	if u.released != "" && u.oneIn(2) {
		u.runMoverOfRelease()
		return
	}
	u.startMover(u.duties())
	if u.oneIn(3) {
		u.killed = true
		u.killMover()
	}
}

// moveAll lets the leases of killed movers end, and has movers do all that is due.
func (u *upkeep) moveAll() {
	if u.finishMovers(); u.killed {
		u.skip(time.Hour)
	}
	if u.wait(); u.released != "" && u.oneIn(2) {
		u.runMoverOfRelease()
	}
	u.startGreedyMover()
	u.finishMovers()
	u.scan()
}

func (u *upkeep) passDays(*result) {
	u.skip(4 * day)
	u.moveAll()
	u.checkExpiries()
}

// checkStorage has root check an RSE beside outdated copies, and quarantine its dark files. Root also quarantines an
// outdated copy, as the check of 0.9.0 did.
func (u *upkeep) checkStorage(f *result) {
	outdated := f.place
	u.put(f, u.newData("out"))
	e, lists := pick(u.run, u.out, u.out, u.backup), filepath.Join(u.bridge.home, "check")
	planted := path.Join(e.folder, f.team, fmt.Sprint("dark", u.step))
	u.finishMovers()
	u.scan()
	u.unknown[planted] = u.create("somebody", planted, u.newData("dark"))

	// A listing has no times, which the command's real clock would take for those of new files.
	listed := []string{}
	for place := range u.onDisks {
		if below, found := strings.CutPrefix(place, e.folder+"/"); found {
			listed = append(listed, cmp.Or(strings.TrimPrefix(u.spellings[place], e.folder+"/"), below))
		}
	}
	u.must(os.WriteFile(lists+".listing", []byte(strings.Join(listed, "\n")+"\n"), 0o644))
	u.command(root, "dump", "--rse", e.name, lists+".tsv")
	said, ok := u.command(root, "check", "--rse", e.name, "--storage", e.url, "--storage-dump", lists+".listing", "--before-dump", lists+".tsv",
		"--after-dump", lists+".tsv", "--quarantine-dark", "--max-dark", "1000", "--output", lists, "--no-fail-on-findings")
	dark, err := os.ReadFile(lists + ".dark")
	if !ok || err != nil || !strings.Contains(string(dark), path.Base(planted)+"\n") {
		u.fail("dark", "check has not found %s: %s", planted, said)
	}
	for _, below := range strings.Fields(string(dark)) {
		if place := path.Join(e.folder, below); !u.unknown[place] && (e == u.out || !u.killed) {
			u.fail("dark", "check calls %s (%q) dark", place, u.onDisks[place])
		}
	}
	u.count("upkeep: checks beside outdated copies", 1)

	u.must(u.clients[root].Quarantine(u.t.Context(), u.out.name, []string{strings.TrimPrefix(outdated, u.out.folder+"/")}))
	if u.moveAll(); u.onDisks[planted] != "" {
		u.fail("dark", "the quarantine has left %s", planted)
	}
}

// deleteAndRestore deletes a file with its dataset, and restores it by name, or writes a new file with that name.
func (u *upkeep) deleteAndRestore(f *result) {
	for u.oneIn(4) {
		u.deleteResult(f, false)
		f.datasets++
		u.put(f, pick(u.run, f.present.data, u.newData("out")))
	}
	// After a replacement, the trash shows that its other entries are earlier ones, even if the present content gets no entry.
	unregisters := u.oneIn(3)
	if unregisters {
		u.put(f, u.newData("out"))
	}
	u.deleteResult(f, unregisters)
	everywhere := [][]string{{"trash", "restore", f.String()}, {"trash", "restore", f.team + ":out/*"}, {"did", "restore", f.team + ":" + f.dataset()}}
	args, narrowed := pick(u.run, everywhere...), u.oneIn(4)
	if narrowed {
		args = append(everywhere[0], "--rse", u.backup.name)
	}
	account := pick(u.run, root, f.team)
	if args[0] == "did" { // a team may not read the history of a dataset
		account = root
	}
	_, ok := u.command(account, args...)
	if !ok && args[0] == "did" { // the command refuses a partial restore, which must not bring back earlier content either
		u.command(account, append(args, "--allow-partial")...)
	}
	u.moveAll()
	u.count("upkeep: restores by name", 1)
	switch found := u.versionOf(f); {
	case found == f.present && !unregisters:
		u.count("upkeep: files restored", 1)
	case found != version{}:
		u.fail("restore", "%s has come back with %v, and was deleted with %v", f, found, f.present)
	case !unregisters && !narrowed:
		u.fail("restore", "%s has not come back", f)
	case ok && !narrowed:
		u.fail("restore", "%s has not come back, and the command has not said so", f)
	}
	if args[0] == "trash" {
		f.datasets++
	}
	u.put(f, f.present.data) // the file gets a dataset and a rule again
}

// deleteResult deletes the dataset of a file. Root then has movers delete the file, or only takes its replicas out of the catalogue.
func (u *upkeep) deleteResult(f *result, unregisters bool) {
	if !unregisters {
		u.moveAll()
	}
	u.finishMovers()
	u.mustSend(f.team, "POST /dids/{}/{}/meta/lifetime", object{"value": 0}, f.team, f.dataset())
	u.wait()
	u.wait()
	for _, e := range u.homes {
		file := object{"scope": f.team, "name": resultName, "rse": e.name}
		switch place := u.placesOf(f)[e]; {
		case place == "":
		case unregisters && e == u.out:
			u.unknown[place] = true
			u.mustSend(root, "DELETE /replicas", object{"rse": e.name, "files": []object{{"scope": f.team, "name": resultName}}})
		case unregisters: // its file would block later copies
			u.mustSend(root, "DELETE /replicas", object{"rse": e.name, "files": []object{{"scope": f.team, "name": resultName}}})
			u.removeStored(place)
		default:
			u.mustSend(root, "POST /replicas/tombstone", object{"replicas": []object{file}})
		}
	}
	if u.moveAll(); len(u.placesOf(f)) > 0 {
		u.fail("deletion", "%s still has the replicas %v", f, u.placesOf(f))
	}
	f.place, f.hasCopy = "", false
}

func (u *upkeep) removeStored(place string) {
	u.must(os.Remove(u.onDisk(place)))
	u.dropCache()
	delete(u.onDisks, place)
}

// rollBack has root undo a replacement. In some runs, the earlier content has left the disks, and the file must stay as it is.
func (u *upkeep) rollBack(f *result) {
	before, outdated := f.present, f.place
	u.put(f, u.newData("out"))
	u.moveAll()
	want, lost := before, u.oneIn(2)
	if lost {
		want = f.present
		for _, place := range those(u.holders(before.data), func(place string) bool { return place == outdated || u.diskOf(place) == u.backup.disk }) {
			u.removeStored(place)
		}
	}
	said, ok := u.command(root, "trash", "restore", "--replace", f.String())
	if found := u.versionOf(f); found != want || ok && lost {
		u.fail("restore", "after a rollback, %s has %v instead of %v: %s", f, found, want, said)
	}
	u.count(fmt.Sprint("upkeep: rollbacks, earlier content lost: ", lost), 1)
	u.noteRollback(f, want, outdated)
}

// original is a team's file in a catalogued folder. Root's rule on a dataset of the other team keeps a copy.
type original struct {
	team, path, data string
	// foreign is that dataset, until the other team deletes it.
	foreign string
}

// freeOriginal has root catalogue a file of a team, and try to free it. That must work if a dataset of its own team keeps a copy.
func (u *upkeep) freeOriginal(f *result) {
	u.moveAll()
	name, other := fmt.Sprint("raw", u.step), otherTeam(f.team)
	folder := filepath.Join(filepath.Dir(u.base), name)
	o := &original{team: f.team, path: filepath.Join(folder, name+".dat"), data: u.newData("file"), foreign: "inputs-" + name}
	u.must(os.Mkdir(folder, 0o755))
	u.must(os.WriteFile(o.path, []byte(o.data), 0o644))
	u.must(os.Chtimes(o.path, time.Time{}, time.Unix(1, 0)))
	if said, ok := u.command(root, "add", folder, f.team+":"+name); !ok {
		u.fail("harness", "%s is not catalogued: %s", folder, said)
	}
	u.originals, u.catalogued = append(u.originals, o), append(u.catalogued, o.path)
	child := object{"scope": f.team, "name": name + ".dat"}
	kind := pick(u.run, "DATASET", "CONTAINER")
	if kind == "CONTAINER" {
		child["name"] = name
	}
	u.mustSend(pick(u.run, root, other), "POST /dids/{}/{}", object{"type": kind}, other, o.foreign)
	u.mustSend(root, "POST /dids/{}/{}/dids", object{"dids": []object{child}}, other, o.foreign)
	u.keep(root, other, o.foreign)
	safe := u.oneIn(2)
	if safe {
		u.keep(root, f.team, name)
	}
	u.wait()
	u.startMover(u.duties()) // the mover of the last release lacks the folder
	u.finishMovers()
	if u.oneIn(2) {
		u.replace(f)
	}
	said, freed := u.command(root, "free", o.path, "--yes")
	if _, err := os.Stat(o.path); safe && (!freed || err == nil) {
		u.fail("deletion", "%s is not freed, although a dataset of its team keeps a copy: %s", o.path, said)
	}
	u.count("upkeep: attempts to free", 1)
	u.count(fmt.Sprint("upkeep: freed: ", freed), 1)
}

// endForeignDataset has the other team delete its collections that hold originals of a team.
func (u *upkeep) endForeignDataset(f *result) {
	for _, o := range u.originals {
		if o.team == f.team && o.foreign != "" {
			u.mustSend(otherTeam(f.team), "POST /dids/{}/{}/meta/lifetime", object{"value": 0}, otherTeam(f.team), o.foreign)
			o.foreign = ""
		}
	}
	u.moveAll()
}
