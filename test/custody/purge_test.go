package custody

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// trashTime is the default of trash_days. scanSlack allows for the time between a move and the scan that finds it.
const trashTime, scanSlack = 7 * day, time.Hour

// purges has the oracle's knowledge of the three reasons to destroy a file.
type purges struct {
	// trashed has the time at which each folder of an entry was first seen, and emptied those that root has named.
	trashed map[string]time.Time
	emptied map[string]bool
	// evicted has the entries that the trash lists as evicted replicas.
	evicted map[string]bool
	// crowded has the RSEs that root has made short of space.
	crowded map[*rse]bool
}

// entryFolder matches the folder of one entry of the trash.
var entryFolder = regexp.MustCompile(`\.dapple-trash/[^/]+/`)

// checkRemovals fails the run if a mover has removed content from a disk without a reason to purge it.
func (r *run) checkRemovals(found map[string]string) {
	for place := range found {
		if entry := entryFolder.FindString(place); entry != "" && r.trashed[entry].IsZero() {
			r.trashed[entry] = time.Now()
			r.noteEvicted()
		}
	}
	for _, place := range slices.Sorted(maps.Keys(r.onDisks)) {
		data := r.onDisks[place]
		if now, there := found[place]; there && now == data || strings.HasSuffix(place, ".part") || isMoved(place, data, found) {
			continue
		}
		reason := r.purgeReason(place)
		if reason == "" {
			r.fail("removal", "%s (%q) is gone, and no purge was due", place, data)
		}
		r.count("oracle: purged, "+reason, 1)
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

// isMoved reports whether content has the same path inside or outside the trash.
func isMoved(place, data string, found map[string]string) bool {
	for other, content := range found {
		if content == data && entryFolder.ReplaceAllString(other, "") == entryFolder.ReplaceAllString(place, "") {
			return true
		}
	}
	return false
}

// purgeReason returns why a mover may destroy a file now, or "".
func (r *run) purgeReason(place string) string {
	entry := entryFolder.FindString(place)
	age := time.Since(r.trashed[entry]) + scanSlack
	short := slices.ContainsFunc(r.rses, func(e *rse) bool {
		return r.crowded[e] && strings.HasPrefix(strings.Replace(place, ".away/", "/", 1), e.folder+"/")
	})
	switch {
	case !r.trash, entry != "" && age >= trashTime:
		return "trash_days"
	case r.emptied[entry]:
		return "trash empty"
	case short && (entry == "" || age >= day || r.evicted[entry]):
		return "short of space"
	}
	return ""
}

// emptyTrash has root purge an entry. If that is the last copy of a file, the file is lost by root's order.
func (r *run) emptyTrash() {
	r.finishMovers()
	entry := pick(r, r.listTrash(root, client.TrashQuery{})...)
	if entry.ID == 0 || !r.send(root, "POST /trash/empty", object{"ids": []uint64{entry.ID}}, nil) {
		return
	}
	r.emptied[entryFolder.FindString(entry.TrashPath)] = true
}

// isEmptied reports whether root has ordered the purge of the file at a place.
func (p *purges) isEmptied(place string) bool { return p.emptied[entryFolder.FindString(place)] }
