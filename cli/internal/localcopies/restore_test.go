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
