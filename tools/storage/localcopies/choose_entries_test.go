package localcopies

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestEntriesWithAnEarlierSHA256AreNotRestored(t *testing.T) {
	entry := func(id uint64, rse, sha256 string) client.TrashEntry {
		return client.TrashEntry{ID: id, Scope: "lab", Name: "f", RSE: rse, Path: "lab/f", Replica: true, SHA256: sha256}
	}
	found := []client.TrashEntry{entry(1, "A", "old"), entry(2, "B", "new"), entry(3, "C", "new")}
	require.Equal(t, found[1:], LatestEntries(found, func(*client.TrashEntry) bool { return false }))
}

func TestEarlierContentIsRestoredOnlyIfChosen(t *testing.T) {
	found := []client.TrashEntry{
		{ID: 1, Scope: "lab", Name: "f", Replica: true, SupersededBy: byContent},
		{ID: 3, Scope: "lab", Name: "f", Replica: true, EarlierContent: true},
		{ID: 2, Scope: "lab", Name: "other", Replica: true},
		{ID: 4, Scope: "lab", Name: "f", Replica: true},
	}
	require.Equal(t, found[2:], WithoutEarlier(found, func(*client.TrashEntry) bool { return false }))
	require.Equal(t, found[1:], WithoutEarlier(found, func(e *client.TrashEntry) bool { return e.ID == 3 }))
}

// An earlier file of that name had the same content, but may have other metadata.
func TestOnlyEntriesOfTheLatestVersionAreRestored(t *testing.T) {
	entry := func(id uint64, rse, supersededBy string) client.TrashEntry {
		return client.TrashEntry{ID: id, Scope: "lab", Name: "f", RSE: rse, Path: "lab/f", Replica: true, MD5: "same", SupersededBy: supersededBy}
	}
	found := []client.TrashEntry{entry(1, "A", "file"), entry(2, "B", "content"), entry(3, "C", "content")}
	require.Equal(t, found[1:], LatestEntries(found, func(*client.TrashEntry) bool { return false }))
}
