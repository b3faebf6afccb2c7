package custody

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// diskActions change which disk is at which path.
var diskActions = []action{
	{2, (*run).unmount},
	{2, (*run).swapDisks},
	{2, (*run).loseDisk},
	{1, (*run).addSecondMount},
	{3, (*run).loseNewCopy},
}

// markerPath is the path of a marker below the folder of its RSE.
const markerPath = trashFolder + "/marker"

// removableDisks returns the disks that are in their places, and have no second mount.
func (r *run) removableDisks() []*disk {
	return those(r.disks, func(d *disk) bool { return !d.away && !d.dead && !d.mirrored })
}

// unmount takes a disk away. It leaves an empty mount point, or no folder at all.
func (r *run) unmount() {
	d, mountPoint := pick(r, r.removableDisks()...), r.oneIn(2)
	if d == nil {
		return
	}
	r.scan()
	r.takeAway(d)
	if mountPoint {
		r.note("    its mount point stays")
		r.must(os.Mkdir(r.onDisk(d.name), 0o755))
	}
	r.onDisks = r.readDisks()
}

func (r *run) takeAway(d *disk) {
	r.note("the disk %s is unmounted", d.name)
	r.count("storage: disks unmounted", 1)
	r.must(os.Rename(r.onDisk(d.name), r.onDisk(d.name+".away")))
	d.away, d.guarded = true, map[*rse]bool{}
	for _, e := range r.homes {
		d.guarded[e] = r.markers[e.name].Marker != ""
	}
}

// swapDisks mounts one disk at the path of another. The two change places, or the first one is then mounted twice.
// Only markers tell such disks apart, so both must have one.
func (r *run) swapDisks() {
	r.finishMovers()
	r.noteMarkers()
	one, other := r.disks[1], r.disks[2]
	if r.oneIn(2) {
		one, other = other, one
	}
	for _, e := range those(r.rses, func(e *rse) bool { return e.disk == one || e.disk == other }) {
		if !canMount || r.markers[e.name].Marker == "" || !slices.Contains(r.removableDisks(), e.disk) {
			return
		}
	}
	r.scan()
	r.takeAway(one)
	if r.oneIn(2) {
		r.note("the disk %s is mounted a second time, in its place", other.name)
		r.count("storage: disks mounted in the place of another too", 1)
		r.bind(r.onDisk(other.name), r.onDisk(one.name))
		other.mirrored, one.guest = true, other
	} else {
		r.takeAway(other)
		r.note("each is mounted in the place of the other")
		r.count("storage: disks swapped", 1)
		r.bind(r.onDisk(other.name+".away"), r.onDisk(one.name))
		r.bind(r.onDisk(one.name+".away"), r.onDisk(other.name))
	}
	r.onDisks = r.readDisks()
}

// addSecondMount has root add a second mount of an RSE's folder, or of a subfolder, as a new location.
func (r *run) addSecondMount() {
	e := pick(r, those(r.homes, func(e *rse) bool { return !e.disk.web && !e.disk.away && !e.disk.dead })...)
	if e == nil || !canMount {
		return
	}
	folder, view := r.onDisk(e.folder+pick(r, "", "/user")), filepath.Join(filepath.Dir(r.base), "view")
	if _, err := os.Stat(folder); err != nil {
		return
	}
	r.bind(folder, view)
	protocol, err := locations.FolderProtocol(view)
	r.must(err)
	err = locations.Add(r.t.Context(), r.clients[root], "VIEW_DISK", protocol, func(string) {})
	r.note("root adds a second mount of %s as an RSE: %v", folder, err)
	if err == nil {
		r.fail("identity", "a second mount of %s has become an RSE", folder)
	}
	r.count("root: second mounts refused", 1)
	r.must(r.unbind(view))
}

// loseDisk destroys a disk for good.
func (r *run) loseDisk() {
	if d := pick(r, r.removableDisks()...); d != nil {
		r.destroy(d, pick(r, noFolder, emptyDisk, erringDisk))
	}
}

// loss says what is left after a copy was lost.
type loss string

const (
	otherFiles loss = "the other files"
	noFolder   loss = "no folder"
	emptyDisk  loss = "an empty disk"
	erringDisk loss = "a disk that returns errors"
)

