package custody

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// scanSlack allows for the time between a move and the scan that finds it.
const scanSlack = 10 * time.Minute

// purges has the oracle's knowledge of the three reasons to destroy a file.
type purges struct {
	// trashed has the time at which each folder of an entry was first seen, and emptied those that root has named.
	trashed map[string]time.Time
	emptied map[string]bool
	// evicted has the entries that the trash lists as evicted replicas.
	evicted map[string]bool
	// crowded has the RSEs that root has made short of space, and greedy those of them that keep no cache at all.
	crowded, greedy map[*rse]bool
	// outdated has the time from which a place has held the earlier content of a file that was replaced.
	outdated map[string]time.Time
	// paused is set from the restore of a backup until root resumes deletions.
	paused bool
}

// entryFolder matches the folder of one entry of the trash.
var entryFolder = regexp.MustCompile(`\.dapple-trash/[^/]+/`)

// mounted returns the place that a file has while its disk is mounted.
func mounted(place string) string { return strings.Replace(place, ".away/", "/", 1) }

// origin returns the place that a file has outside of the trash, while its disk is mounted.
func origin(place string) string { return entryFolder.ReplaceAllString(mounted(place), "") }

// checkRemovals fails the run if a mover has removed content from a disk without a reason to purge it. It returns the
// content that has gone because root has emptied it from the trash.
func (r *run) checkRemovals(found map[string]string) (emptied map[string]bool) {
	emptied = map[string]bool{}
	for _, place := range slices.Sorted(maps.Keys(r.onDisks)) {
		data := r.onDisks[place]
		isPart := strings.HasSuffix(place, ".part") && !strings.HasPrefix(data, "dark") // of a transfer, not of a user
		if now, there := found[place]; there && now == data || isPart || r.isMoved(place, found) {
			continue
		}
		reason := r.purgeReason(place)
		if reason == "" {
			r.fail("removal", "%s (%q) is gone, and no purge was due", place, data)
		}
		r.count("oracle: purged, "+reason, 1)
		emptied[data] = emptied[data] || r.emptied[entryFolder.FindString(place)]
	}
	return emptied
}

// noteEntries records when each entry of the trash has appeared on a disk.
func (r *run) noteEntries(found map[string]string) {
	for place := range found {
		if entry := entryFolder.FindString(place); entry != "" && r.trashed[entry].IsZero() {
			r.trashed[entry] = time.Now()
			r.noteEvicted()
		}
	}
}

// noteEvicted reads the causes of the entries, as a user does. The disks do not show them.
func (r *run) noteEvicted() {
	if len(r.crowded) == 0 {
		return
	}
	for _, entry := range r.listTrash(root, client.TrashQuery{}) {
		r.evicted[entryFolder.FindString(entry.TrashPath)] = entry.Cause == "no_space" || entry.Cause == "cached"
	}
}

// isMoved reports whether the content of a place has arrived at the same path inside or outside the trash.
func (r *run) isMoved(place string, found map[string]string) bool {
	for other, content := range found {
		if content == r.onDisks[place] && content != r.onDisks[other] && origin(other) == origin(place) {
			return true
		}
	}
	return false
}

// purgeReason returns why a mover may destroy a file now, or "".
func (r *run) purgeReason(place string) string {
	entry, keep := entryFolder.FindString(place), time.Duration(r.diskOf(mounted(place)).trashDays)*day
	age := time.Since(r.trashed[entry]) + scanSlack
	switch {
	case r.paused:
	case r.emptied[entry]:
		return "trash empty"
	case keep == 0, entry != "" && age >= keep:
		return "trash_days"
	case !r.outdated[place].IsZero() && time.Since(r.outdated[place]) >= keep:
		return "trash_days"
	case !r.isCrowded(mounted(place)):
	case entry != "" && (age >= day || r.evicted[entry]):
		return "short of space"
	case entry == "" && r.names[origin(place)] != nil && !strings.HasPrefix(r.onDisks[place], "edit"):
		return "evicted"
	}
	return ""
}

// isCrowded reports whether a place belongs to an RSE that is short of space. The files of an inner RSE belong to the
// outer one only if eve has registered them there.
func (r *run) isCrowded(place string) bool {
	return slices.ContainsFunc(r.rses, func(e *rse) bool {
		rest, below := strings.CutPrefix(place, e.folder+"/")
		first, _, _ := strings.Cut(rest, "/")
		inScope := strings.HasPrefix(first, "user") || slices.Contains([]string{"lab", optics, genomes}, first)
		return r.crowded[e] && below && (inScope || strings.HasPrefix(rest, trashFolder) || len(r.names[place]) > 1)
	})
}

// emptyTrash has root purge an entry. If that is the last copy of a file, the file is lost by root's order.
func (r *run) emptyTrash() {
	r.finishMovers()
	if entry := pick(r, r.listTrash(root, client.TrashQuery{})...); entry.ID != 0 {
		r.emptyEntry(&entry)
	}
}

func (r *run) emptyEntry(entry *client.TrashEntry) {
	if r.send(root, "POST /trash/empty", object{"ids": []uint64{entry.ID}}, nil) {
		r.emptied[entryFolder.FindString(entry.TrashPath)] = true
		r.noteDiscarded(entry)
	}
}

// emptyKeptCopies has root empty the trash of the RSEs that keep last copies.
func (r *run) emptyKeptCopies() {
	for _, e := range those(r.rses, func(e *rse) bool { return e.disk.keeps() }) {
		for _, entry := range r.listTrash(root, client.TrashQuery{RSEExpression: e.name}) {
			r.emptyEntry(&entry)
		}
	}
}
