package localcopies

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// The values of client.TrashEntry.SupersededBy.
const (
	byContent = "content"
	byFile    = "file"
)

// IsNamesake reports whether a later file has had the name of an entry's file.
func IsNamesake(e *client.TrashEntry) bool { return e.SupersededBy == byFile }

// WithoutEarlier drops the entries of earlier content, unless the user has chosen them. It drops an earlier namesake only
// if found has an entry of a later file, because a selection such as that of a rule may mean the earlier one.
func WithoutEarlier(found []client.TrashEntry, isChosen func(*client.TrashEntry) bool) []client.TrashEntry {
	hasLatestFile := map[string]bool{}
	for i := range found {
		e := &found[i]
		if e.Replica && !IsNamesake(e) {
			hasLatestFile[FileOf(e)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(found), func(e client.TrashEntry) bool {
		isEarlier := e.SupersededBy == byContent || e.EarlierContent || (IsNamesake(&e) && hasLatestFile[FileOf(&e)])
		return isEarlier && !isChosen(&e)
	})
}

// LatestEntries chooses the trash entries to restore, one for each path and for each replica: the one that the user has
// chosen, or else the latest one that was a replica. Other entries, such as a damaged file that a repair has
// replaced, rank last. All replicas of a file must be identical, so it also drops a replica's entry if the file's
// latest entry has another MD5 or SHA-256, or is of another version, unless the user has chosen it.
func LatestEntries(found []client.TrashEntry, isChosen func(*client.TrashEntry) bool) []client.TrashEntry {
	rank := func(e *client.TrashEntry) int {
		switch {
		case isChosen(e):
			return 2
		case e.Replica:
			return 1
		}
		return 0
	}
	best := map[place]*client.TrashEntry{}
	for i := range found {
		e := &found[i]
		for _, at := range placesOf(e) {
			if other := best[at]; other == nil || cmp.Or(cmp.Compare(rank(e), rank(other)), cmp.Compare(e.ID, other.ID)) > 0 {
				best[at] = e
			}
		}
	}
	var kept []client.TrashEntry
	latest := latestByName(found, hasStrongChecksum)
	replicas := latestByName(found, func(e *client.TrashEntry) bool { return e.Replica })
	for i := range found {
		e := &found[i]
		last := latest[FileOf(e)]
		isLatestContent := e.MD5 != "" && e.MD5 == last.MD5 || e.SHA256 != "" && e.SHA256 == last.SHA256
		isOutdated := hasStrongChecksum(e) && !isLatestContent || e.Replica && e.SupersededBy != replicas[FileOf(e)].SupersededBy
		isOutranked := slices.ContainsFunc(placesOf(e), func(at place) bool { return best[at] != e })
		if !isOutranked && !isOutdated || isChosen(e) {
			kept = append(kept, *e)
		}
	}
	return kept
}

// latestByName returns, for each name, the latest of the entries that match.
func latestByName(found []client.TrashEntry, matches func(*client.TrashEntry) bool) map[string]client.TrashEntry {
	latest := map[string]client.TrashEntry{}
	for _, e := range found {
		if matches(&e) && e.ID > latest[FileOf(&e)].ID {
			latest[FileOf(&e)] = e
		}
	}
	return latest
}

// place is something that only one restore can fill: a path at an RSE, or a file's replica there.
type place struct{ rse, path, file string }

func placesOf(e *client.TrashEntry) []place {
	if !e.Replica {
		return []place{{rse: e.RSE, path: e.Path}}
	}
	return []place{{rse: e.RSE, path: e.Path}, {rse: e.RSE, file: FileOf(e)}}
}

// hasStrongChecksum reports whether a trash entry was a replica with a known MD5 or SHA-256.
func hasStrongChecksum(e *client.TrashEntry) bool {
	return e.Replica && (e.MD5 != "" || e.SHA256 != "")
}
