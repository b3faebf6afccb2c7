package custody

import (
	"cmp"
	"crypto/md5"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// disk is a file system of its own: a folder that movers use directly, or through a WebDAV server.
type disk struct {
	name string
	web  bool
	// away is set while the disk is not mounted. Its files are then in the folder NAME.away.
	away bool
	// dead is set from the loss of the disk until root has put a new one in its place.
	dead bool
	// erring is set if the dead disk is still mounted, and returns errors.
	erring bool
	// guarded has, while the disk is away, the RSEs whose markers all movers have checked since.
	guarded map[*rse]bool
	// mirrored is set while the disk has a second mount. guest is the disk whose second mount is in this one's place.
	mirrored bool
	guest    *disk
	// trashDays is the attribute trash_days of its RSEs.
	trashDays  int
	protection protection
	// foldsCase is set if its WebDAV server ignores case.
	foldsCase bool
	// failing makes its WebDAV server fail one of so many requests, 0 for none.
	failing int
}

// protection is the value of keep_last_copies at the RSEs of a disk. A higher one protects more.
type protection int

const (
	scratchSpace protection = iota - 1 // false
	byDefault                          // not set
	untilEmptied                       // true
)

func (p protection) attribute() string {
	return map[protection]string{scratchSpace: "false", untilEmptied: "true"}[p]
}

// keeps reports whether the RSEs of a disk keep last copies.
func (d *disk) keeps() bool { return d.protection != scratchSpace }

// rse is an RSE as the test has configured it.
type rse struct {
	name   string
	disk   *disk
	folder string // below the folder of all disks
	// algorithm is hash or identity, and "" if the RSE is not deterministic.
	algorithm string
	url       string // of the folder, as in a PFN
}

const mirrorRSE = "MIRROR_DISK"

// site has the disks and RSEs of a run:
//
//	site/        SITE_SCRATCHDISK, not deterministic, which contains the next two
//	site/a/      A_DISK
//	site/lab/    LAB_DISK, not deterministic
//	b/           B_DISK, and in some runs TWIN_SCRATCHDISK
//	c/           C_SCRATCHDISK
//
// In some runs, MIRROR_DISK has a second mount of b as its folder.
type site struct {
	base  string
	disks []*disk
	rses  []*rse
	// homes are the RSEs at which owners keep files, targets those to which rules can copy, and scratch those open to anybody.
	homes, targets, scratch []*rse
	// trash is set if all RSEs keep the default of trash_days.
	trash bool
	// ignoresCase is set if the disks are exFAT. spellings then has the true spelling of the places that have capitals.
	ignoresCase bool
	spellings   map[string]string
	// binds has the paths of the second mounts.
	binds map[string]bool
	// markers has the markers that the catalogue knew when no mover was running, by RSE.
	markers map[string]client.MarkedStorage
	// slashes is set if the name schema is icecube: names begin with a slash, and may contain #.
	slashes bool
}

func (r *run) buildSite() {
	r.trash, r.slashes = r.seed%2 == 0, r.oneIn(3)
	r.note("exFAT: %t", r.ignoresCase)
	for i, name := range []string{"site", "b", "c"} {
		d := &disk{name: name, web: r.oneIn(4) && !r.ignoresCase, trashDays: 7, protection: r.protectionOf(i)}
		if !r.trash {
			d.trashDays = pick(r, 0, 0, 1)
		}
		r.disks = append(r.disks, d)
	}
	algorithm := func() string { return pick(r, "hash", "identity") }
	a := r.addRSE("A_DISK", r.disks[0], "site/a", algorithm(), "")
	b := r.addRSE("B_DISK", r.disks[1], "b", algorithm(), "")
	c := r.addRSE("C_SCRATCHDISK", r.disks[2], "c", algorithm(), "")
	lab := r.addRSE("LAB_DISK", r.disks[0], "site/lab", "", "")
	r.homes, r.targets = []*rse{a, a, b, lab, c}, []*rse{a, b, c}
	r.scratch = []*rse{c, c, r.addRSE("SITE_SCRATCHDISK", r.disks[0], "site", "", "")}
	if r.oneIn(3) {
		r.scratch = append(r.scratch, r.addRSE("TWIN_SCRATCHDISK", b.disk, b.folder, b.algorithm, pick(r, "", "/")))
	}
	if r.oneIn(5) && canMount && !b.disk.web {
		r.addMirror(b)
	}
	if r.slashes {
		r.must(r.clients[root].Call(r.t.Context(), "PUT", []string{"cluster", "settings", "name-schema"}, object{"value": "icecube"}, nil))
	}
	r.scan()
}

// protectionOf returns the protection of one of three disks. The seeds take turns with the usual one. In three of four
// seeds that keep last copies, one disk has another protection.
func (r *run) protectionOf(disk int) protection {
	usual, round := r.usualProtection(), r.seed/(2*protectionSeeds)
	isException := round%4 == uint64(disk)

	switch {
	case usual == scratchSpace || !isException:
		return usual
	case round/4%2 == 0:
		return scratchSpace
	case usual == byDefault:
		return untilEmptied
	default:
		return byDefault
	}
}

func (r *run) usualProtection() protection {
	return [protectionSeeds]protection{untilEmptied, byDefault, scratchSpace}[r.seed%protectionSeeds]
}

// addMirror adds an RSE whose folder is a second mount of another RSE's. The API cannot know that, and 0.3.0 did not look.
func (r *run) addMirror(e *rse) {
	r.count("storage: RSEs on a second mount", 1)
	r.bind(r.onDisk(e.folder), r.onDisk("mirror"))
	mirror := r.addRSE(mirrorRSE, e.disk, "mirror", e.algorithm, "")
	mirror.folder, e.disk.mirrored = e.folder, true
	r.homes, r.targets = append(r.homes, mirror), append(r.targets, mirror)
}

// addRSE adds an RSE at which all accounts have quota. Its prefix begins with extra, which gives one folder several spellings.
func (r *run) addRSE(name string, d *disk, folder, algorithm, extra string) *rse {
	ctx, admin := r.t.Context(), r.clients[root]
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	protocol := client.Protocol{
		Scheme: "file", Hostname: "localhost", Prefix: r.base + extra + "/" + folder + "/", Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
	}
	e := &rse{name: name, disk: d, folder: folder, algorithm: algorithm, url: "file://localhost" + protocol.Prefix}
	if d.web {
		protocol.Scheme, protocol.Hostname, protocol.Port = "dav", d.name+".test", 80
		protocol.Prefix, protocol.Impl = "/"+folder+extra+"/", "rucio.rse.protocols.webdav.Default"
		e.url = "dav://" + protocol.Hostname + ":80" + protocol.Prefix
	}
	r.must(os.MkdirAll(r.onDisk(folder), 0o755))
	r.must(admin.AddRSE(ctx, name, client.RSESettings{Deterministic: new(algorithm != "")}))
	r.must(admin.AddProtocol(ctx, name, protocol))
	attributes := [][2]string{{"lfn2pfn_algorithm", algorithm}, {"keep_last_copies", d.protection.attribute()}}
	if !r.trash {
		attributes = append(attributes, [2]string{"trash_days", strconv.Itoa(d.trashDays)})
	}
	if r.oneIn(2) {
		attributes = append(attributes, [2]string{"enable_suspicious_file_recovery", "true"})
	}
	for _, attribute := range attributes {
		if attribute[1] != "" {
			r.must(admin.SetRSEAttribute(ctx, name, attribute[0], attribute[1]))
		}
	}
	for account := range r.clients {
		r.must(admin.SetAccountLimit(ctx, account, name, -1))
	}
	r.count("RSEs with keep_last_copies="+d.protection.attribute(), 1)
	r.note("%s is at %s with %v", name, e.url, attributes)
	r.rses = append(r.rses, e)
	return e
}

// pathOf returns the path of a file below the folder of an RSE, as Rucio computes it. The test chooses it if the RSE does not.
func (e *rse) pathOf(scope, name string) string {
	folder := strings.ReplaceAll(scope, ".", "/")
	if e.algorithm == "hash" {
		sum := md5.Sum([]byte(scope + ":" + name))
		folder += fmt.Sprintf("/%02x/%02x", sum[0], sum[1])
	}
	return folder + "/" + name
}

// place returns the one spelling of the path of a file below the folder of all disks.
func (e *rse) place(scope, name string) string { return lowerCase.Replace(e.spelledPlace(scope, name)) }

// spelledPlace is place with the capitals of the name.
func (e *rse) spelledPlace(scope, name string) string {
	return path.Join(e.folder, e.pathOf(scope, name))
}

// lowerCase replaces the capitals that names have on disks that ignore case. No name has them on other disks.
var lowerCase = strings.NewReplacer("F", "f", "D", "d")

// noteSpelling returns the place of a file on a disk, and remembers how the disk spells it.
func (s *site) noteSpelling(spelled string) string {
	place := spelled
	if s.ignoresCase {
		place = lowerCase.Replace(spelled)
		s.spellings[place] = spelled
	}
	return place
}

func (s *site) onDisk(place string) string {
	return filepath.Join(s.base, cmp.Or(s.spellings[place], place))
}

func (s *site) diskOf(place string) *disk {
	name, _, _ := strings.Cut(place, "/")
	return those(s.disks, func(d *disk) bool { return d.name == name })[0]
}

// create writes a new file, as an upload does. It returns false if the name is taken or the disk is not mounted.
func (r *run) create(who, place, data string) bool {
	if r.ignoresCase {
		r.scan() // a mover may have taken away the file that had another spelling
	}
	if _, err := os.Lstat(r.onDisk(place)); err == nil || r.diskOf(place).away || r.diskOf(place).dead || r.ignoresCase && !r.fitsExFAT(place) {
		return false
	}
	r.must(os.MkdirAll(filepath.Dir(r.onDisk(place)), 0o755))
	r.write(place, data, time.Now())
	r.note("%s writes %q to %s", who, data, place)
	return true
}

// fitsExFAT reports whether exFAT allows a path, and has none of its folders in another spelling, which put would refuse.
func (r *run) fitsExFAT(place string) bool {
	for folder := path.Dir(place); folder != "."; folder = path.Dir(folder) {
		entries, _ := os.ReadDir(filepath.Join(r.base, path.Dir(folder))) // it may be missing
		for _, entry := range entries {
			if name := path.Base(folder); entry.Name() != name && strings.EqualFold(entry.Name(), name) {
				return false
			}
		}
	}
	return !strings.Contains(place, "?")
}

func (r *run) write(place, data string, modified time.Time) {
	r.must(os.WriteFile(r.onDisk(place), []byte(data), 0o644))
	r.must(os.Chtimes(r.onDisk(place), modified, modified))
	r.dropCache()
	r.onDisks[r.noteSpelling(cmp.Or(r.spellings[place], place))] = data
}

// dateNewFiles gives the files that movers have just written below a path the simulated time.
func dateNewFiles(below string) {
	_ = filepath.WalkDir(below, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return nil //nolint:nilerr // movers are at work meanwhile
		}
		if info, err := entry.Info(); err == nil && info.ModTime().Before(epoch) {
			_ = os.Chtimes(name, time.Now(), time.Now())
		}
		return nil
	})
}

// oddName returns one of few names. Several of them differ only in ways that a storage ignores, or that a URL must escape.
func (r *run) oddName() string {
	forms := []string{"f%d", "f%d", "/f%d", "d/f%d", "d//f%d", "/d/f%d"}
	if r.slashes {
		forms = []string{"/f%d", "/f%d", "/f%d#1", "/d/f%d", "/d//f%d"}
	}
	if r.ignoresCase {
		return fmt.Sprintf(pick(r, "/f%d", "/F%d", "/d/f%d", "/D/f%d"), r.rand.IntN(3))
	}
	return fmt.Sprintf(pick(r, forms...), r.rand.IntN(5))
}

// respell returns a path or name as another user might write it.
func (r *run) respell(name string) string {
	if r.ignoresCase {
		return pick(r, name, lowerCase.Replace(name), strings.NewReplacer("/f", "/F").Replace(name), strings.NewReplacer("/d/", "/D/").Replace(name))
	}
	last := strings.LastIndex(name, "/") + 1
	return pick(r, name, name, "/"+name, name[:last]+"/"+name[last:], strings.TrimPrefix(path.Clean(name), "/"),
		name+"?x", name+"#1", strings.Replace(name, "f", "%66", 1))
}