// makeErring lets every access below the RSEs of a disk fail. A link to itself does that without a mount.
func (r *run) makeErring(d *disk) {
	d.erring = true
	for _, e := range those(r.rses, func(e *rse) bool { return e.disk == d }) {
		r.must(os.MkdirAll(r.onDisk(e.folder), 0o755))
		for _, name := range []string{trashFolder, "user"} {
			if err := os.Symlink(name, r.onDisk(e.folder+"/"+name)); !os.IsExist(err) {
				r.must(err)
			}
		}
	}
}

func (r *run) destroy(d *disk, left loss) {
	r.skip(time.Second) // movers and uploads end
	r.scan()
	r.noteMarkers()
	r.note("the disk %s dies, and leaves %s", d.name, left)
	r.count("storage: disks lost", 1)
	before := r.takeStock()
	r.must(os.RemoveAll(r.onDisk(d.name)))
	d.dead = true
	if left == erringDisk && !r.ignoresCase { // exFAT has no links
		r.makeErring(d)
	} else if left != noFolder {
		r.must(os.Mkdir(r.onDisk(d.name), 0o755))
	}
	r.onDisks = r.readDisks()
	r.acceptDamage(before)
	for _, f := range r.files {
		for _, e := range those(r.homes, func(e *rse) bool { return e.disk == d && r.markers[e.name].Marker != "" }) {
			if a := f.alibis[e.place(f.scope, f.name)]; a != nil {
				a.until = time.Now().Add(25 * time.Hour)
			}
		}
	}
}

// loseNewCopy has an owner move a file to another RSE. The new copy is lost before or after the old ones are deleted, and then
// their time in the trash passes. Single steps would rarely add up to this, the case in which a purge must keep a file.
func (r *run) loseNewCopy() {
	f, e := r.pickFile(those(r.wanted(), r.isPlain)), pick(r, r.targets...)
	if f == nil || r.isUploading(f) || !slices.Contains(r.removableDisks(), e.disk) {
		return
	}
	r.moveAndLose(f, e, mishap{
		early: r.oneIn(2), left: pick(r, otherFiles, otherFiles, noFolder, emptyDisk, erringDisk), confined: r.oneIn(2),
		notice: pick(r, nil, (*run).checkCopy, (*run).verifyCopy, (*run).reportCopy),
	})
}

// mishap says how the new copy of a file is lost, and what happens then.
type mishap struct {
	// early is set if the loss precedes the deletion of the old copies.
	early bool
	left  loss
	// notice, if set, is a command that root runs after the loss.
	notice func(*run, copyAt)
	// confined is set if each later mover reaches only one disk.
	confined bool
}

// moveAndLose is loseNewCopy for a given file and RSE.
func (r *run) moveAndLose(f *file, e *rse, m mishap) {
	old, place := those(r.rules, func(u *rule) bool { return u.file == f }), e.place(f.scope, f.name)
	r.addRuleFor(&rule{account: f.owner, file: f, rses: []*rse{e}, copies: 1})
	if r.runFullMover(); !slices.Contains(r.listed(f), place) || r.onDisks[place] != f.data {
		return
	}
	r.count("storage: new copies lost", 1)
	for _, u := range those(old, func(u *rule) bool { return !slices.Equal(u.rses, []*rse{e}) }) {
		r.endGivenRule(u)
	}
	r.wait()
	for _, other := range those(r.homes, func(other *rse) bool { return other != e && f.pins[other] }) {
		r.orderDeletion(f, other)
	}
	if !m.early {
		r.runFullMover()
	}
	if m.left != otherFiles {
		r.destroy(e.disk, m.left)
	} else if r.onDisks[place] == f.data {
		r.removeCopy(f, place)
	}
	if m.notice != nil {
		m.notice(r, copyAt{f, e})
	}
	r.runPurgingMovers(m.confined)
	for range 1 + r.disks[0].trashDays/4 {
		r.skip(4 * day)
	}
	if m.confined { // the first round only sees the markers
		r.runPurgingMovers(true)
		r.skip(15 * time.Minute)
	}
	r.runPurgingMovers(m.confined)
}

// runPurgingMovers runs one mover for all disks or, if confined is set, one for each disk.
func (r *run) runPurgingMovers(confined bool) {
	if !confined {
		r.runFullMover()
		return
	}
	for _, d := range r.disks {
		cfg := mover.Config{Delete: true, Greedy: true}
		r.confine(&cfg, those(r.rses, func(e *rse) bool { return e.disk == d })[0])
		r.startMover(cfg)
		r.finishMovers()
	}
}

