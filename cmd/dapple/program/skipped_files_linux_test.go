package program

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAddFailsForAnOpenFileUnlessItIsYoung(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	camera, err := os.Create("data/movie")
	require.NoError(t, err)
	defer camera.Close()

	l.fails(exitFailure, "such as movie, which is open for writing", "add data lab:all")
	require.Equal(t, []string{"a"}, l.names("lab:all"))
	l.fails(exitFailure, "such as movie, which is open for writing", "add data lab:all --min-age 1ns")

	for _, flags := range []string{"--min-age 1h", "--exclude movie", "--ignore-skipped"} {
		l.prints("add data lab:all " + flags)
	}

	require.NoError(t, camera.Close())
	l.prints("add data lab:all")
	require.Equal(t, []string{"a", "movie"}, l.names("lab:all"))
}
