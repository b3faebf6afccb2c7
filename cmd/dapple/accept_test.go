package main

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cli"
)

func TestAcceptedEditReachesTheBackupAndIsUndone(t *testing.T) {
	l := newBackedUp(t, map[string]string{"edited": "old", "kept": "1"})
	l.writeAt("data/edited", "new content", time.Minute)
	l.expect("add data lab:all --accept --yes", 0, "1 to replace")
	l.prints("rule wait lab:all")
	require.Equal(t, map[string]string{"edited": "new content", "kept": "1"}, l.stored("backup/lab"))

	l.prints("trash restore --replace lab:edited")
	require.Equal(t, map[string]string{"edited": "old", "kept": "1"}, l.stored("backup/lab"))
	require.Equal(t, map[string]string{"edited": "new content", "kept": "1"}, l.disk("data"))
	require.ElementsMatch(t, []string{"edited", "kept"}, l.names("lab:all"))
}

func TestRefusedAcceptChangesNoDisk(t *testing.T) {
	l := newBackedUp(t, map[string]string{"edited": "old"})
	l.writeAt("data/edited", "new content", time.Minute)
	l.prints("did close lab:all")
	before := l.disk(l.top)
	l.expect("add data lab:all --accept --yes", cli.ExitConflict, "closed")
	require.Equal(t, before, l.disk(l.top))
	require.Equal(t, []string{"edited"}, l.names("lab:all"))
}

func TestDeletedFileKeepsItsOriginal(t *testing.T) {
	files := map[string]string{"deleted": "1", "kept": "2"}
	l := newBackedUp(t, files)
	l.prints("did delete lab:deleted")
	require.Equal(t, []string{"kept"}, l.names("lab:all"))
	require.Equal(t, files, l.disk("data"))
	_, err := os.Stat("backup/lab/deleted")
	require.ErrorIs(t, err, os.ErrNotExist)
}