// endDiskFaults ends the faults of all disks.
func (r *run) endDiskFaults() {
	for _, d := range those(r.disks, func(d *disk) bool { return d.failing > 0 }) {
		r.note("the server of %s works again", d.name)
		d.failing = 0
	}
	absent := those(r.disks, func(d *disk) bool { return d.away || d.dead })
	if len(absent) == 0 {
		return
	}
	r.finishMovers()
	r.scan()
	for _, d := range those(absent, func(d *disk) bool { return r.binds[r.onDisk(d.name)] }) {
		r.must(r.unbind(r.onDisk(d.name)))
		if d.guest != nil {
			d.guest.mirrored, d.guest = false, nil
		}
	}
	for _, d := range absent {
		if d.erring {
			r.must(os.RemoveAll(r.onDisk(d.name)))
		}
		if d.away {
			r.mountAgain(d)
		}
		for _, e := range those(r.rses, func(e *rse) bool { return e.disk == d }) {
			r.must(os.MkdirAll(r.onDisk(e.folder), 0o755))
		}
		d.dead, d.erring = false, false
	}
	r.markAgain()
}

// mountAgain brings a disk back, which hides the files in its mount point. If a marker has guarded the mount point, the
// catalogue must rely on none of them.
func (r *run) mountAgain(d *disk) {
	r.note("the disk %s is mounted again", d.name)
	before := r.takeStock()
	r.must(os.RemoveAll(r.onDisk(d.name)))
	r.must(os.Rename(r.onDisk(d.name+".away"), r.onDisk(d.name)))
	d.away, r.onDisks = false, r.readDisks()
	for _, c := range r.takeStock().missing {
		if d.guarded[c.rse] && !slices.Contains(before.missing, c) {
			r.fail("identity", "the replica of %s at %s was written into the mount point", c.file, c.rse.name)
		}
	}
	// Without a marker, a deletion or a purge may have found nothing, and has left a dark file.
	for _, e := range those(r.homes, func(e *rse) bool { return e.disk == d && !d.guarded[e] }) {
		for f, places := range before.holders {
			f.troubled = f.troubled || slices.ContainsFunc(places, func(place string) bool { return origin(place) == e.place(f.scope, f.name) })
		}
	}
	before.dark = those(before.dark, func(c copyAt) bool { return c.rse.disk != d || d.guarded[c.rse] })
	r.acceptDamage(before)
}

// markAgain has root declare each folder that lacks the recorded marker to be the storage of its RSE.
func (r *run) markAgain() {
	r.noteMarkers()
	for _, e := range r.rses {
		if !strings.HasPrefix(r.onDisks[e.folder+"/"+markerPath], r.markers[e.name].Marker) {
			for _, f := range r.files {
				delete(f.edits, e.place(f.scope, f.name)) // root gives up the files of another size
			}
			// A deleted file is declared lost if its last replica is listed here. The trash then keeps it, as the manual says.
			for _, f := range those(r.files, func(f *file) bool { return f.givenUp && len(r.copies(f.data)) == 0 }) {
				f.troubled = f.troubled || r.states(f)[e.place(f.scope, f.name)] == "AVAILABLE"
			}
			marking := locations.Marking{RSE: e.name, DeclareLost: true}
			marking.Servers.Web.HTTP = &http.Client{Transport: operator{r}}
			r.must(marking.Mark(r.t.Context(), r.clients[root], func(text string) { r.note("root: %s", text) }))
			r.onDisks = r.readDisks()
		}
	}
}

// createTopFolders has root confirm that the disks without a marker are mounted, as the movers' error asks for an empty one.
func (r *run) createTopFolders() {
	r.noteMarkers()
	for _, e := range those(r.rses, func(e *rse) bool { return r.markers[e.name].Marker == "" }) {
		r.must(os.MkdirAll(r.onDisk(e.folder+"/user"), 0o755))
	}
}

// noteMarkers reads which RSEs have a marker. No mover may be running, so that all later movers know these markers.
func (r *run) noteMarkers() {
	all, err := r.clients[root].MarkedStorages(r.t.Context())
	r.must(err)
	r.markers = map[string]client.MarkedStorage{}
	for _, s := range all {
		r.markers[s.RSE] = s
	}
}
