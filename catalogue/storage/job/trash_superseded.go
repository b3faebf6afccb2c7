package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
)

// SupersededBy says what has followed the trashed replica of an entry under its name: "content" if its file has had
// other content since, "file" if another file with that name is in the trash too, or "" if neither is known. Only the
// saved records show this: a copy that was deleted before a replacement has no mark, and checksums may be equal.
func SupersededBy(v kv.View, e *trash.Entry) (string, error) {
	if !e.IsReplica() {
		return "", nil
	}
	own, err := trash.LoadSnapshot(v, e.ID)
	if err != nil {
		return "", err
	}
	now, exists, err := did.Load(v, e.File)
	if err != nil {
		return "", err
	}
	isOwn := exists && now.Created == own.DID.Created
	if exists && !isOwn {
		switch isLatest, err := isLatestInTrash(v, e, own.DID); {
		case err != nil:
			return "", err
		case !isLatest:
			return byFile, nil
		}
	}
	switch {
	case e.IsEarlierContent():
		return byContent, nil
	case !isOwn:
		return supersededInTrash(v, e, own.DID)
	case !isSameFile(now, own.DID):
		return byContent, nil
	}
	return "", nil
}

// The results of SupersededBy, which the API shows.
const (
	byContent = "content"
	byFile    = "file"
)

// laterEntries is the number of later entries of a name in which SupersededBy looks for the mark of a replacement.
// It loads the saved records of only the first laterSnapshots, and of a marked entry.
const laterEntries = 1000

// supersededInTrash is SupersededBy for a file that has left the catalogue. was is the record that the entry has saved.
func supersededInTrash(v kv.View, e *trash.Entry, was *did.DID) (string, error) {
	looks := 0
	for later, err := range trash.Named(v, e.File, e.ID+1) {
		if err != nil {
			return "", err
		}
		if looks++; looks > laterEntries {
			break
		}
		if !later.IsReplica() || looks > laterSnapshots && !later.IsEarlierContent() {
			continue
		}
		switch s, err := trash.LoadSnapshot(v, later.ID); {
		case err != nil:
			return "", err
		case s.DID.Created != was.Created:
			return byFile, nil
		case later.IsEarlierContent() || !isSameFile(s.DID, was):
			return byContent, nil
		}
	}
	return "", nil
}

// isLatestInTrash reports whether the latest trashed replica with an entry's name belongs to the file with the record was.
func isLatestInTrash(v kv.View, e *trash.Entry, was *did.DID) (bool, error) {
	latest, looks := e.ID, 0
	for later, err := range trash.Named(v, e.File, e.ID+1) {
		if err != nil {
			return false, err
		}
		if looks++; looks > laterEntries {
			break
		}
		if later.IsReplica() {
			latest = later.ID
		}
	}
	s, err := trash.LoadSnapshot(v, latest)
	if err != nil {
		return false, err
	}
	return s.DID.Created == was.Created, nil
}
