package conformance

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/testkit/testcluster"
	"github.com/dapple-catalogue/dapple/internal/testkit/testrucio"
)

// TestRecordingsOnRucio plays the stories against a real Rucio server and against Dapple, on one node and on three.
// It needs what scripts/rucio-server needs; scripts/rucio-conformance provides the source.
func TestRecordingsOnRucio(t *testing.T) {
	if os.Getenv("RUCIO_SOURCE") == "" {
		t.Skip("RUCIO_SOURCE names no tree of Rucio's source")
	}
	all := stories(t)
	known, err := LoadDifferences("testdata/rucio/differences.json")
	require.NoError(t, err)
	require.Empty(t, known.stale(all))
	t.Run("Rucio", func(t *testing.T) {
		player := NewPlayer([]string{testrucio.Start(t, 1).URL}, testrucio.User, testrucio.Password)
		player.ExpectRucio(known)
		playAll(t, player, all)
	})
	t.Run("one node", func(t *testing.T) { play(t, all, testcluster.Start(t, 1).URLs()) })
	t.Run("three nodes", func(t *testing.T) { play(t, all, testcluster.Start(t, 3).URLs()) })
}
