package conformance

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrucio"
)

// TestRecordingsOnRucio plays the stories against a real Rucio server. TestRecordingsOnOneNode plays them against Dapple.
// It needs what scripts/rucio-server needs.
func TestRecordingsOnRucio(t *testing.T) {
	if os.Getenv("RUCIO_SOURCE") == "" {
		t.Skip("RUCIO_SOURCE names no tree of Rucio's source")
	}
	all := stories(t)
	known, err := LoadDifferences("testdata/rucio/differences.json")
	require.NoError(t, err)
	require.Empty(t, known.stale(all))
	player := NewPlayer([]string{testrucio.Start(t, 1).URL}, testrucio.User, testrucio.Password)
	player.ExpectRucio(known)
	playAll(t, player, all)
}
