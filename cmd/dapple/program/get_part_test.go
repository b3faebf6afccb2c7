package program

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestGetTakesAPatternAndCountsAsARead(t *testing.T) {
	testrun.OnlyLong(t)
	l := newLaboratory(t, map[string]string{"run%/a b": "1", "run%/sub/c": "2", "run2/d": "3", "e*": "4", "ef": "5"})
	l.prints("add data lab:all")
	l.prints("did add lab:unread lab:run2/d")
	require.NoError(t, os.Chmod("data/run%/sub", 0o700))
	require.NoError(t, os.Chmod("data/run%/sub/c", 0o644))
	l.fails(cli.ExitNotFound, "no file matches lab:typo*", "get lab:ef lab:typo* out")
	require.NoDirExists(t, "out")
	l.prints("get lab:run%/* lab:*/c lab:e* out")
	require.Equal(t, map[string]string{"run%/a b": "1", "run%/sub/c": "2", "e*": "4"}, l.disk("out"))
	info, err := os.Stat("out/run%/sub/c")
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o600), info.Mode())
	require.Eventually(t, func() bool {
		return l.prints("did list lab --type dataset --where accessed_at=None -o {{.name}}") == "unread\n"
	}, time.Minute, 500*time.Millisecond)
}
