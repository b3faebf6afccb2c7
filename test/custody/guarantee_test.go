package custody

import (
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// This is the oracle for the RSEs that keep last copies. It uses only the disks, and the test's own record of its writes,
// verifications, deletions and orders to empty the trash. It never asks the catalogue, and does not care who wants a file.
// Every file has content of its own, so a rename changes nothing in the record.

// record is what the test has done to the stored files.
type record struct {
	// successors maps an earlier, damaged, edited or forged version of a file to the content that supersedes it.
	successors map[string][]string
	// overwritten is the content of the file that the application is overwriting, and unregistered is what it has
	// written. Until the registration, both are the file's latest content.
	overwritten, unregistered string
	// discarded has the places of the stored files that root has emptied from the trash.
	discarded map[string]bool
	// deleted has the contents of the files that somebody has deleted with dapple did delete.
	deleted map[string]bool
	// freeing is set while root runs dapple free.
	freeing bool
	// verified has, by place, the content that was there during the last verify or scrub.
	verified map[string]sighting
	// beforeScrub is verified as it was when a scrub began. It counts until a verify, or until a scrub has run to its end,
	// because a running or killed scrub may not have read a file.
	beforeScrub map[string]sighting
	// killed is set from the kill of a mover until no mover runs.
	killed bool
	// verifying is set during a verify, and from the start of a scrub until no mover runs.
	verifying bool
	// catalogued has the paths of originals that lie outside the disks.
	catalogued []string
}

type sighting struct {
	data string
	at   time.Time
}

// temporaryFile matches the name under which a mover writes a copy until it is complete.
var temporaryFile = regexp.MustCompile(`/\.dapple-[^/]*\.part$`)

// supersede records that two contents are versions of one file, and which of them counts.
func (c *record) supersede(version, by string) {
	if version != by {
		c.successors[version] = append(c.successors[version], by)
	}
}

// latest returns the latest content of the file that has had some content. Eve's junk may belong to several files.
func (c *record) latest(data string) (contents []string) {
	if c.unregistered != "" && data == c.overwritten {
		return []string{data, c.unregistered}
	}
	if c.successors[data] == nil {
		return []string{data}
	}
	for _, next := range c.successors[data] {
		contents = append(contents, c.latest(next)...)
	}
	return contents
}

// isDeleted reports whether a stored file belongs to a deleted file, and lies on a disk where that lets a last copy expire.
func (r *run) isDeleted(place string) bool {
	data := r.onDisks[place]
	wasDeleted := slices.ContainsFunc(append(r.latest(data), data), func(content string) bool { return r.deleted[content] })
	return wasDeleted && r.diskOf(mounted(place)).protection == byDefault
}

// noteDiscarded records that root has emptied an entry. Its file may not have left its path yet.
func (r *run) noteDiscarded(entry *client.TrashEntry) {
	for _, e := range those(r.rses, func(e *rse) bool { return e.name == entry.RSE }) {
		place := lowerCase.Replace(path.Join(e.folder, entry.TrashPath))
		r.discarded[place] = true
		if !slices.ContainsFunc(slices.Collect(maps.Keys(r.onDisks)), func(other string) bool { return lowerCase.Replace(mounted(other)) == place }) {
			r.discarded[origin(place)] = true
		}
	}
}

// checkGuarantee fails the run if a stored file has been destroyed since the last scan, although its RSE keeps last copies,
// nobody has emptied or deleted it, and no other stored file has the same bytes or the file's latest content.
func (r *run) checkGuarantee(found map[string]string) {
	for _, d := range r.deposits {
		r.followDeposits(d, found)
	}

	for _, place := range slices.Sorted(maps.Keys(r.onDisks)) {
		data := r.onDisks[place]
		if now, there := found[place]; there && now == data || !r.diskOf(mounted(place)).keeps() || r.isMoved(place, found) {
			continue
		}
		sufficient := slices.Compact(append(r.latest(data), data))
		switch {
		case temporaryFile.MatchString(place):
		case r.discarded[lowerCase.Replace(mounted(place))]:
			r.count("guarantee: destroyed by trash empty", 1)
		case isStored(found, sufficient), r.isCatalogued(data):
			r.count("guarantee: destroyed beside another copy", 1)
		case r.isDeleted(place):
			r.count("guarantee: destroyed after a deliberate deletion", 1)
		case r.wasVerifiedAndLost(sufficient, r.trashed[entryFolder.FindString(place)]):
			r.count("guarantee: destroyed after an unreadable copy was verified and lost", 1)
		default:
			r.fail("guarantee", "%s (%q) is gone, and no stored file has one of %q", place, data, sufficient)
		}
	}
	if r.verifying {
		for place, data := range found {
			r.verified[place] = sighting{data, time.Now()}
		}
	}
}

func isStored(found map[string]string, contents []string) bool {
	for place, data := range found {
		if slices.Contains(contents, data) && !temporaryFile.MatchString(place) {
			return true
		}
	}
	return false
}

// isCatalogued reports whether an original outside the disks has some content now.
func (c *record) isCatalogued(data string) bool {
	return slices.ContainsFunc(c.catalogued, func(name string) bool {
		content, err := os.ReadFile(name)
		return err == nil && string(content) == data
	})
}

// wasVerifiedAndLost reports whether a lost copy on a keeping disk was verified since some time, and a running mover
// cannot read its place.
func (r *run) wasVerifiedAndLost(contents []string, since time.Time) bool {
	for _, sightings := range []map[string]sighting{r.verified, r.beforeScrub} {
		for place, seen := range sightings {
			d := r.diskOf(mounted(place))
			unreadable := d.away || d.dead || d.failing > 0 || slices.ContainsFunc(r.overlooked, func(e *rse) bool { return e.disk == d })
			if d.keeps() && unreadable && place == origin(place) && slices.Contains(contents, seen.data) && !seen.at.Before(since) {
				return true
			}
		}
	}
	return false
}

// beginScrub records that a mover may verify any file from now on.
func (c *record) beginScrub() {
	if !c.verifying {
		c.beforeScrub = maps.Clone(c.verified)
	}
	c.verifying = true
}

// endScrub records that no mover runs.
func (c *record) endScrub() {
	if c.verifying && !c.killed {
		c.beforeScrub = nil
	}
	c.verifying, c.killed = false, false
}
