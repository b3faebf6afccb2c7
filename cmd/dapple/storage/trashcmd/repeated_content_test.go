package trashcmd

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestOnlyTheLatestVersionWithSomeContentIsRestored(t *testing.T) {
	entry := func(id uint64, rse, md5 string) client.TrashEntry {
		return client.TrashEntry{ID: id, Scope: "lab", Name: "f", RSE: rse, Replica: true, MD5: md5}
	}
	isNone := func(*client.TrashEntry) bool { return false }

	// Only the first version with the content x has reached B.
	repeated := []client.TrashEntry{entry(1, "A", "x"), entry(2, "B", "x"), entry(3, "A", "y"), entry(4, "A", "x")}
	require.Equal(t, repeated[2:], withoutRepeatedContent(slices.Clone(repeated), isNone))
	require.Equal(t, repeated[1:], withoutRepeatedContent(slices.Clone(repeated), func(e *client.TrashEntry) bool { return e.ID == 2 }))

	// The outdated copy at B has reached the trash only after a second replacement.
	late := []client.TrashEntry{entry(1, "A", "x"), entry(2, "A", "y"), entry(3, "B", "x")}
	require.Equal(t, late, withoutRepeatedContent(slices.Clone(late), isNone))
}
